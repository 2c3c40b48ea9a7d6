/**
 * *Carried* states. When a partition heals and its component ends, a member keeps the component's last state as bytes
 * until the group has merged it (X9).
 */
import { carriedBytesMax } from '../../../../lib/limits.js';
import { hasState, isGone } from '../../../../lib/member-phase.js';
import { decode } from '../../../storage/codec/decoder.js';
import { encode } from '../../../storage/codec/encoder.js';
import { bodyOf, internal, kindCarried } from '../../../storage/codec/internal.js';
import { SnapshotDecoder, snapshotEncoder, stateEncoder } from '../../../storage/codec/snapshot.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { NotDecodable } from '../../errors/errors.js';
import { recordMerging } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import type { CarriedState, Merging } from '../../host/replica/merging.js';
import { nextRound, type Scheduler } from '../../host/runtime/run-loop.js';
import { noteLoss } from '../answering/flushes.js';
import { asContents, asNames, finalContents } from './ancestry.js';
import { contains } from './contents.js';
import { traceAt } from './tracing.js';

/** Keeps the state of a member whose membership has ended. Never rejects: the log says if the state cannot be kept. */
export async function carryState(member: LocalMember, merging: Merging): Promise<void> {
  const { replica } = member;
  const { viewInfo: view, position: pos } = replica;
  if (!hasState(member) || !view) return;
  const contents = finalContents(member);
  const earlier = merging.carried.filter((one) => !contains(contents, one.contents));
  const members = view.members.map(({ name }) => name);
  const id = `${replica.me?.id ?? ''} ${view.domain} ${view.id}`;
  traceAt(member, view, pos, { e: 'carry', c: id });
  try {
    const used = earlier.flatMap(({ chunks }) => chunks).reduce((sum, { length }) => sum + length, 0);
    merging.carried = [...earlier, { id, members, contents, chunks: await chunksOf(member, carriedBytesMax - used) }];
    if (isGone(member)) reportLoss(member, { id, members }, 'this member ends before that');
  } catch (error) {
    reportLoss(member, { id, members }, `it cannot be sent: ${summaryOf(error)}`);
  }
}

async function chunksOf({ behavior, replica, host }: LocalMember, room: number): Promise<Uint8Array[]> {
  const { snapshot } = behavior;
  const { state } = replica;
  const encoder = snapshot ? snapshotEncoder(snapshot(state), host.refs) : stateEncoder(state, host.refs);
  const chunks: Uint8Array[] = [];
  for (let bytes = 0; ; await nextRound(host.runtime.scheduler)) {
    const { chunk, last } = await encoder.next();
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > room) {
      encoder.cancel();
      throw new RangeError(`a merge takes at most ${carriedBytesMax} bytes; divide the state among several groups`);
    }
    if (last) return chunks;
  }
}

/** Says in the log and in the trace that this member gives up the state of a component (X9). */
export function reportLoss(
  member: LocalMember,
  { id, members }: Pick<CarriedState, 'id' | 'members'>,
  why: string,
): void {
  const { log, group, host } = member;
  if (members.includes(host.options.name)) noteLoss(member, `the state of its side is not merged: ${why}`);
  log.error(`the state that '${group}' had at the side of ${members.join(', ')} is not merged: ${why}`);
  // the error behind the colon may quote a state, and a trace holds no users' data
  recordMerging(host, { e: 'unmerged', g: group, c: id, why: why.replace(/: .*/s, '') });
}

/** Makes a fresh state from the bytes, through the user's `restore` if there is one. */
export async function stateOf(
  { behavior: { restore }, host, group }: LocalMember,
  { chunks }: CarriedState,
): Promise<unknown> {
  const decoder = new SnapshotDecoder(host.refs);
  const batches: unknown[][] = [];
  for (const chunk of chunks) {
    if (batches.length > 0) await nextRound(host.runtime.scheduler);
    batches.push(decoder.push(chunk));
  }
  decoder.finish();
  const snapshot = decoder.iterable ? valuesIn(batches, host.runtime.scheduler) : batches.flat()[0];
  if (restore) return restore(snapshot, { previous: undefined, unsent: [], uncertain: [] });
  if (decoder.iterable) throw new NotDecodable(`the state of '${group}' comes as an iterable: it needs a 'restore'`);
  return snapshot;
}

async function* valuesIn(batches: readonly unknown[][], scheduler: Scheduler): AsyncIterable<unknown> {
  for (const batch of batches) {
    yield* batch;
    await nextRound(scheduler);
  }
}

/** The payload of the multicast that brings states to the group. */
export function packCarried(carried: readonly CarriedState[]): Uint8Array {
  const fields = carried.map(({ id, members, contents, chunks }) => [id, members, contents, chunks]);
  return internal(kindCarried, encode(fields, noRefs));
}

/** The states in such a payload. Throws {@link NotDecodable}. */
export function unpackCarried(payload: Uint8Array): CarriedState[] {
  const all = decode(bodyOf(payload), noRefs);
  if (!Array.isArray(all)) throw new NotDecodable('malformed states of a side');
  return all.map((one: unknown) => {
    const [id, members, contents, chunks] = Array.isArray(one) ? (one as unknown[]) : [];
    if (typeof id !== 'string' || !Array.isArray(chunks) || !chunks.every((chunk) => chunk instanceof Uint8Array))
      throw new NotDecodable('malformed state of a side');
    return { id, members: asNames(members), contents: asContents(contents), chunks };
  });
}
