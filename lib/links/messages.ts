/** What goes over the link between two nodes: point-to-point messages, and pieces of state. */
import type { ConfigNumber, GroupId, NodeId, Rank, Seqno, ViewId } from '../ids.js';
import {
  batchCallsMax,
  batchesMax,
  groupsMax,
  membersMax,
  recentNamesMax,
  replyBytesMax,
  servedPerMessageMax,
} from '../limits.js';
import { memberForm } from '../wire/durable-messages.js';
import { type Of, blob, bool, list, nullable, oneOf, recurring, struct, text, uint, union } from '../wire/schema.js';

const viewId = uint<ViewId>();
const rank = uint<Rank>(membersMax);
const groupName = text(512);
const nodeName = recurring(text<NodeId>(512), recentNamesMax);
const configChange = uint<ConfigNumber>();

/** One client's served requests, from the lowest that it still waits for, with the donor's replies. */
const servedPiece = struct({
  client: nodeName,
  floor: uint(),
  requests: list(struct({ number: uint(), reply: nullable(blob(replyBytesMax)) }), servedPerMessageMax),
});
export type ServedPiece = Of<typeof servedPiece>;

/** The payload of a `served` message, if it has one: who has left at the state's view. */
export const departures = list(struct({ member: memberForm, cause: oneOf('left', 'failed', 'excluded') }), membersMax);

const calls = {
  /**
   * A client's request to a member. `previous`: the request that the client sent to this member before. `lowest`: the
   * lowest one that members must remember (R4).
   */
  request: struct({ group: groupName, number: uint(), previous: uint(), lowest: uint(), wantsReply: bool }),
  /** The contact's answer: it refuses the request. */
  refused: struct({ number: uint(), why: text(4096), again: bool }),
  /** The contact's answer: it has delivered the request, in a view with these members. */
  applied: struct({ number: uint(), members: list(struct({ node: nodeName, joined: configChange }), membersMax) }),
  /** A member's reply, or the reason why there is none (`silent`). */
  reply: struct({ number: uint(), silent: nullable(text(4096)) }),
};
const call = union(calls);
/** A request, or what a member says of one. */
export type CallMessage = Of<typeof call>;
/** The same message for consecutive requests, whose payloads have these lengths. */
const batch = struct({ first: call, wantsOne: bool, lengths: list(uint(), batchCallsMax) });

/** A message on the reliable link between two nodes. Its payload follows it. */
export const linkMessage = union({
  /** A chunk of a group's state as of a view. */
  state: struct({ group: groupName, view: viewId, first: bool, last: bool }),
  /** Goes ahead of the state: the requests that the state contains. */
  served: struct({ group: groupName, view: viewId, pieces: list(servedPiece, servedPerMessageMax) }),
  /** A message from one member to another. `from` and `to` are the configuration changes that let them in. */
  direct: struct({ group: groupName, from: configChange, to: configChange }),
  /** The next bytes of a message that follows. */
  piece: struct({}),
  ...calls,
  /** Bytes for the program that runs the other node. */
  remote: struct({}),
  /** From a joiner to its donor: the joiner's actor has taken in this many chunks. 0: it has restored the state. */
  taken: struct({ group: groupName, view: viewId, chunks: uint() }),
  /** From one member to another, outside all orders. */
  'out-of-band': struct({ group: groupName, view: viewId }),
  /** Nor this: the calls and answers of one turn, for all groups. */
  batches: struct({ batches: list(batch, batchesMax) }),
  /** As `remote`, but it waits for no multicast and no earlier message. */
  unordered: struct({}),
});
export type LinkMessage = Of<typeof linkMessage>;
/** The link messages that are point-to-point messages: all but state transfer and pieces. */
export type P2pMessage = Exclude<
  LinkMessage,
  { kind: 'state' | 'served' | 'taken' | 'out-of-band' | 'piece' | 'unordered' }
>;

/** A message's causal context: what its sender had sent and delivered before, as far as that is new to the receiver. */
export const linkContext = struct({
  /** The number of the sender's configuration. */
  state: configChange,
  groups: list(
    struct({
      group: uint<GroupId>(),
      view: viewId,
      /** How far the stream of each sender was sent or delivered, by rank in that view. */
      entries: list(struct({ rank, seqno: uint<Seqno>() }), membersMax),
    }),
    groupsMax,
  ),
});
export type CausalContext = Of<typeof linkContext>;
