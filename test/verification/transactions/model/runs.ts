/** The inner calls of a run, at a root or at a participant. */
import type { Coordinator } from './coordinator.js';
import { endVisit } from './participant.js';
import { decide, giveWay, lockNext } from './root.js';
import { merged, type Root, type Run, type Term, termAt, type Visit, type Visited } from './state.js';

/** Makes the calls that are due, or ends the run. True if it has ended. */
export function proceed(self: Coordinator, run: Run): boolean {
  const { script } = self;
  const { id: sender, attempt, tips, isSerial } = run;
  const { calls = [], isParallel, queries } = script.methodOf(sender);
  for (const { name, at } of calls.slice(run.sent)) {
    if (run.open.length > 0 && (isSerial || !isParallel)) return false;
    run.sent += 1;
    run.open = [...run.open, name];
    touch(run, at);
    self.send({ kind: 'visit', to: at, attempt, method: name, sender, tips, isSerial, isPatient: false });
  }
  if (run.open.length > 0 && script.has('a run outlasts its calls')) return false;
  if (queries && mustQueryWait(self, queries)) return false;
  if (run.visit) endVisit(self, run, run.visit);
  else decide(self, run);
  return true;
}

/** Who in this term waits for the answer to a visit. */
export function senderOf({ roots, runs }: Term, { sender, method, to }: Visit): Run | Root | undefined {
  if (method) return runs.find(({ id, open }) => id === sender && open.includes(method));
  return roots.find(({ attempt, order, locked }) => attempt === sender && order[locked] === to);
}

/** Takes an answer for which somebody waits. */
export function takeVisited(self: Coordinator, reply: Visited): void {
  const sender = senderOf(self.term, reply.visit) as Run | Root;
  if ('open' in sender) return adopt(self, sender, reply);
  if (reply.retreat) return giveWay(self, reply.attempt, reply.retreat);
  sender.locked += 1;
  lockNext(self, sender);
}

function adopt(self: Coordinator, run: Run, { visit, bases, tips, seen, retreat }: Visited): void {
  const { script } = self;
  const objects = Object.keys(bases);
  for (const object of objects) touch(run, object);
  const overlaps = objects.some((object) => bases[object] !== (run.tips[object] ?? ''));
  const why = retreat ?? (overlaps && script.has('siblings that overlap give way') ? 'overlap' : undefined);
  if (why) return run.visit ? endVisit(self, run, run.visit, why) : giveWay(self, run.attempt, why);
  run.open = run.open.filter((name) => name !== visit.method);
  run.seen = merged(run.seen, seen);
  if (script.methodOf(visit.method).throws && script.has('an error drops its tips')) return;
  run.tips = merged(run.tips, Object.fromEntries(Object.entries(tips).filter(([object]) => object in bases)));
}

function mustQueryWait({ script, state }: Coordinator, object: string): boolean {
  const { lock, intents } = termAt(state, object).confirmed;
  const isRunning = state.terms.some(({ roots }) => roots.some(({ attempt }) => attempt === lock));
  return intents.length > 0 && !(isRunning && script.has('a query passes running attempts'));
}

function touch(run: Run, object: string): void {
  run.bases = merged({ [object]: run.tips[object] ?? '' }, run.bases);
}
