/**
 * State transfer: a new member gets the group's state exactly as of a view.
 *
 * The install of a view names a donor for every member that lacks the state. The donor's actor takes its snapshot when
 * it reaches that view in its mailbox, after everything delivered before. So the state is that of the cut. The joiner
 * holds back what is delivered from then on until the last chunk is in.
 *
 * The core holds a part of the state as well: the table of served requests. The donor sends that ahead of the actor's
 * part. So plain members, whose actors have no state to send, take part as well.
 *
 * If the donor goes, the install of the view that removes it names another donor, which takes its snapshot at that
 * view. The joiner then forgets what it held back for earlier views.
 */
import { linkHasRoom, linkIsIdle, sendState } from '../p2p/sending.js';
import type { LinkMessage } from '../links/messages.js';
import { type Node, trace } from '../state/node.js';
import type { TransferToken } from '../events.js';
import type { NodeId, Rank } from '../ids.js';
import { must } from '../assert.js';
import { earlyBytesMax, earlyOverheadBytes, stateChunksMax, stateChunksTold } from '../limits.js';
import { type Digest, createDigest, spellDigest, update } from '../wire/digest.js';
import type { InstallRecord, FlushReport } from '../wire/flush-messages.js';
import { addDepartures, packDepartures, unpackDepartures } from './departures.js';
import { pass, updateStatus } from './output.js';
import { forgetGone, forgetServed, servedMessages, servedNumbers, takeServed } from '../requests/sessions.js';
import { DonorTransfer, type Group, type HeldItem } from '../state/group.js';
import type { AgreedView } from '../state/view.js';
import { bootstrapItem } from '../durable/bootstrap.js';
import { isPartitionable } from '../membership/group-modes.js';
import { isVolatile } from '../membership/roster.js';

const present = { kind: 'present' } as const;

/**
 * At the coordinator: decides who gives the state to whom. A transfer goes on if its donor does. New donors are spread
 * by rank.
 */
export function assignTransfers(
  group: Group,
  target: AgreedView,
  reports: ReadonlyMap<NodeId, FlushReport>,
): Pick<InstallRecord, 'bootstrapper' | 'transfers'> {
  const ranks = target.members.map((_, rank) => rank);
  const has = (rank: Rank): boolean => reports.get(must(target.members[rank], 'member').node)?.hasState ?? false;
  const donors = ranks.filter(has);
  const bootstrapper = donors.length === 0 ? 0 : null;
  if (bootstrapper !== null) donors.push(bootstrapper);
  const transfers = ranks
    .filter((rank) => rank !== bootstrapper && !has(rank))
    .map((joiner) => {
      const waitsFor = reports.get(must(target.members[joiner], 'member').node)?.waitsFor;
      const donor = waitsFor && waitsFor.view > group.splitOffAt ? target.ranks.get(waitsFor.donor) : undefined;
      if (waitsFor && donor !== undefined && donors.includes(donor) && bootstrapper === null) {
        return { joiner, donor, view: waitsFor.view };
      }
      return { joiner, donor: must(donors[joiner % donors.length], 'donor'), view: target.id };
    });
  return { bootstrapper, transfers };
}

/**
 * At an install: follows what the install record says of this member's state. Returns the snapshots that this member's
 * actor must take at the view.
 *
 * A transfer may have been completed after this member reported it as under way. The transfer then stays complete,
 * unless the group is bootstrapped anew.
 */
export function beginTransfers(node: Node, group: Group, target: AgreedView, record: InstallRecord): TransferToken[] {
  const tokens = record.transfers.map(({ joiner, donor, view }) => ({
    view,
    joiner: must(target.members[joiner], 'joiner').node,
    donor: must(target.members[donor], 'donor').node,
  }));
  const mine = tokens.find((token) => token.joiner === node.self);
  const isComplete = group.replica.kind === 'present' && record.bootstrapper === null;
  if (mine && !isComplete) awaitState(group, mine);
  else if (group.replica.kind !== 'present') {
    group.replica = present;
    forgetServed(group);
    if (record.bootstrapper === target.ranks.get(node.self))
      pass(node, group, bootstrapItem(node, group, target, record));
  }
  for (const { token } of [...group.giving.values()]) {
    if (tokens.some(({ joiner, view }) => joiner === token.joiner && view === token.view)) continue;
    group.giving.delete(token.joiner);
    pass(node, group, { kind: 'snapshot-end', token });
  }
  const isOpen = ({ joiner, view }: TransferToken): boolean =>
    target.ranks.has(joiner) && !tokens.some((token) => token.joiner === joiner && token.view !== view);
  if (group.restoring.length > 0) group.restoring = group.restoring.filter(isOpen);
  const given = tokens.filter((token) => token.donor === node.self && token.view === target.id);
  for (const token of given) group.giving.set(token.joiner, new DonorTransfer(token, servedNumbers(group)));
  return given;
}

