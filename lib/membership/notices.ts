/**
 * Notices of exclusion (D24): on one machine, nobody goes on without a stalled process before that process can find out.
 *
 * A stalled process may wake when all others have died. No packet need tell it what they did, since its socket may have
 * been full. Its copies in memory may then lack confirmed writes. So before a proposer excludes a node that may live, it
 * leaves a *notice* in that node's *letterbox*, which the kernel keeps for as long as the process lives. The notice names
 * the groups that go on. No group resumes from that node's copy of one of them (`node/former.ts`).
 *
 * A process that finds no notice knows that nothing was confirmed without it: a write needs every member of its group,
 * and only an exclusion takes a stalled member out. A ballot that carries on an earlier value needs no new notice, since
 * the value's first proposer has left one.
 */
import type { ConfigNumber, GroupId, Incarnation, Millis, NodeId } from '../ids.js';
import { groupsMax } from '../limits.js';
import { Malformed, Reader } from '../wire/bytes.js';
import { bool, encode, list, struct, uint, type WireCodec } from '../wire/schema.js';
import {
  membershipIn,
  nodeOf,
  type Config,
  type ConfigChange,
  type GroupState,
  type NodeInfo,
} from './configuration.js';
import { isMember, log, wake, type Control } from './control.js';
import { goesOnWithout } from './last-copy.js';
import type { Notice, Posting } from './parts.js';
import { endLineage } from './restart/ending.js';
import { isSurelyGone } from './suspicion.js';

/** The binary form of a notice. */
export const noticeForm: WireCodec<Notice> = struct({
  incarnation: uint<Incarnation>(),
  number: uint<ConfigNumber>(),
  groups: list(uint<GroupId>(), groupsMax),
  isFinal: bool,
});

/** True if this node must not propose a change yet, because a node that it excludes has no notice. Posts the notices. */
export function awaitsNotices(m: Control, config: Config, { changes }: ConfigChange, now: Millis): boolean {
  const excluded = changes.flatMap((change) => (change.kind === 'exclude' ? (nodeOf(config, change.node) ?? []) : []));
  const going = new Set(excluded.map(({ id }) => id));
  const postings = excluded
    .filter((node) => needsNotice(m, node))
    .map((node) => {
      const notice = noticeFor(config, node, (group) => goesOnWithout(m, group, node.id, going));
      return post(m, node, notice, now);
    });
  return postings.some(({ isPosted }) => !isPosted);
}

/** An operator gives these nodes up, with all their groups (D12). The order waits for no letterbox. */
export function postFinalNotices(m: Control, config: Config, nodes: readonly NodeInfo[]): void {
  for (const node of nodes.filter((one) => needsNotice(m, one))) {
    // the node may know later configurations than this one does
    const notice = { ...noticeFor(config, node, () => true), number: Number.MAX_SAFE_INTEGER, isFinal: true };
    m.outputs.push({
      kind: 'post',
      to: node.id,
      letterbox: node.letterbox,
      serial: 0,
      letter: encode(noticeForm, notice),
    });
  }
}

/** Only the nodes of a domain with verified deaths have letterboxes. A component's groups merge, and so lose nothing. */
function needsNotice(m: Control, { id, letterbox }: NodeInfo): boolean {
  return letterbox !== '' && m.options.lineage === undefined && !isSurelyGone(m, id);
}

function noticeFor(config: Config, { id, incarnation }: NodeInfo, goesOn: (group: GroupState) => boolean): Notice {
  const groups = [...config.groups.values()].filter((group) => membershipIn(group, id) !== undefined && goesOn(group));
  return { incarnation, number: config.number, groups: groups.map((group) => group.id), isFinal: false };
}

/** Posts a notice, unless the letterbox has the same already or it is on its way. */
function post(m: Control, { id, letterbox }: NodeInfo, notice: Notice, now: Millis): Posting {
  const { postings } = m.notices;
  for (const [to, other] of postings) if (other.notice.number !== notice.number) postings.delete(to);
  let posting = postings.get(id);
  if (posting?.notice.groups.join() !== notice.groups.join()) {
    m.notices.serial += 1;
    posting = { notice, serial: m.notices.serial, dueAt: now, isPosted: false, isTold: false };
    postings.set(id, posting);
  }
  if (posting.isPosted) return posting;
  if (now >= posting.dueAt) {
    posting.dueAt = Infinity;
    m.outputs.push({ kind: 'post', to: id, letterbox, serial: posting.serial, letter: encode(noticeForm, notice) });
  }
  wake(m, posting.dueAt);
  return posting;
}

/** Takes in whether a letterbox has a notice. `fault` says why not. */
export function notePosted(m: Control, to: NodeId, serial: number, fault: string | undefined, now: Millis): void {
  const posting = m.notices.postings.get(to);
  if (posting?.serial !== serial) return;
  posting.isPosted = fault === undefined;
  posting.dueAt = now + m.options.heartbeat;
  wake(m, now);
  if (fault === undefined || posting.isTold) return;
  posting.isTold = true;
  const line = 'a stalled process cannot be told that the others go on without it, so they wait: resume it, or end it';
  log(m, 'warn', line, { peer: to, why: fault });
}

/** The notice in a letter; null if the bytes are none, as when their writer died halfway. */
export function readNotice(bytes: Uint8Array): Notice | null {
  try {
    const reader = new Reader(bytes);
    const notice = noticeForm.read(reader);
    reader.mustEnd();
    return notice;
  } catch (error) {
    if (error instanceof Malformed) return null;
    throw error;
  }
}

/** Keeps a notice for this incarnation, together with earlier ones that still hold. */
export function keepNotice(m: Control, notice: Notice): void {
  const earlier = m.config && noticeIn(m, m.config);
  const groups = new Set([...(earlier?.groups ?? []), ...notice.groups]);
  m.notices.found = { ...notice, number: Math.max(notice.number, earlier?.number ?? 0), groups: [...groups] };
  // this node may still be a quorum of its lineage, as the older of two is
  if (notice.isFinal && isMember(m))
    endLineage(m, m.config, 'an operator has forced the domain on while this process stood still', false);
}

/** The notice that this incarnation has found. It is void once the node is in a later configuration. */
export function noticeIn({ notices: { found } }: Control, config: Config): Notice | null {
  return found !== null && found.number >= config.number ? found : null;
}
