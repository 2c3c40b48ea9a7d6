/**
 * Functions that users call with the ref of a member: to send to its group, read its state, leave, and see why it
 * waits.
 */
import { type ReadIndex, receivedIndexOf } from '../../../lib/group/leased-reads.js';
import { explain as explainCore } from '../../../lib/inspection/explain.js';
import { lack } from '../../../lib/inspection/inspect.js';
import { nameOf } from '../../../lib/ids.js';
import { endOf, hasState, isGone, isLeaving, isSending } from '../../../lib/member-phase.js';
import { ownerOfGroup, shardAt } from '../../../lib/shard-names.js';
import { coreOf } from '../../../lib/state/node.js';
import type { Explanation } from '../types/domain.js';
import type { GroupRef } from '../types/group-ref.js';
import type { MulticastOptions, Receipt } from '../types/multicasts.js';
import type { ReadContext, ReadOptions } from '../types/reading.js';
import { InvalidOption, NotAMember } from '../errors/errors.js';
import { unwatched } from '../queues/deferred.js';
import { receiptFor, markSent, queuedBytes } from '../queues/receipts.js';
import { guard, isRepeating, spies, warnIfRepeated } from '../host/callbacks/calls.js';
import type { LocalMember } from '../host/local-member.js';
import { tell } from '../host/host.js';
import type { Waiter } from '../host/member-parts/reads.js';
import { checkedFlag, checkKeys } from '../host/options/options.js';
import { memberOf } from '../host/registry.js';
import { summaryOf } from '../host/reports/summaries.js';
import { groupHolding } from '../host/node-parts/shard-route.js';
import { hold, holdMulticast, isBehindHeld, mustWait, ownCaller, whyHeld } from '../messages/backpressure.js';
import { keyedBehind, type KeyedRef, outsideOf, readItself } from '../messages/references.js';
import { multicastFromOutside, type OutsideGroup } from '../messages/requesting.js';
import { send, sendMarker } from '../messages/sending.js';
import { pendingOf } from '../member/composing/describing.js';
import { lend } from '../member/repairing/mutation-guard.js';
import { beginFlush } from '../member/answering/flushes.js';
import { requestLeave } from '../member/lifecycle/lifecycle.js';
import { answerReads, traceLeasedRead, isWedged } from '../member/answering/reads.js';
import { whenOnDisks } from '../member/answering/held-reads.js';
import { Rollout } from '../member/versions/rollout.js';
import { stateForReaders } from '../member/versions/switching.js';
import { holdText, isHeld } from '../member/composing/hold.js';
import { readIndexFor, traceTime } from './lease.js';

/**
 * Sends a message to the whole group, including the member on this node. If the ref comes from {@link groupRef}, the
 * message goes to the group as a request: in total order and uniform.
 *
 * Throws {@link GroupFull} at the queue's limit, {@link GroupWedged}, {@link NotEncodable}, {@link MessageTooLarge},
 * {@link NotAMember} or {@link OrderTooWeak}. In each of these cases nothing was sent.
 *
 * @example
 * ```ts
 * await multicast(stock, { sku: 'tea', n: 5 }, { uniform: true }).delivered; // not lost, whichever node dies now
 * for (const change of changes) await multicast(stock, change).accepted; // as fast as the group takes them
 * ```
 */
export function multicast<Msg>(ref: GroupRef<Msg>, message: NoInfer<Msg>, options?: MulticastOptions): Receipt {
  spies.multicast?.();
  if (options !== undefined) checkMulticast(options);
  const outside = outsideOf(ref);
  if (outside) return multicastFromOutside(outside, message, options ?? {});
  const member = memberOf(ref);
  if (isRepeating(member)) return repeatedReceipt;
  warnIfRepeated(member.group);
  const order = options?.order ?? member.settings.order;
  const uniform = options?.uniform ?? false;
  if (mustWait(member)) return holdMulticast(member, message, order, uniform);
  const number = send(member, message, order, uniform);
  return receiptFor(member.multicasts, number);
}

