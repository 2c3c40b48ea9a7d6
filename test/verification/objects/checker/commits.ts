/** What has committed: each confirmed call, send and timer once, and nothing else. */
import { type Effect, wordsOf } from '../told.js';
import type { Facts } from './facts.js';

/** The clocks of two processes on one machine differ by less, in milliseconds. */
const skewMillis = 50;

/** Each commit comes from a run that has returned, and follows the state with which that run began. */
export function* faultsInHistories(facts: Facts): Iterable<string> {
  const { histories, told } = facts.evidence;
  const effects = [...facts.commits.values()].flatMap(({ mark }) => facts.returns.get(mark)?.effects ?? []);
  const caused = new Set([...facts.calls.values(), ...effects].flatMap((each) => ('id' in each ? each.id : [])));
  for (const [key, marks] of Object.entries(histories)) {
    let version = 0;
    for (const [index, mark] of marks.entries()) {
      const run = facts.runs.get(mark);
      if (run?.key !== key || !facts.returns.has(mark))
        yield `ATOMIC: ${key} has ${mark}, which has not returned there`;
      if (!run) continue;
      if (facts.commits.get(run.id)?.index !== index) yield `ONCE: ${run.id} has committed twice at ${key}`;
      if (run.seen !== facts.stateAt(key, index)) yield `SERIAL: ${mark} of ${key} began with ${String(run.seen)}`;
      if (run.version < version) yield `VERSION: ${mark} of ${key} has run version ${run.version} after ${version}`;
      version = run.version;
    }
  }
  for (const { id } of facts.runs.values()) if (!caused.has(id)) yield `ATOMIC: ${id} has run, but no commit made it`;
  for (const { key, seen } of wordsOf(told, 'confirmed'))
    if (facts.positionOf(key, seen) === undefined) yield `KEPT: a method has relied on ${String(seen)} of ${key}`;
}

/** What a caller is told is true. A nested call that has failed may commit in a later run of its caller. */
export function* faultsInResults(facts: Facts): Iterable<string> {
  const answers = new Map<string, string>();
  for (const { ticket, mark, hasThrown, failure } of facts.results.values()) {
    const { id, how, verb, key } = facts.calls.get(ticket)!;
    const commit = facts.commits.get(id);
    if (hasThrown || failure) {
      if (commit && how !== 'nested' && !failure?.mayHaveTakenEffect)
        yield `REFUSED: ${id} has committed at ${key}, in spite of '${failure?.message ?? 'its own error'}'`;
    } else if (verb !== 'look' && (!commit || commit.mark !== (mark ?? commit.mark)))
      yield `KEPT: ${id} was confirmed as ${mark ?? 'sent'}, and ${key} has ${commit?.mark ?? 'nothing'} for it`;
    if (mark === undefined) continue;
    if (facts.runs.get(mark)?.id !== id) yield `ANSWER: ${id} has got the answer of ${mark}`;
    // only a send or timer that is tried again gets new answers
    const hasOneAttempt = facts.calls.get(id.split('/')[0]!)?.how === 'call';
    if (hasOneAttempt && (answers.get(id) ?? mark) !== mark) yield `ANSWER: ${id} has got a second answer, ${mark}`;
    answers.set(id, mark);
  }
}

/** The sends of each commit arrive, and those from one key to another in their order. */
export function* faultsInSends(facts: Facts): Iterable<string> {
  for (const [key, marks] of Object.entries(facts.evidence.histories)) {
    const last = new Map<string, number>();
    for (const effect of marks.flatMap((mark) => facts.returns.get(mark)?.effects ?? [])) {
      if (effect.kind !== 'send') continue;
      const { id, to } = effect;
      const commit = facts.commits.get(id);
      if (commit?.key !== to) yield `SEND: ${id} from ${key} has not committed at ${to}`;
      else if (commit.index < (last.get(to) ?? 0)) yield `SEND: ${id} from ${key} to ${to} has overtaken another`;
      else last.set(to, commit.index);
    }
  }
}

/** A timer commits when it is due, unless a commit before has replaced or cancelled it, or has removed its object. */
export function* faultsInTimers(facts: Facts): Iterable<string> {
  for (const [key, marks] of Object.entries(facts.evidence.histories)) {
    const timers = new Map<string, Effect & { kind: 'timer' }>();
    const pending = new Map<string, string>();
    for (const { id, mark, verb, clock } of marks.flatMap((each) => facts.runs.get(each) ?? [])) {
      const timer = timers.get(id);
      if (timer && pending.get(timer.slot) !== id) yield `TIMER: ${id} of ${key} has fired after its end`;
      else if (timer) pending.delete(timer.slot);
      if (timer && clock < timer.due - skewMillis) yield `TIMER: ${id} of ${key} is ${timer.due - clock} ms early`;
      for (const effect of facts.returns.get(mark)?.effects ?? []) {
        if (effect.kind === 'cancel') pending.delete(effect.slot);
        if (effect.kind !== 'timer') continue;
        timers.set(effect.id, effect);
        pending.set(effect.slot, effect.id);
      }
      if (verb === 'remove') pending.clear();
    }
    for (const id of pending.values()) yield `TIMER: ${id} of ${key} has not fired`;
  }
}

/** All runs of a call, send or timer have one `ctx.id`, and no other run has it. */
export function* faultsInIds(facts: Facts): Iterable<string> {
  const [given, owners] = [new Map<string, string>(), new Map<string, string>()];
  for (const { id, contextId } of facts.runs.values()) {
    const [earlier, owner] = [given.get(id) ?? contextId, owners.get(contextId) ?? id];
    if (earlier !== contextId) yield `ID: ${id} has run as ${earlier} and as ${contextId}`;
    if (owner !== id) yield `ID: both ${owner} and ${id} have run as ${contextId}`;
    given.set(id, contextId);
    owners.set(contextId, id);
  }
}
