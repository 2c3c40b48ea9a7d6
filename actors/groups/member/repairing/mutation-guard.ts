/**
 * Protects a replicated state from changes by readers. Only the actor's function may change the state, because the
 * other replicas do not see what one process does to its own. But `read` gives out the state itself, without a copy. So
 * a `sort()` in a read, or a field that is set on its result, would make this replica differ.
 *
 * So this module records what the state holds before a read, and compares before the function gets the state again. If
 * something has changed, the actor goes on with a state that is made from the record, and the reader keeps the objects
 * that it has changed. The module freezes nothing, because functions may change their state in place. Readers always
 * get the same objects as before.
 *
 * - A function may change its state later, by a timer for example. Only changes to what a read has given out count, and
 *   changes while a read runs.
 * - It costs nothing as long as nobody reads, or reads only numbers and text. Otherwise it takes at most a twentieth of
 *   the time. If the state is read and changed too often for that, only the top of the state and the top of what reads
 *   have given out are recorded.
 * - If the state has more than {@link entriesMax} entries, only a part of it is recorded, and what reads have given
 *   out. If that is not enough to restore the state, the replica fetches the state anew.
 * - Nothing is compared while an asynchronous function is running, because the function itself may be making the
 *   changes.
 * - An actor with a `snapshot` function is not protected. It may keep things in its state that are not part of it, so
 *   it must take care itself. Nor is a shard with stored rows: checkpoints change it, and readers get only copies of
 *   its rows.
 */
