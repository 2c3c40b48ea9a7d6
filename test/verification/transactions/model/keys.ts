/** Who gets an object's key: calls from outside, and claims by wound-wait. */
import type { Coordinator } from './coordinator.js';
import { beginVisit } from './participant.js';
import { answerOf } from './promises.js';
import { beginAttempt, giveWay, lockNext } from './root.js';
import { proceed } from './runs.js';
import { type Claim, merged, omit } from './state.js';
import type { Call } from './world.js';

/** The calls that may begin here now. Any of them may be the first in the queue. */
export function admissible({ script, state, term, rows }: Coordinator): Call[] {
  if (term.isDeposed) return [];
  return script.world.calls.filter(({ name, at, kind, caller }) => {
    if (at !== term.at || (caller && !(caller in state.begun))) return false;
    if (kind === 'read') return !(name in state.results) && state.waiting[name] !== term.confirmed.lock;
    if (term.holder || term.worker || name in rows.answers) return false;
    if (term.roots.length === 0) return true;
    if (!caller || term.roots.some(({ attempt }) => attempt.startsWith(name))) return false;
    return (
      script.has('inner calls pass a waiting root') && term.roots.some(({ order, locked }) => order[locked] !== at)
    );
  });
}

/** Begins a call, or goes on with a read that has waited. */
export function admit(self: Coordinator, { name, kind, at }: Call): void {
  const { script, state, term } = self;
  const answered = script.world.calls.filter((call) => answerOf(state, call));
  state.begun = merged({ [name]: answered.map((call) => call.name).join('') }, state.begun);
  const { intents, lock, value } = term.confirmed;
  if (kind === 'atomic') beginAttempt(self, name, { tries: 1, isSerial: false, order: [at] });
  else if (kind === 'ordinary') term.worker = name;
  else if (intents.length > 0 && !(name in state.waiting) && script.has('a read waits for intents'))
    state.waiting = merged(state.waiting, { [name]: lock });
  else {
    state.waiting = omit(state.waiting, name);
    state.results = merged(state.results, { [name]: value });
  }
}

/** True if the key is free, and a claim wants it. */
export function canGrant({ term }: Coordinator): boolean {
  return !term.holder && !term.worker && term.claims.length > 0;
}

/** Gives the key to the first claim. */
export function grant(self: Coordinator): void {
  const { term } = self;
  term.holder = (term.claims[0] as Claim).attempt;
  const root = term.roots.find(({ attempt }) => attempt === term.holder);
  if (!root) return;
  root.locked += 1;
  lockNext(self, root);
}

/** Does one thing that needs no message and leaves no choice. False if there is none. */
export function advance(self: Coordinator): boolean {
  const { term } = self;
  if (term.worker) return endOrdinary(self);
  if (canGrant(self) && admissible(self).every(({ kind }) => kind === 'read')) {
    grant(self);
    return true;
  }
  const holder = term.claims.find(({ attempt }) => attempt === term.holder);
  if (!holder) return false;
  const [visit, ...later] = holder.visits;
  if (!visit) return term.runs.some((run) => proceed(self, run)) || wound(self);
  beginVisit(self, visit);
  holder.visits = later;
  return true;
}

function endOrdinary(self: Coordinator): boolean {
  const { script, state, term, rows } = self;
  const name = term.worker;
  if (script.world.calls.some((call) => call.caller === name && !answerOf(state, call))) return false;
  self.stage({ value: rows.value + name, answers: merged(rows.answers, { [name]: { [name]: rows.value } }) });
  term.worker = '';
  return true;
}

/** True if the holder has given way at once, as this is its root. */
function wound(self: Coordinator): boolean {
  const { script, term } = self;
  const attempt = term.holder;
  const next = term.claims.find((claim) => claim.attempt !== attempt);
  if (!next || !script.has('the older wounds')) return false;
  if (script.rankOf(next.attempt) >= script.rankOf(attempt) && script.has('the younger waits')) return false;
  const to = script.methodOf(attempt).at;
  if (to === term.at) giveWay(self, attempt, 'wounded');
  else self.send({ kind: 'wound', to, attempt });
  return to === term.at;
}
