/**
 * The version is a part of the replicated state, and picks the function that a member runs. It changes at one position
 * of the order, the *switch* (rules U1 to U3). rollout.ts decides when.
 */
import type { Delivery } from '../../../../lib/events.js';
import { kindOf, kindSwitch } from '../../../storage/codec/internal.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { switchIn } from '../../../storage/codec/version-marks.js';
import { GroupRefused } from '../../errors/errors.js';
import { lackOf } from '../../host/callbacks/versioning.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { isInternal } from '../../messages/payload.js';

/** A failed upgrade is tried again after so many milliseconds, since somebody may have mended the state. */
const retryMillis = 30_000;

/** The versions that a member can run, the oldest first. */
export function runnable({ versions }: LocalMember): number[] {
  return [...(versions?.behaviors.keys() ?? [0])];
}

/** Why a member cannot keep a state of this version; undefined if it can. */
export function lackAt(member: LocalMember, version: number): string | undefined {
  const own = runnable(member);
  const earlier = member.versions?.earlier;
  if (own.includes(version) || (earlier?.areHeld && version < Math.max(...own))) return undefined;
  return lackOf(version, own, earlier?.remedy);
}

/** Throws {@link GroupRefused} if the member lacks this version. */
function checkVersion(member: LocalMember, version: number): void {
  const { host, group, replica } = member;
  const lack = lackAt(member, version);
  if (lack === undefined) return;
  const error = new GroupRefused(group, lack);
  if (!replica.isRecovering && !host.shards.routes.has(group)) host.members.incidents.noteRefusal(group, error.message);
  throw error;
}

/** Makes the member run a version; by default that of a new group. Throws {@link GroupRefused}. */
export function adoptVersion(member: LocalMember, version = member.versions?.first() ?? 0): void {
  checkVersion(member, version);
  member.replica.version = version;
  member.behavior = member.versions?.behaviors.get(version) ?? member.behavior;
}

/** True for a switch. A client cannot send one. */
export function isSwitch(item: Delivery): boolean {
  return isInternal(item) && kindOf(item.payload) === kindSwitch && item.request === null;
}

/**
 * Applies a switch. Rejects with the error of `upgrade`, or with {@link GroupRefused}, and has then changed nothing.
 */
export async function applySwitch(member: LocalMember, { payload, view }: Delivery): Promise<void> {
  const { replica, versions } = member;
  const version = switchIn(payload, view.id);
  if (version <= replica.version) return;
  checkVersion(member, version);
  replica.state = await versions?.upgrade(replica.state, replica.version, version);
  adoptVersion(member, version);
}

/**
 * Schedules a dry run of `upgrade`, and returns true once one has succeeded. So an upgrade that throws stops the switch
 * before any shard or replica has taken it.
 */
export function rehearse(member: LocalMember, version: number): boolean {
  const { replica, versions, host, mailbox } = member;
  const { rehearsal } = replica;
  if (replica.version >= version || rehearsal?.version === version) return true;
  if (rehearsal?.version === 0 && host.runtime.now() < rehearsal.endedAt + retryMillis) return false;
  replica.rehearsal = { ...rehearsal, version: 0, endedAt: Infinity };
  const run = async (): Promise<void> => {
    try {
      await versions?.upgrade(replica.state, replica.version, version);
      replica.rehearsal = { version, endedAt: host.runtime.now() };
    } catch (error) {
      noteFailedUpgrade(member, error);
    }
  };
  mailbox.put({ kind: 'task', run });
  schedule(member);
  return false;
}

/** Notes that `upgrade` has thrown, and logs a new reason. */
export function noteFailedUpgrade({ replica, group, host, log }: LocalMember, error: unknown): void {
  // the round trip through UTF-8 replaces a lone surrogate, which an announcement could not encode
  const why = Buffer.from(summaryOf(error).slice(0, 300)).toString();
  const failure = `'${group}' stays at version ${replica.version}, as its upgrade threw: ${why}`;
  if (failure !== replica.rehearsal?.failure) log.error(failure);
  replica.rehearsal = { version: 0, endedAt: host.runtime.now(), failure };
}

/** The state that a reader gets. The program knows only its newest version, also before the switch. */
export function stateForReaders({ versions, replica, host, group }: LocalMember, state: unknown): unknown {
  return versions && !host.shards.routes.has(group) ? versions.upgrade(state, replica.version) : state;
}