import { isGone } from '../../../../lib/member-phase.js';
import {
  asKept,
  type Contents,
  contentsOf,
  holdsAny,
  isContainer,
  isSame,
  partsOf,
  sizeOf,
} from '../../../storage/codec/contents.js';
import { isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import type { MutationGuard } from '../../host/member-parts/reads.js';
import { noteOf } from '../../host/registry.js';
import { hasTablets } from '../compaction/capturing.js';
import { beginRefetch } from '../lifecycle/lifecycle.js';

/** The most entries of objects, lists, Maps and Sets that are recorded. 64 bytes count as one entry. */
const entriesMax = 10_000;
/** The most entries that are recorded without credit for more. */
const entriesMin = 64;
/** This many items of a list cost as much as one entry, if the items themselves are not recorded. */
const itemsPerEntry = 64;
/** The most objects that are searched to find out whether a changed object belongs to the state. */
const searchMax = 100_000;
/** Searching one object costs as much as this many entries. */
const entriesPerObject = 3;
/** The module remembers the results of this many reads. */
const lentMax = 64;
/**
 * A token bucket, the credit: how many entries may be recorded or compared for each millisecond that passes, and how
 * many can be saved up. This rate takes a twentieth of the time. The module counts entries and does not measure time,
 * because on a busy machine every measurement would seem long.
 */
const entriesPerMilli = 100;
const creditMax = 100_000;
/**
 * The credit may fall this far below zero, to record {@link entriesMin} entries and to search the state for a changed
 * object.
 */
const reserve = 50_000;

/** Runs a read on the state. The read must not change the state. */
export function lend<Result>(member: LocalMember, look: (state: unknown) => Result): Result {
  const guard = mutationGuardOf(member);
  if (!guard) return look(member.replica.state);
  const isWatched = hasCredit(member, guard, reserve);
  if (isWatched) check(member, guard, false);
  if (guard.kept?.state !== member.replica.state) keep(member, guard);
  const { state } = member.replica;
  try {
    const result = look(state);
    noteLent(guard, state, result);
    return result;
  } finally {
    if (isWatched) check(member, guard, true);
    watchLent(member, guard);
  }
}

/**
 * Runs `onDirect` on a replicated state. It must not change the state either, because no other replica has the direct
 * message.
 */
export function lendToDirect(member: LocalMember, run: (state: unknown) => unknown): unknown {
  const guard = mutationGuardOf(member);
  if (!guard) return run(member.replica.state);
  keep(member, guard);
  const end = () => {
    check(member, guard, true);
    guard.kept = undefined;
  };
  let result: unknown;
  try {
    result = run(member.replica.state);
    return isPromise(result) ? Promise.resolve(result).finally(end) : result;
  } finally {
    if (!isPromise(result)) end();
  }
}

/** Returns undefined if the state needs no protection. */
function mutationGuardOf(member: LocalMember): MutationGuard | undefined {
  const { settings, behavior, host } = member;
  const { state } = member.replica;
  if (settings.kind === 'plain' || behavior.snapshot || !isContainer(state) || hasTablets(member)) return undefined;
  return (member.reads.guard ??= { lent: [], credit: creditMax, at: host.runtime.now() });
}

/** Called before the function gets the state: undoes what readers have changed since the function last had it. */
export function undoChangesOfReaders(member: LocalMember): void {
  const { guard } = member.reads;
  if (!guard) return;
  check(member, guard, false);
  // the function may change the state
  guard.kept = undefined;
}

/** Called when the function has finished for now. Records the state again if a reader may still have a part of it. */
export function handOver(member: LocalMember): void {
  const { guard } = member.reads;
  if (!guard || guard.kept || guard.lent.length === 0) return;
  guard.lent = guard.lent.filter((each) => each.deref() !== undefined);
  if (guard.lent.length > 0) keep(member, guard);
}

/** True if there is credit left. `overdraft`: how far below zero is still enough. */
function hasCredit({ host }: LocalMember, guard: MutationGuard, overdraft = 0): boolean {
  const now = host.runtime.now();
  guard.credit = Math.min(creditMax, guard.credit + entriesPerMilli * (now - guard.at));
  guard.at = now;
  return guard.credit > -overdraft;
}

/**
 * Remembers what a read has given out. A read that returns nothing, or a promise, may keep the state itself, so that is
 * remembered instead.
 */
function noteLent(guard: MutationGuard, state: unknown, result: unknown): void {
  const lent = result === undefined || isPromise(result) ? state : result;
  if (!isContainer(lent) || guard.lent.some((each) => each.deref() === lent)) return;
  guard.lent.push(new WeakRef(lent));
  if (guard.lent.length > lentMax) guard.lent.shift();
}

/** Records what the state holds, from the top down, and what reads have given out. */
function keep(member: LocalMember, guard: MutationGuard): void {
  guard.kept = undefined;
  if (hasTablets(member)) return;
  if (!hasCredit(member, guard)) renewLater(member, guard);
  if (!hasCredit(member, guard, reserve)) return;
  const { state } = member.replica;
  const contents = new Map<object, Contents>();
  const { isWhole, cost } = writeDown([state], contents, guard.credit > 0 ? entriesMax : entriesMin);
  guard.credit -= cost;
  guard.kept = { state, contents, lent: new Map(), isWhole, entries: cost };
  watchLent(member, guard);
}

/**
 * A record made without credit is incomplete. Makes a full one once the credit is back, as the member may stay idle.
 */
function renewLater(member: LocalMember, guard: MutationGuard): void {
  const renew = () => {
    guard.renewal = undefined;
    if (member.batch.state === 'none' && !isGone(member)) renewRecord(member);
  };
  const millis = (2 * entriesMax - guard.credit) / entriesPerMilli;
  guard.renewal ??= member.host.runtime.after(millis, renew, 'background');
}

/** Undoes what readers have changed, and records the state anew. */
export function renewRecord(member: LocalMember): void {
  undoChangesOfReaders(member);
  handOver(member);
}

/**
 * Records what reads have given out, unless it is recorded already. If the whole state is recorded, this is not needed:
 * everything else is not in the state.
 */
function watchLent(member: LocalMember, guard: MutationGuard): void {
  const { kept } = guard;
  if (!kept) {
    if (guard.lent.length > 0) keep(member, guard);
    return;
  }
  if (kept.isWhole) return;
  const given = guard.lent
    .map((each) => each.deref())
    .filter((each) => each && each !== kept.state && !kept.lent.has(each));
  if (given.length === 0 || !hasCredit(member, guard, reserve)) return;
  // begins with the latest read, whose result is the most likely to be changed
  const { cost } = writeDown(given.reverse(), kept.lent, guard.credit > 0 ? entriesMax : entriesMin);
  guard.credit -= cost;
  kept.entries += cost;
}

/** Records what these values hold, level by level, until `entries` are used up. */
function writeDown(
  values: readonly unknown[],
  contents: Map<object, Contents>,
  entries: number,
): { readonly isWhole: boolean; readonly cost: number } {
  const queue = [...values];
  let left = entries;
  let isWhole = true;
  for (let at = 0; at < queue.length; at++) {
    const value = queue[at];
    if (!isContainer(value) || contents.has(value)) continue;
    if (left <= 0) return { isWhole: false, cost: entries - left };
    const size = sizeOf(value);
    const isLong = size > left;
    const held = isLong && !Array.isArray(value) ? null : contentsOf(value);
    if (held === undefined) continue;
    if (held === null || (!isLong && held.values.length > left)) {
      isWhole = false;
      // listing its entries has cost time all the same
      left -= held?.values.length ?? 0;
      continue;
    }
    contents.set(value, held);
    left -= 1 + (isLong ? size / itemsPerEntry : Math.max(held.values.length, size));
    if (isLong) isWhole = false;
    for (const item of isLong ? held.values.slice(0, Math.max(left, 0)) : partsOf(value, held)) queue.push(item);
  }
  return { isWhole, cost: entries - left };
}

/** Compares the state with the record. `isRead`: only a read can have changed the state since the record was made. */
function check(member: LocalMember, guard: MutationGuard, isRead: boolean): void {
  const { kept } = guard;
  if (kept === undefined || kept.state !== member.replica.state) return;
  guard.credit -= kept.entries;
  const changed = new Set<object>();
  for (const contents of [kept.contents, kept.lent])
    for (const [value, held] of contents) if (!isSame(value, held)) changed.add(value);
  if (changed.size === 0) return;
  guard.kept = undefined;
  const given = guard.lent.map((each) => each.deref());
  if (!isRead && !holdsAny(given, changed, entriesMax)) return;
  // the changed object may be a list that the read made itself, or an object that the state no longer holds
  const isOfState = [...changed].some((value) => kept.contents.has(value));
  if (!isOfState && findIn(member.replica.state, changed, member, guard) !== true) return;
  const what = `what a read of '${member.group}' gave was changed, which would make this replica differ from the others`;
  const remedy = 'Change a copy, such as structuredClone(value), or [...list].sort()';
  const made = new Map<object, object>();
  const again = asKept(member.replica.state, new Map([...kept.lent, ...kept.contents]), made);
  // only if no changed object is left in it: otherwise the function would see two copies of one object
  if (kept.isWhole || findIn(again, new Set([...made.keys(), ...changed]), member, guard) === false) {
    member.replica.state = again;
    noteOf(member, 'error', 'changed', `${what}: its state stays as it was. ${remedy}`);
    return;
  }
  // if this is the only member, the changed state is the state of the group
  if ((member.replica.viewInfo?.members.length ?? 0) < 2) return;
  noteOf(member, 'error', 'changed', `${what}: it fetches the state anew. ${remedy}`);
  beginRefetch(member);
}

/** True if the state holds one of these objects. Undefined if it would take too long to find out. */
function findIn(
  state: unknown,
  wanted: ReadonlySet<object>,
  member: LocalMember,
  guard: MutationGuard,
): boolean | undefined {
  if (!hasCredit(member, guard, reserve)) return undefined;
  const seen = new Set<object>();
  const isFound = holdsAny([state], wanted, searchMax, seen);
  guard.credit -= entriesPerObject * seen.size;
  return isFound || (seen.size > searchMax ? undefined : false);
}
