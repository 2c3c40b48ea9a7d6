/** What callers are promised. The judge knows only the methods, the answers and the confirmed values. */
import { type State, type Table, termAt } from './state.js';
import type { Call, Method, Script } from './world.js';

/** What the methods of a call have seen, once its caller knows. */
export function answerOf(state: State, { name, at }: Call): Table | undefined {
  const result = state.results[name];
  return result === undefined ? termAt(state, at).confirmed.answers[name] : { [name]: result };
}

/** True if all calls have answers, and no message, claim, lock or decision is left. */
export function isFinished({ world }: Script, state: State): boolean {
  if (state.network.length > 0 || !world.calls.every((call) => answerOf(state, call))) return false;
  return state.terms.every(
    ({ confirmed, staged, claims, outbox }) =>
      !confirmed.lock && [staged, claims, outbox, Object.keys(confirmed.decisions)].every(({ length }) => length === 0),
  );
}

/** The promise that a state breaks. */
export function flawOf(script: Script, state: State): string | undefined {
  if (state.flaw) return state.flaw;
  const { calls } = script.world;
  const due = calls.filter((call) => answerOf(state, call)).flatMap(writesOf);
  const written = script.objects.flatMap((object) => [...termAt(state, object).confirmed.value]);
  if (new Set(written).size < written.length) return 'written twice';
  if (written.some((name) => !due.includes(name))) return 'uncommitted write';
  if (!isFinished(script, state)) return undefined;
  if (written.length < due.length) return 'lost write';
  const empty = Object.fromEntries(script.objects.map((object) => [object, '']));
  return hasOrder(state, calls, empty) ? undefined : 'not serializable';
}

function writesOf({ name, calls = [], onlyReads, throws }: Method): string[] {
  return throws ? [] : [...(onlyReads ? [] : [name]), ...calls.flatMap(writesOf)];
}

/** True if these calls, one at a time and in an order that keeps real time, give their answers and the last values. */
function hasOrder(state: State, calls: readonly Call[], values: Table): boolean {
  if (calls.length === 0)
    return Object.entries(values).every(([at, value]) => termAt(state, at).confirmed.value === value);
  return calls.some((call) => {
    const others = calls.filter((other) => other !== call);
    if (others.some(({ name }) => state.begun[call.name]?.includes(name))) return false;
    return outcomes(call, values, answerOf(state, call) as Table).some((after) => hasOrder(state, others, after));
  });
}

/** The values that a method can leave if it runs alone and sees `seen`. */
function outcomes(method: Method, values: Table, seen: Table): Table[] {
  const { name, at, calls = [], isParallel, onlyReads, throws } = method;
  const value = values[at] as string;
  if (seen[name] !== value) return [];
  const afterCalls = (left: readonly Method[], before: Table): Table[] => {
    if (left.length === 0) return [before];
    return (isParallel ? left : left.slice(0, 1)).flatMap((next) => {
      const others = left.filter((other) => other !== next);
      return outcomes(next, before, seen).flatMap((after) => afterCalls(others, after));
    });
  };
  return afterCalls(calls, values).map((after) =>
    throws ? values : { ...after, [at]: onlyReads ? value : value + name },
  );
}