/** Waits for a state. If the donor or the view has changed, the member forgets all that it has held back. */
function awaitState(group: Group, token: TransferToken): void {
  const { replica } = group;
  if (replica.kind === 'transferring' && replica.token.view === token.view && replica.token.donor === token.donor)
    return;
  group.replica = { kind: 'transferring', token, held: [], heldBytes: 0, taken: 0, told: 0, digest: createDigest() };
  forgetServed(group);
}

const nothing = new Uint8Array(0);

/** At the donor: the actor has made a chunk. */
export function giveChunk(node: Node, group: Group, token: TransferToken, chunk: Uint8Array, last: boolean): void {
  const giving = group.giving.get(token.joiner);
  if (giving?.token.view !== token.view || giving.complete) return;
  // a state leaves only when this member's disk says who gets it (P9)
  if (last && group.durability && group.durability.syncedView < token.view) {
    group.durability.lastChunks.push({ token, chunk });
    return;
  }
  const first = giving.sent === 0;
  const to = { group: group.name, view: token.view };
  // not earlier: by now the actor has replied to all requests that it was delivered before
  for (const pieces of first ? servedMessages(group, giving.served) : []) {
    sendState(node, token.joiner, { kind: 'served', ...to, pieces }, nothing);
  }
  if (first && giving.left.length > 0)
    sendState(node, token.joiner, { kind: 'served', ...to, pieces: [] }, packDepartures(giving.left));
  sendState(node, token.joiner, { kind: 'state', ...to, first, last }, chunk);
  giving.sent++;
  giving.waiting = true;
  giving.complete = last;
  if (node.options.trace) {
    update(giving.digest, chunk);
    if (last) traceState(node, group, 'state-out', token, giving.digest);
  }
  node.dirty.add(group);
}

function traceState(node: Node, group: Group, e: 'state-out' | 'state-in', token: TransferToken, digest: Digest): void {
  const record = { g: group.name, v: String(token.view), h: spellDigest(digest) };
  trace(node, e === 'state-out' ? { e, for: token.joiner, ...record } : { e, from: token.donor, ...record });
}

/**
 * At the donor: asks the actor for the next chunk when the link and the joiner have room, and ends transfers that have
 * arrived.
 */
export function continueGiving(node: Node, group: Group): void {
  for (const giving of group.giving.values()) {
    if (giving.complete && linkIsIdle(node, giving.token.joiner)) {
      group.giving.delete(giving.token.joiner);
      pass(node, group, { kind: 'snapshot-end', token: giving.token });
    }
    if (giving.complete || !giving.waiting || !linkHasRoom(node, giving.token.joiner)) continue;
    if (giving.sent - giving.taken >= stateChunksMax) continue;
    giving.waiting = false;
    pass(node, group, { kind: 'snapshot-continue', token: giving.token });
  }
}

/**
 * At the joiner: its actor has taken in a chunk. The joiner tells the donor now and then, so that the donor does not
 * flood a slow actor.
 */
export function takeChunk(node: Node, group: Group, token: TransferToken): void {
  const { replica } = group;
  if (replica.kind !== 'transferring' || replica.token.view !== token.view || replica.token.donor !== token.donor)
    return;
  replica.taken++;
  if (replica.taken - replica.told < stateChunksTold) return;
  replica.told = replica.taken;
  sendState(node, token.donor, { kind: 'taken', group: group.name, view: token.view, chunks: replica.taken }, nothing);
}

/** At the donor, with the last chunk: the joiner does not count as a replica until it says so (T8). */
export function awaitRestore(group: Group, token: TransferToken): void {
  if (group.giving.get(token.joiner)?.token.view === token.view) group.restoring.push(token);
}

