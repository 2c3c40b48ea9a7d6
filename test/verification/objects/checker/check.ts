/** Judges a run of the workload by what its callers, methods and watchers have told, and by the last states. */
import { type Evidence, type Told, wordsOf } from '../told.js';
import { faultsInHistories, faultsInIds, faultsInResults, faultsInSends, faultsInTimers } from './commits.js';
import { faultsInErrands, happeningsInErrands } from './errands.js';
import { faultsInEvents } from './events.js';
import { Facts } from './facts.js';
import { faultsInOrder } from './order.js';
import { faultsInPayments, happeningsInPayments } from './payments.js';

/** No fault explains these. */
const misuses = ['conflict', 'cycle', 'unknown', 'too-large', 'TypeError'];

/** The run that has given a call its outcome. It has committed, or a caller has got its error. */
function decidingRun({ commits, results, runs }: Facts, id: string): Told<'run'> | undefined {
  const thrown = results.values().map(({ hasThrown, mark }) => (hasThrown && mark ? runs.get(mark) : undefined));
  return commits.get(id) ?? thrown.find((run) => run?.id === id);
}

/**
 * True if a fault has held up this nested call while its method committed at another process, and the called object was
 * removed after the call had run. The manual keeps an outcome of a removed object only until its caller has ended.
 */
function hasOutlivedResult(facts: Facts, { id, key, how, process, time }: Told<'call'>, until: number): boolean {
  const [method, own] = [facts.commits.get(id.replace(/\/[^/]*$/, '')), decidingRun(facts, id)];
  if (how !== 'nested' || !method || !own || method.process === process) return false;
  const ended = facts.returns.get(method.mark)?.time ?? Infinity;
  if (ended < time || until < ended || !facts.isStruck(process, time, until)) return false;
  const marks = [...facts.runs.keys()];
  const later = facts.marksOf(key).filter((mark) => marks.indexOf(mark) > marks.indexOf(own.mark));
  return later.map((mark) => facts.runs.get(mark)).some((run) => run?.verb === 'remove' && run.time <= until);
}

/** Each call ends, and fails only in an outage. A method passes the failure of a nested call on to its own caller. */
function* faultsInService(facts: Facts): Iterable<string> {
  const { living, told } = facts.evidence;
  for (const call of facts.calls.values()) {
    const { ticket, id, key, how, verb, process, time } = call;
    const result = facts.results.get(ticket);
    if (!result && living.includes(process)) yield `SERVED: the ${how} ${id} of ${key} has not ended`;
    if (!result?.failure) continue;
    const { code, message } = result.failure;
    const isErased = code === 'conflict' && message.includes('its outcome has gone with its object');
    if (isErased && hasOutlivedResult(facts, call, result.time)) continue;
    const isExpected = how === 'nested' || (verb === 'hang' && code === 'time-limit');
    if (misuses.includes(code) || !(isExpected || facts.isStruck(process, time, result.time)))
      yield `SERVED: the ${how} ${id} of ${key} has failed with ${code}: ${message}`;
  }
  for (const { watcher, why, process, time } of wordsOf(told, 'unsubscribe'))
    if (why !== undefined && !facts.isStruck(process, time)) yield `SERVED: the watcher ${watcher} has ended: ${why}`;
}

const checks = [
  faultsInHistories,
  faultsInResults,
  faultsInSends,
  faultsInTimers,
  faultsInIds,
  faultsInOrder,
  faultsInEvents,
  faultsInService,
  faultsInErrands,
  faultsInPayments,
];

/** The violations, each with the name of its property first. What is still under way counts as one. */
export function faultsIn(evidence: Evidence): string[] {
  const facts = new Facts(evidence);
  return checks.flatMap((check) => [...check(facts)]);
}

/** How often each thing has happened that the checks are about. */
export function figuresOf(evidence: Evidence): Map<string, number> {
  const { calls, results, commits, returns, runs } = new Facts(evidence);
  const figures = new Map<string, number>();
  const count = (what: string): void => void figures.set(what, (figures.get(what) ?? 0) + 1);
  const answered = new Set<string>();
  for (const { ticket, failure } of results.values()) {
    const { how, id } = calls.get(ticket)!;
    count(failure ? `${how}: failed with ${failure.code}` : `${how}: answered${answered.has(id) ? ' again' : ''}`);
    if (!failure) answered.add(id);
  }
  for (const { mark, verb, version } of commits.values()) {
    count(`committed: ${verb}${version > 0 ? ' in a later shape' : ''}`);
    for (const { kind } of returns.get(mark)?.effects ?? []) count(`committed: ${kind}`);
  }
  for (const { id, process } of runs.values())
    if ((commits.get(id)?.process ?? process) !== process) count('runs that another process has repeated');
  for (const { event } of evidence.told) if (['state', 'event', 'gap'].includes(event)) count(`watched: ${event}`);
  for (const what of [...happeningsInErrands(evidence), ...happeningsInPayments(evidence)]) count(what);
  return figures;
}
