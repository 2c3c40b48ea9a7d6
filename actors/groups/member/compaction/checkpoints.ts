/**
 * Decides when a shard with stored rows takes a *checkpoint*: a snapshot that begins a new write-ahead log, and then a
 * *flush* of the snapshot's changed rows to their *volumes*, the on-disk tables (rules CP5 and CP6). Once the log holds
 * neither messages nor changes that are already flushed, no timer runs.
 *
 * Invariant: backpressure slows an actor only for work that can finish without any actor, so it cannot deadlock.
 */
import { must } from '../../../../lib/assert.js';
import { isSettled } from '../../../../lib/member-phase.js';
import { familyOf } from '../../../storage/disk/names.js';
import { isConverting, servedTablets, tabletsIn, totalOf } from '../../../storage/store/keeping/stored-state.js';
import { type Stores, volumeKey } from '../../../storage/store/keeping/stores.js';
import type { Host } from '../../host/host.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { type Capture, CheckpointState } from '../../host/wal/checkpoint-state.js';
import type { WriteAheadLog } from '../../host/wal/write-ahead-log.js';
import { hasTablets } from './capturing.js';
import { flushCapture } from './flushing.js';
import { trySnapshot } from './snapshots.js';
import { volumesOf } from './volume-users.js';

/** The fractions of `limits.cacheBytesMax` at which dirty rows are flushed, and at which writers are throttled. */
const dirtyShare = { flush: 3 / 8, slow: 5 / 8 };
/** A group with fewer bytes of rows needs no store, and a smaller log is quick to replay. */
const smallBytes = 512 * 1024;
/** A larger log is replaced after this time without messages, in milliseconds. */
const quietMillis = 1000;
/** Any log with messages is replaced after this time. Without the storage engine, each snapshot holds all rows. */
const ageMillis = { usual: 30_000, withoutEngine: 600_000 };
/**
 * While others need a volume unchanged, its flush retries at this interval. After `most`, or from `slowed` on if
 * writers are throttled, the flush clones the volume instead.
 */
const sharedMillis = { retry: 250, slowed: 3000, most: 60_000 };
const cloneBytesPerMilli = 100_000;
/** During that wait a throttled actor still runs once in about so many milliseconds: the others may depend on it. */
const trickleMillis = { slowed: 10, full: 200 };

/** A member that serves a stored state. */
interface Keeper {
  readonly member: LocalMember;
  readonly wal: WriteAheadLog;
  readonly stores: Stores;
  readonly checkpoints: CheckpointState;
}

function keeperOf(member: LocalMember): Keeper | undefined {
  const { disk, incarnation } = member.host;
  const wal = disk?.wals.get(member.group);
  if (!disk || !wal?.current || wal.isOver || wal.incarnation !== incarnation) return undefined;
  if (!isSettled(member) || !hasTablets(member)) return undefined;
  // waits for the conversion, so that the first count of dirty bytes includes all rows that the state came with
  if (!wal.checkpoints && isConverting(member.replica.state)) return undefined;
  return { member, wal, stores: disk.stores, checkpoints: (wal.checkpoints ??= new CheckpointState()) };
}

function keepersOf({ members }: Host): Keeper[] {
  return [...members.values()].flatMap((member) => keeperOf(member) ?? []);
}

function dirtyBytesOf({ member: { host, replica } }: Keeper): number {
  return totalOf(host.shards.tablets, servedTablets(replica.state), 'dirtyBytes');
}

/** Compares the node's dirty bytes with its budget. Above the budget, each group with at least its share flushes. */
export function weighChanges(host: Host): void {
  const weighed = keepersOf(host).map((keeper) => ({ ...keeper, bytes: dirtyBytesOf(keeper) }));
  const total = weighed.reduce((sum, { bytes }) => sum + bytes, 0);
  for (const { checkpoints, bytes } of weighed)
    checkpoints.inheritedBytes = Math.min(checkpoints.inheritedBytes, bytes);
  const written = weighed.reduce((rest, { checkpoints }) => rest - checkpoints.inheritedBytes, total);
  const budget = dirtyShare.flush * host.shards.tablets.bytesMax;
  for (const { member, stores, checkpoints, bytes } of weighed) {
    const isHeavy = !stores.lacksEngine && total >= budget && bytes >= budget / weighed.length;
    checkpoints.isSlowed = isHeavy && written >= dirtyShare.slow * host.shards.tablets.bytesMax;
    checkpoints.isFull = written >= host.shards.tablets.bytesMax;
    if (!isHeavy || checkpoints.capture) continue;
    checkpoints.wantsSnapshot = true;
    checkpoints.wantsFlush = true;
    reviewCheckpoints(member);
  }
}

/** Backpressure: true if the actor has to pause for a moment, because flushes have fallen behind. */
export function awaitsFlush({ host, group }: LocalMember): boolean {
  const wal = host.disk?.wals.get(group);
  if (!wal?.checkpoints?.isSlowed || wal.isOver) return false;
  const { isEncoding, isFlushing, isCloning, isFull, sharedSince } = wal.checkpoints;
  if (isCloning && isFull) return true;
  if (isCloning || sharedSince < Infinity) return host.runtime.random(trickleMillis[isFull ? 'full' : 'slowed']) > 0;
  return isEncoding || isFlushing || wal.isPublishing;
}