const resolved = Promise.resolve();
/** The receipt of a multicast that a function makes once more while it recovers. Nothing is sent. */
const repeatedReceipt: Receipt = {
  id: '',
  accepted: resolved,
  delivered: Promise.resolve(0),
  stable: resolved,
  durable: resolved,
};

/**
 * Throws {@link InvalidOption} if there is an unknown option. Nearly all calls are valid, so this function makes the
 * list of the valid names only for a call that is not.
 */
function checkMulticast(options: MulticastOptions): void {
  for (const key in options) {
    if (key !== 'order' && key !== 'uniform') checkKeys('multicast', options, ['order', 'uniform']);
  }
}

/**
 * Calls `f` with the state of this replica and resolves with the result. The state has everything that was delivered
 * here before the call, and this node's own earlier multicasts. If there is no state yet, the read waits for it. It
 * sends no message.
 *
 * With `linearizable`, the state also has every multicast in total order that any node had completed before the call.
 * That takes one uniform multicast without content, so the read waits until every member has acknowledged it.
 *
 * With `lease` in a durable group, the read settles only when all members have the state that it has seen on disk.
 * `f` runs before that wait, so act on its result, not inside it. If your function changes its state in place, let `f`
 * return a copy, since the replica goes on meanwhile. If a keyed actor's replica is lost meanwhile, `f` runs again.
 *
 * Without `linearizable`, a wedged replica (one that is cut off from most of its domain) answers at once. The second
 * argument of `f` says that the replica is wedged: other nodes may have gone on, and the last multicasts of this node
 * may be missing.
 *
 * A keyed actor is read from this process's replica of its shard. Without one, the process fetches a copy of the state.
 *
 * `f` gets the state itself, not a copy. Do not change it: write `[...list].sort()`, not `list.sort()`. Such a change
 * does not get into the replica, and the log reports it as an error (docs/actors.md).
 *
 * Rejects with {@link NotAMember} if the member leaves or is excluded first, with {@link WouldDeadlock} inside the
 * group's own function, with whatever `f` throws, and, if `linearizable`, with {@link GroupWedged}.
 *
 * @example
 * ```ts
 * const tea = await read(stock, (state) => state.tea);
 * const confirmed = await read(stock, (state) => state.tea, { lease: true });
 * const surely = await read(stock, (state) => state.tea, { linearizable: true });
 * ```
 */
export function read<State, Result>(
  ref: GroupRef<never, State>,
  f: (state: State, at: ReadContext) => Result,
  options?: ReadOptions,
): Promise<Awaited<Result>> {
  const keyed = keyedBehind(ref);
  if (keyed) return readKeyed(keyed, f as (state: unknown) => unknown, options) as Promise<Awaited<Result>>;
  const own = (ref as { [readItself]?: (f: unknown) => Promise<Awaited<Result>> } | undefined)?.[readItself];
  if (own) return own(f);
  const member = memberOf(ref);
  return member.isDurable && options?.lease ? readDurably(member, f, options) : readMember(member, f, options);
}

/**
 * {@link read} under a lease in a durable group. It waits until all members have the state on disk, so that no crash
 * can undo what it has shown.
 */
async function readDurably<State, Result>(
  member: LocalMember,
  f: (state: State, at: ReadContext) => Result,
  options: ReadOptions,
): Promise<Awaited<Result>> {
  checkRead(f, options);
  const seen: { onDisks?: Promise<void> | undefined } = {};
  const look = (state: State, at: ReadContext): Result => {
    seen.onDisks = whenOnDisks(member);
    return f(state, at);
  };
  try {
    return await readMember(member, look, options);
  } finally {
    // an error of `f` reveals the state too, so it also waits
    await seen.onDisks;
  }
}

/**
 * {@link read} of a member. With `isFresh`, the member first applies all that it has received, as under a lease. While
 * its view changes, the read then goes through the group.
 */
