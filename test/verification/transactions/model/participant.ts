/** An object that a transaction visits: its intents, and what the root's word does to them. */
import type { Coordinator } from './coordinator.js';
import { freshId, merged, type Retreat, type Rows, type Run, type Settle, type Term, type Visit } from './state.js';

/** Begins a visit whose attempt has the lock. */
export function beginVisit(self: Coordinator, visit: Visit): void {
  const { script, state, term, rows } = self;
  const { attempt, method, tips, isSerial } = visit;
  const base = baseOf(self, visit);
  if (base && !rows.intents.some(({ id }) => id === base)) return answer(self, visit, undefined, 'unlocked');
  if (!method) {
    if (!rows.lock) self.stage({ lock: attempt });
    return answer(self, visit);
  }
  const id = script.has('an intent has a fresh id') ? freshId(state, method) : `${method}1`;
  const work = { bases: { [term.at]: tips[term.at] ?? '' }, tips, seen: { [method]: valueAt(rows, base) } };
  term.runs.push({ id, attempt, visit, isSerial, sent: 0, open: [], ...work });
}

/** Stages the lock and the intent, unless the run retreats, and answers. */
export function endVisit(self: Coordinator, run: Run, visit: Visit, retreat?: Retreat): void {
  const { script, term, rows } = self;
  const { id, attempt } = run;
  const { onlyReads, throws } = script.methodOf(id);
  term.runs = term.runs.filter((each) => each !== run);
  if (retreat) return answer(self, visit, run, retreat);
  if (!onlyReads && !throws) {
    self.stage({ lock: attempt, intents: [...rows.intents, { id, base: baseOf(self, visit) }] });
    run.tips = merged(run.tips, { [term.at]: id });
  } else if (!rows.lock && script.has("a reader's lock is stored")) self.stage({ lock: attempt });
  answer(self, visit, run);
}

/** Takes the root's word. */
export function settle(self: Coordinator, request: Settle): void {
  const { script, term, rows } = self;
  const { attempt, tip } = request;
  const isLocked = rows.lock === attempt;
  if (isLocked) {
    const takesAll = tip && !script.has('only the path to the tip counts');
    const value = takesAll ? rows.value + rows.intents.map(({ id }) => id.charAt(0)).join('') : valueAt(rows, tip);
    self.stage({ value, lock: '', intents: [] });
  }
  leave(self, attempt, 'unlocked');
  if (!tip || !(isLocked || script.has('a settle answers without a lock'))) return;
  const settled = { kind: 'settled', to: script.methodOf(attempt).at, attempt, from: term.at } as const;
  self.safely(settled, 'a settle answers when confirmed', 'a backup holds answers of settles', request);
}

/** Turns the attempt's visits back, and drops its claim. */
export function leave(self: Coordinator, attempt: string, why: Retreat): void {
  for (const visit of openVisits(self.term)) if (visit.attempt === attempt) answer(self, visit, undefined, why);
  self.release(attempt);
}

/** The visits that wait or run. */
export function openVisits({ claims, runs }: Term): Visit[] {
  return [...claims.flatMap(({ visits }) => visits), ...runs.flatMap(({ visit }) => visit ?? [])];
}

function answer(self: Coordinator, visit: Visit, run?: Run, retreat?: Retreat): void {
  const { bases = {}, tips = {}, seen = {} } = run ?? {};
  const to = self.script.methodOf(visit.sender).at;
  const visited = { kind: 'visited', to, attempt: visit.attempt, visit, retreat, bases, tips, seen } as const;
  self.safely(visited, 'a visit answers when confirmed', 'a backup holds answers of visits', visit);
}

function baseOf({ script, rows }: Coordinator, { tips, to }: Visit): string {
  return (script.has('a visit runs on its given tip') ? tips[to] : rows.intents.at(-1)?.id) ?? '';
}

/** An unknown tip changes nothing. */
function valueAt(rows: Rows, tip: string): string {
  const intent = rows.intents.find(({ id }) => id === tip);
  return intent ? valueAt(rows, intent.base) + tip.charAt(0) : rows.value;
}
