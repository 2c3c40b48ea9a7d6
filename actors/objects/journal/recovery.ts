/**
 * Prepares the journal of an earlier run for the next (rule I3).
 *
 * Invariant: afterwards no call of an earlier run can take effect unnoticed. Each has an outcome, is fenced, or is still
 * `open` and so counts as an effect.
 */
import type { ShardClient } from '../client/shard-client.js';
import type { Reply } from '../client/wire.js';
import { CallFailed, listed } from '../model/errors.js';
import { causeOf, type InnerOrigin, isOfLetter, packOrigin } from '../model/origin.js';
import { type Entry, type Failure, isEffective, unseenAmong } from '../replica/records/journals.js';
import type { Journal } from './journal.js';
import { within } from './lanes.js';
import { type Plan, planFor } from './plan.js';

/** What a journal adds to the origin of an entry's call. */
export function originOf(
  journal: Journal,
  entry: Entry,
): Pick<InnerOrigin, 'id' | 'ticket' | 'since' | 'dependents' | 'keyUse'> {
  const { id, ticket, place } = entry;
  const { origin, coordinator, activation, outer } = journal;
  const own = { ref: coordinator.refOf(activation.key), id: origin.id };
  // a letter outlasts its journal; and a ref cannot travel to another domain
  const isCovered = (outer.source.kind === 'letter' && isOfLetter(origin)) || place?.kind === undefined;
  const above = origin.kind === 'inner' ? origin.dependents : undefined;
  const dependents = isCovered ? undefined : [...(above ?? []), own];
  const fields = { id, ticket, dependents, keyUse: causeOf(origin).keyUse };
  const since = sinceOf(entry);
  return since === undefined ? fields : { ...fields, since };
}

function sinceOf({ ticket, passing }: Entry): number | undefined {
  return passing?.ticket === ticket ? passing.since : undefined;
}

/** Resolves with the plan for the next run. `title` names the method. Never rejects. */
export async function recover(journal: Journal, failure: Failure | undefined, title: string): Promise<Plan> {
  const all = (): Entry[] => [...journal.entries.values()];
  await settle(journal);
  const { generation = 0 } = journal.outer;
  if (generation > journal.generation) renew(journal, generation);
  else if (failure?.next === 'afresh') beginAfresh(journal, all(), title);
  if (failure && failure.next !== 'resume') {
    journal.attempt += 1;
    journal.drop(all().filter(({ verdict }) => verdict === 'misnamed'));
  }
  const plan = planFor(all(), { attempt: journal.attempt, isTakeover: !failure });
  const causes = new Set(plan.script.flatMap(({ event, entry }) => (event === 'answered' ? entry : [])));
  for (const entry of all()) {
    if (!causes.has(entry)) journal.update(entry, { answeredAt: undefined });
    if (plan.replayed.has(entry)) continue;
    journal.update(entry, { answer: undefined, isLocal: false, isFinal: false });
    // within an attempt, a call that may have effects gets whatever outcome it has had
    if (entry.attempt !== journal.attempt || !isEffective(entry))
      journal.update(entry, { ticket: journal.tickets.above(entry.ticket) });
    else if (entry.type === 'call' && entry.verdict === 'open') passOwnFence(journal, entry);
  }
  return plan;
}

/** Learns the outcomes of the open calls, or fences them. A target that does not answer in time leaves its call open. */
async function settle(journal: Journal): Promise<void> {
  const { env, type, runtime } = journal.coordinator;
  let isLate = false;
  const questions = [...journal.entries.values()].map(async (entry) => {
    const client = entry.verdict === 'open' && entry.place && runtime.clientAt(entry.place);
    if (!client) return;
    let reply = await fence(journal, entry, client);
    // the target's own timeout may be short, and a call that stays open binds the run
    while (reply instanceof CallFailed && reply.code === 'timeout' && !isLate)
      reply = await fence(journal, entry, client);
    if (reply instanceof CallFailed || isLate) return;
    journal.update(entry, { verdict: reply.verdict ?? 'none', isFinal: reply.isFinal });
    if (reply.fence === undefined) journal.update(entry, { answer: entry.answer ?? reply.answer });
    else journal.update(entry, { ticket: journal.tickets.above(reply.fence) });
  });
  await within(env, type.limits.timeLimit, Promise.all(questions));
  isLate = true;
}

function fence(journal: Journal, entry: Entry, client: ShardClient): Promise<Reply | CallFailed> {
  const { keep } = journal.origin;
  const { attempt, root, isRepetition } = causeOf(journal.origin);
  const origin: InnerOrigin = {
    kind: 'inner',
    ...originOf(journal, entry),
    keep: keep + journal.coordinator.type.limits.timeLimit + 2 * client.type.limits.timeout,
    digest: entry.digest,
    // a conflict of the old call with a memo without a ticket must not stop the calls of the retry
    attempt: journal.endedAttempt ?? attempt,
    root,
    isRepetition,
    chain: [],
    mode: 'fence',
  };
  return client.request({ key: entry.place?.key ?? '', call: '', origin: packOrigin(client.env.codec, origin) });
}

/** The fence of a call that is still open may yet arrive. It bars the earlier runs, and must not bar the next. */
function passOwnFence(journal: Journal, entry: Entry): void {
  const ticket = journal.tickets.above(entry.ticket);
  journal.update(entry, { ticket, passing: { since: sinceOf(entry) ?? entry.ticket, ticket } });
}

/** Lets the next run make all calls and steps anew, under new ids. */
function renew(journal: Journal, generation = journal.generation + 1): void {
  journal.drop([...journal.entries.values()]);
  journal.generation = generation;
}

/** Rule I7. */
function beginAfresh(journal: Journal, entries: readonly Entry[], title: string): void {
  const unseen = unseenAmong(entries, journal.attempt).map((entry) => entry.title);
  if (unseen.length === 0) return renew(journal);
  journal.coordinator.runtime.notices.warn(
    'afresh',
    `${title} has thrown ctx.afresh, but has not had the result of ${listed(unseen)}, which took effect. So its retry ` +
      'does not begin afresh: await each call, as Promise.allSettled does, and undo it',
  );
}