export function readMember<State, Result>(
  member: LocalMember,
  f: (state: State, at: ReadContext) => Result,
  options: ReadOptions | undefined,
  isFresh = false,
): Promise<Awaited<Result>> {
  const { host, group, multicasts } = member;
  return new Promise<Awaited<Result>>((resolve, reject) => {
    // an error thrown here rejects the promise
    checkRead(f, options);
    const refused = guard(host, group, 'a read', reject) ?? endOf(member);
    if (refused) throw refused;
    const since = options?.lease ? traceTime(host) : 0;
    const index = options?.linearizable ? null : indexOf(member, options?.lease === true, isFresh);
    const marker = options?.linearizable || ((options?.lease || isFresh) && !index) ? sendMarker(member) : 0;
    const run = () => {
      if (waiter.marker > 0 && waiter.marker <= waiter.multicasts.failed) {
        reject(new NotAMember(group, 'its node was excluded before the read got its place in the order'));
        return;
      }
      if (index && options?.lease) traceLeasedRead(member, since);
      try {
        resolve(
          lend(member, (state) => f(stateForReaders(member, state) as State, readContext(member))) as Awaited<Result>,
        );
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    };
    const waiter: Waiter = {
      mark: markSent(multicasts),
      isHeld: isBehindHeld(member),
      multicasts,
      marker,
      enqueued: member.mailbox.enqueued,
      index,
      isLocal: marker === 0 && !index,
      run,
      reject,
    };
    if (waiter.isHeld) {
      const release = (): void => {
        waiter.isHeld = false;
        waiter.mark = markSent(waiter.multicasts);
      };
      const fail = (error: Error): void => {
        member.reads.dropHeld();
        reject(error);
      };
      hold(member, ownCaller, { bytes: 0, run: release, fail, expire: fail });
    }
    member.reads.add(waiter);
    if (member.batch.state !== 'running') answerReads(member);
  });
}

function indexOf({ host, group }: LocalMember, isLeased: boolean, isFresh: boolean): ReadIndex | null {
  if (isLeased) return readIndexFor(host, group);
  return isFresh && host.incarnation.core ? receivedIndexOf(host.incarnation.core, group) : null;
}

function checkRead(f: unknown, options: ReadOptions | undefined): void {
  if (typeof f !== 'function') throw new InvalidOption(`read takes a function of the state, not ${typeof f}`);
  if (options !== undefined) checkKeys('read', options, ['linearizable', 'lease']);
  if (options?.lease !== undefined) checkedFlag('lease', options.lease);
}

async function readKeyed(ref: KeyedRef, f: (state: unknown) => unknown, options?: ReadOptions): Promise<unknown> {
  checkRead(f, options);
  const route = outsideOf(ref)?.route;
  if (route) return route.read(ref.key, f, options);
  throw new NotAMember(ownerOfGroup(ref.group), 'use ask, or call spawnSharded in this process too');
}

function readContext(member: LocalMember): ReadContext {
  const { status, view = null } = member.stream;
  return { wedged: isWedged(member), status, position: member.replica.position, view };
}

/**
 * Resolves when everything that this member has sent and delivered so far is stable: every member that goes on has it,
 * whichever nodes die. In a durable group it is on all disks, too. Await it before you act on the world outside.
 *
 * Rejects with {@link FlushFailed} if some of that is lost or may be, and no earlier flush has said so: a dispatch was
 * dropped, a multicast failed, or the state gave way to another. Rejects with {@link NotAMember} if the member leaves or
 * is excluded first, and with {@link WouldDeadlock} inside the group's own function.
 *
 * @example
 * ```ts
 * dispatch(stock, { sku: 'tea', n: -1 });
 * await flush(stock); // from here on the group cannot lose the sale
 * console.log('one tea, on its way');
 * ```
 */
export function flush(ref: GroupRef<never>): Promise<void> {
  if (keyedBehind(ref))
    throw new InvalidOption('a keyed actor has no flush: await multicast(ref, message).delivered, which is as safe');
  const member = memberOf(ref);
  const { host, group } = member;
  const done = unwatched();
  const refused = guard(host, group, 'a flush', done.reject) ?? endOf(member);
  if (refused) return Promise.reject(refused);
  let hasFailed = false;
  const fail = (error: Error): void => {
    hasFailed = true;
    done.reject(error);
  };
  const run = (): void => {
    const token = hasFailed ? undefined : beginFlush(member, done);
    if (token === undefined) return;
    const event = { kind: 'flush', group, token } as const;
    // a member that is not in its group yet holds events back: the flush keeps its place behind them
    if (isSending(member) || isLeaving(member)) tell(host, event);
    else member.sending.hold(event);
  };
  if (isBehindHeld(member)) hold(member, ownCaller, { bytes: 0, run, fail, expire: fail });
  else run();
  return done.promise;
}

/**
 * Leaves the group gracefully. Resolves when this member has left and its actor has stopped. nact's `stop` of the
 * member does the same.
 *
 * @example
 * ```ts
 * await leave(stock); // the node stays in its domain
 * ```
 */
export function leave(ref: GroupRef<never>): Promise<void> {
  const member = memberOf(ref);
  requestLeave(member);
  return member.life.left.promise;
}

/**
 * With `groups: true` it also lists the groups of objects or sharded actors, with their shards, holders and coordinators.
 *
 * @example
 * ```ts
 * const coordinatorsOf = (type: GroupRef<never>) => explain(type, { groups: true }).groups?.map((each) => each.coordinator);
 * ```
 */
export function explain(ref: GroupRef<never>, options: { readonly groups?: boolean }): Explanation;
/**
 * Tells why a group makes no progress, as far as this node knows. Of sharded actors it shows the placement, and of a
 * keyed actor the group that holds its shard.
 *
 * @example
 * ```ts
 * const { status, waiting } = explain(stock);
 * console.log(status, waiting); // wedged [ 'a quorum: these cannot be heard: b#1, c#1, for 12 s' ]
 * ```
 */
export function explain(ref: GroupRef<never>): Explanation;
export function explain(ref: GroupRef<never>, options?: { readonly groups?: boolean }): Explanation {
  // `refs.map(explain)` passes a number
  if (typeof options === 'object') checkKeys('explain', options, ['groups']);
  const withGroups = checkedFlag('groups', options?.groups ?? false);
  const shard = keyedBehind(ref) && outsideOf(ref);
  if (shard) return explainShard(shard, withGroups);
  const member = memberOf(ref);
  const { sharded } = member;
  const shards = sharded?.line();
  return {
    ...explainMember(member),
    ...(shards && { shards }),
    ...(sharded && withGroups && { groups: sharded.groups() }),
  };
}

function explainMember(member: LocalMember): Explanation {
  const { multicasts, stream, host } = member;
  const core = isGone(member) ? undefined : host.incarnation.core && coreOf(host.incarnation.core, member.group);
  const queued = multicasts.last - multicasts.accepted;
  const unstable = multicasts.accepted - multicasts.stable;
  // the core already counts these as stable; the member's actor has not been told yet
  const received = Math.max((core?.groups.get(member.group)?.stableMessage ?? 0) - multicasts.stable, 0);
  const mailbox = member.mailbox.length;
  const waiting: string[] = [];
  if (host.life.phase === 'opening') waiting.push('the transport is not open yet');
  const obstacle = host.incarnation.rekeying?.obstacle ?? null;
  if (obstacle !== null) waiting.push(obstacle);
  for (const { what, who, millis } of core ? explainCore(core, member.group) : []) {
    const seconds = Math.floor(millis / 1000);
    waiting.push(`${what}: ${who.join(', ')}${seconds > 0 ? `, for ${seconds} s` : ''}`);
  }
  // the status only follows from the causes above, so it is given only if there are none
  if (stream.status !== 'active' && waiting.length === 0) waiting.push(`${stream.status}: ${stream.why}`);
  if (!hasState(member) && !isGone(member)) waiting.push('this member does not have the state yet');
  if (queued > 0) waiting.push(`${queued} multicasts (${queuedBytes(multicasts)} bytes) wait to be sent`);
  if (unstable > received) waiting.push(`${unstable - received} multicasts wait for all members to receive them`);
  if (received > 0)
    waiting.push(`${received} multicasts, which all members have received, wait for this member's own function`);
  const pauses = host.shards.checkpointPauses.explain(ownerOfGroup(member.group));
  if (pauses !== undefined) waiting.push(pauses);
  waiting.push(...(member.sharded?.waiting() ?? []));
  for (const { why } of member.replica.comparing.differences?.values() ?? []) waiting.push(why);
  const rollout = member.extensions.find(Rollout);
  const versions = rollout?.newest() ? rollout.describe() : undefined;
  if (versions?.waiting) waiting.push(versions.waiting);
  if (isHeld(member)) waiting.push(holdText);
  const pending = pendingOf(member);
  const held = [...(member.sending.gate?.lanes.values() ?? [])].reduce((sum, { length }) => sum + length, 0);
  if (held > 0) waiting.push(`${held} calls are held back: ${whyHeld(member) ?? 'earlier ones come first'}`);
  if (pending.failed?.count)
    waiting.push(
      `${pending.failed.count} failed messages wait for an operator: see nact-groups failed list ${member.group}`,
    );
  for (const { target, count, why } of pending.sends ?? [])
    if (why) waiting.push(`${count} sends wait for '${target}': ${why}`);
  return {
    group: member.group,
    status: stream.status,
    why: stream.why,
    since: new Date(stream.since),
    view: stream.view?.id ?? null,
    queued,
    unstable,
    mailbox,
    waiting,
    ...pending,
    ...(versions && { versions }),
    ...(member.behavior.summary && { summary: summaryOf(member) }),
  };
}

/**
 * Explains a shard by this node's member of its group. Without one, it uses the domain's configuration, and the table
 * of shards if this node has that.
 */
function explainShard({ host, group: address, route }: OutsideGroup, withGroups: boolean): Explanation {
  const name = ownerOfGroup(address);
  const shard = shardAt(address);
  const group = route?.group ?? groupHolding(host, address) ?? address;
  const sharded = host.members.get(name)?.sharded;
  const placed = sharded?.shard(shard);
  const { core, domain } = host.incarnation;
  const { view, members = [] } = domain?.groups.get(group) ?? {};
  const waiting = [...(placed?.waiting ?? [])];
  if (!placed && members.length === 0) waiting.push(`no process has shard ${shard} of '${name}'`);
  const open = route ? route.begun - route.ended : 0;
  if (open > 0) waiting.push(`${open} calls of this process wait for the shard`);
  const groups = withGroups && sharded?.groups().filter((each) => each.group === group);
  const summary = placed && { summary: [placed.table], ...(groups && { groups }) };
  const member = host.members.get(group);
  if (member) {
    // the name of the next timer holds another actor's key
    const { timers, ...own } = explainMember(member);
    const unnamed = timers && { timers: { count: timers.count, bytes: timers.bytes, nextIn: timers.nextIn } };
    return { ...own, ...unnamed, waiting: [...own.waiting, ...waiting], ...summary };
  }
  const lacking = core ? lack(core) : null;
  if (lacking !== null) waiting.unshift(`a quorum: ${lacking}`);
  const isWedged = lacking !== null || placed?.isUnheld === true;
  const status = isWedged ? 'wedged' : members.length > 0 ? 'active' : 'joining';
  const where = `shard ${shard} of '${name}' is on ${members.map(({ node }) => nameOf(node)).join(', ')}`;
  return {
    group,
    status,
    why: status === 'active' ? where : (waiting[0] ?? 'the shard has no member'),
    since: new Date(host.members.get(name)?.stream.since ?? host.runtime.wall()),
    view: view === undefined ? null : String(view),
    ...{ queued: 0, unstable: 0, mailbox: 0, waiting, ...summary },
  };
}