/** At the joiner: its actor has the state. */
export function tellRestored(node: Node, group: Group, { donor, view }: Omit<TransferToken, 'joiner'>): void {
  if (group.current?.view.ranks.has(donor))
    sendState(node, donor, { kind: 'taken', group: group.name, view, chunks: 0 }, nothing);
}

/** The joiners to which this member still owes a state that they can use. */
export function joinersOf({ giving, restoring }: Group): Set<NodeId> {
  return new Set([...giving.keys(), ...restoring.map(({ joiner }) => joiner)]);
}

/** At the donor: the joiner's actor has taken in this many chunks. */
function receiveTaken(node: Node, group: Group, from: NodeId, message: StateMessage & { kind: 'taken' }): void {
  if (message.chunks === 0) {
    group.restoring = group.restoring.filter(({ joiner, view }) => joiner !== from || view !== message.view);
    node.dirty.add(group);
  }
  const giving = group.giving.get(from);
  if (giving?.token.view !== message.view) return;
  giving.taken = Math.max(giving.taken, message.chunks);
  node.dirty.add(group);
}

type StateMessage = LinkMessage & { readonly kind: 'state' | 'served' | 'taken' };

/**
 * Takes in a piece of the state, or word of how many chunks the joiner has taken in. A piece that no installed view
 * explains yet waits for the view that does. Returns false if there is no room for it to wait.
 */
export function receiveState(
  node: Node,
  group: Group,
  from: NodeId,
  message: StateMessage,
  payload: Uint8Array,
): boolean {
  if (message.kind === 'taken') {
    receiveTaken(node, group, from, message);
    return true;
  }
  const left = message.kind === 'served' && payload.length > 0 ? unpackDepartures(payload) : undefined;
  if (message.view <= group.splitOffAt) return true;
  if (message.view > (group.current?.view.id ?? 0)) {
    if (group.earlyBytes >= earlyBytesMax) return false;
    group.early.push({ from, message, payload });
    group.earlyBytes += payload.length + earlyOverheadBytes;
    return true;
  }
  const { replica } = group;
  // an earlier donor's last chunk has come after this member's report
  if (replica.kind === 'present' && message.kind === 'state' && message.last && isVolatile(group.settings))
    tellRestored(node, group, { donor: from, view: message.view });
  if (replica.kind !== 'transferring' || replica.token.view !== message.view || replica.token.donor !== from)
    return true;
  // with the state this member would send what waits in its queue, and it may be out of the group before that is stable
  if (group.leaving === 'aborted') return true;
  // this member has reported that it lacks the state, and the group may resume from a log on the strength of that,
  // or be bootstrapped anew, which would replace a state that the member owes to a merge (X9)
  if ((group.durability || isPartitionable(group.settings)) && group.targets.some(({ ranks }) => !ranks.has(from)))
    return true;
  if (message.kind === 'served') {
    takeServed(group, message.pieces);
    if (left) addDepartures(replica.held, left);
    return true;
  }
  const { first, last } = message;
  const history = group.lastInstall?.durable?.history;
  if (first && history)
    pass(node, group, { kind: 'incoming', history, position: group.position, served: servedNumbers(group) });
  pass(node, group, { kind: 'state', token: replica.token, chunk: payload, first, last });
  if (node.options.trace) {
    update(replica.digest, payload);
    if (last) traceState(node, group, 'state-in', replica.token, replica.digest);
  }
  if (last) completeTransfer(node, group, replica.held);
  return true;
}

/** After an install: takes in again what came early, since its view may be installed by now. */
export function replayEarly(node: Node, group: Group): void {
  group.earlyBytes = 0;
  for (const { from, message, payload } of group.early.splice(0)) receiveState(node, group, from, message, payload);
}

function completeTransfer(node: Node, group: Group, held: readonly HeldItem[]): void {
  group.replica = present;
  for (const item of held) {
    if (item.kind === 'nodes') forgetGone(group, item.nodes);
    else pass(node, group, item);
  }
  if (group.wedged && group.current) trace(node, { e: 'blocked', g: group.name, v: String(group.current.view.id) });
  updateStatus(node, group);
}