/** Takes the next step that is due. Call it after each batch, and when a log is published. */
export function reviewCheckpoints(member: LocalMember): void {
  const keeper = keeperOf(member);
  if (!keeper) return;
  const { wal, checkpoints } = keeper;
  if (checkpoints.reviewed !== wal.current) noteNewLog(keeper);
  const { capture, isFlushing, wantsSnapshot, timers } = checkpoints;
  if (isFlushing || wal.draft) return;
  if (!capture) checkpoints.sharedSince = Infinity;
  // the capture's snapshot has failed, or was replaced during a flush
  if (capture && capture.log !== wal.current) checkpoints.capture = undefined;
  else if (capture && wal.durable >= capture.position && !timers.shared) return beginFlush(keeper, capture);
  if (wantsSnapshot && trySnapshot(member, wal)) return schedule(member);
  watchLog(keeper);
}

function noteNewLog({ member, wal, stores, checkpoints }: Keeper): void {
  const isFirst = checkpoints.reviewed === undefined;
  checkpoints.reviewed = wal.current;
  stores.sweepSoon(familyOf(member.group));
  if (!isFirst) return;
  checkpoints.counted = tabletsIn(member.replica.state);
  // a transferred or recovered state may have any amount of unflushed changes
  checkpoints.isLogStale = servedTablets(member.replica.state).some(({ changes }) => changes.size > 0);
  void Promise.resolve().then(() => weighChanges(member.host));
}

/** Sets the timers for the next snapshot, which removes messages and flushed changes from the log. */
function watchLog(keeper: Keeper): void {
  const { wal, stores, checkpoints } = keeper;
  const { timers } = checkpoints;
  const { cursor } = must(wal.current, 'the log of a keeper');
  if (cursor.messages === 0 && !checkpoints.isLogStale) return;
  if (!timers.age)
    setTimer(keeper, 'age', ageMillis[stores.lacksEngine ? 'withoutEngine' : 'usual'], () => tidy(keeper));
  const { position, messageBytes, snapshotBytes } = cursor;
  if (timers.quiet || stores.lacksEngine || messageBytes + snapshotBytes < smallBytes) return;
  setTimer(keeper, 'quiet', quietMillis, () => {
    if (wal.current?.cursor.position === position) tidy(keeper);
  });
}

function tidy(keeper: Keeper): void {
  const { member, stores, checkpoints } = keeper;
  const hasVolumes = servedTablets(member.replica.state).some(({ base }) => base);
  member.host.runtime.cancel(checkpoints.timers.age);
  checkpoints.timers.age = undefined;
  checkpoints.wantsSnapshot = true;
  checkpoints.wantsFlush ||= !stores.lacksEngine && (hasVolumes || dirtyBytesOf(keeper) >= smallBytes);
}

function setTimer(keeper: Keeper, name: keyof CheckpointState['timers'], millis: number, run: () => void): void {
  const { member, wal, checkpoints } = keeper;
  const fire = (): void => {
    checkpoints.timers[name] = undefined;
    if (keeperOf(member)?.wal !== wal) return;
    run();
    reviewCheckpoints(member);
  };
  checkpoints.timers[name] = member.host.runtime.after(millis, fire, 'background');
}

/**
 * How long a flush waits for a shared volume before cloning it. With throttled writers, about as long as a clone takes.
 */
function patienceOf({ member, checkpoints }: Keeper, { tablets }: Capture): number {
  if (!checkpoints.isSlowed) return sharedMillis.most;
  const bytes = totalOf(member.host.shards.tablets, tablets.keys(), 'bytes');
  return Math.min(Math.max(sharedMillis.slowed, bytes / cloneBytesPerMilli), sharedMillis.most);
}

function beginFlush(keeper: Keeper, capture: Capture): void {
  const { member, wal, checkpoints } = keeper;
  const { host } = member;
  const clones = host.runtime.now() - checkpoints.sharedSince >= patienceOf(keeper, capture);
  const progress = (): void => {
    checkpoints.isLogStale = !keeper.stores.lacksEngine;
    if (checkpoints.isSlowed) weighChanges(host);
  };
  checkpoints.isFlushing = true;
  // the next membership reads the log only after this
  wal.later(async () => {
    if (!wal.isOver) await flushCapture({ ...keeper, clones, progress }, capture);
    checkpoints.isFlushing = false;
    checkpoints.isCloning = false;
    if (wal.isOver) return;
    if (capture.tablets.size > 0) awaitOthers(keeper);
    else {
      checkpoints.capture = undefined;
      checkpoints.inheritedBytes = 0;
    }
    weighChanges(host);
    reviewCheckpoints(member);
  });
}

function awaitOthers(keeper: Keeper): void {
  const { host } = keeper.member;
  keeper.checkpoints.sharedSince = Math.min(keeper.checkpoints.sharedSince, host.runtime.now());
  setTimer(keeper, 'shared', sharedMillis.retry, () => weighChanges(host));
  // after a split, the parent's log refers to the volumes of the departed shards until its next snapshot
  for (const { member, wal, checkpoints } of keepersOf(host)) {
    const needed = new Set(volumesOf(member).map(volumeKey));
    if (wal.draft || wal.current?.cursor.volumes.every((name) => needed.has(volumeKey(name)))) continue;
    checkpoints.wantsSnapshot = true;
    reviewCheckpoints(member);
  }
}

/** Frees what a closed WAL has kept. */
export function endCheckpoints({ host, group }: LocalMember, wal: WriteAheadLog): void {
  const { checkpoints } = wal;
  if (!checkpoints) return;
  wal.checkpoints = undefined;
  for (const timer of Object.values(checkpoints.timers)) host.runtime.cancel(timer);
  for (const data of checkpoints.counted) host.shards.tablets.release(data);
  host.disk?.stores.sweepSoon(familyOf(group));
}
