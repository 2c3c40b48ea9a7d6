/**
 * The messages of the flush. `target` is the view that the members install, `base` the view that they come from.
 */
import type { ConfigNumber, Incarnation, NodeId, Position, Rank, Seqno, ViewId, WallTime } from '../ids.js';
import { membersMax } from '../limits.js';
import { type Of, bool, list, nullable, struct, text, uint, union, type WireCodec } from './schema.js';
import {
  durableInstallForm,
  holdingsForm,
  obstacleForm,
  type DurableInstall,
  type Holdings,
} from './durable-messages.js';

const viewId = uint<ViewId>();
const seqnos = list(uint<Seqno>(), membersMax);
const rank = uint<Rank>(membersMax);

/** How a view was installed, or has to be; the same at every member. */
const installFields = {
  target: viewId,
  /** The view that the members come from. 0: nobody had installed a view, and rank 0 bootstraps the group. */
  base: viewId,
  /** The last seqno of each sender in the base view. */
  cut: seqnos,
  /** The total order's position when the cut is delivered. */
  position: uint<Position>(),
  /** The time that the members have agreed on by then. */
  time: uint<WallTime>(),
  /** Rank of the member whose initial state is the group's, or null. */
  bootstrapper: nullable(rank),
  /** True if there was a state that is lost with the members that had it. */
  loud: bool,
  /** Who gets the state from whom, and as of which view. Ranks are those in the target. */
  transfers: list(struct({ joiner: rank, donor: rank, view: viewId }), membersMax),
};
/** The install record of a group that is not durable. */
export const installRecord = struct(installFields);
export type InstallRecord = Of<typeof installRecord> & { readonly durable?: DurableInstall };

/** A state that a member has kept in memory from an earlier incarnation of its node: see `group/copies.ts`. */
const memoryCopy = struct({
  /** The bootstrapper of the domain in which the node had it; 0 if that history has lost against another. */
  bootstrapper: uint<Incarnation>(),
  /** The last configuration of that domain that had the node, and the position of the copy. */
  last: uint<ConfigNumber>(),
  position: uint<Position>(),
});
export type MemoryCopy = Of<typeof memoryCopy>;

/** What one member tells a target's coordinator. */
const reportFields = {
  target: viewId,
  /** The view that the member has installed, 0 for none. */
  installed: viewId,
  /** The record by which it installed that view. */
  install: nullable(installRecord),
  /** What the member has received of each sender of that view. */
  ackVector: seqnos,
  hasState: bool,
  /** The transfer of state that the member waits for. */
  waitsFor: nullable(struct({ donor: text<NodeId>(512), view: viewId })),
  /** True if the member has repeated its report often: it wants the answer by every route (W1). */
  inVain: bool,
};
const bareReport = struct(reportFields);
/** A report ends with the member's copy, if it has one. */
const report: WireCodec<Of<typeof bareReport> & { readonly copy?: MemoryCopy }> = {
  write: (w, value) => {
    bareReport.write(w, value);
    if (value.copy) memoryCopy.write(w, value.copy);
  },
  read: (r) => ({ ...bareReport.read(r), ...(r.left > 0 && { copy: memoryCopy.read(r) }) }),
};
export type FlushReport = Of<typeof report> & { readonly holdings?: Holdings | null };

/** The messages between the members of a target. */
const messages = {
  report,
  /**
   * What every member must hold before the target may be installed, and who holds each stream up to there (ranks in the
   * base).
   */
  cut: struct({ target: viewId, base: viewId, cut: seqnos, holders: list(rank, membersMax) }),
  'have-all': struct({ target: viewId, base: viewId }),
  install: struct({ record: installRecord }),
  /** An earlier target that some member has installed. The others finish it first, in the context of `target`. */
  finish: struct({ target: viewId, record: installRecord }),
};

const durableRecord = struct({ ...installFields, durable: durableInstallForm });

/** In a durable group, reports and installs say more, and the coordinator tells why the group cannot resume. */
const durableMessages = {
  ...messages,
  report: struct({ ...reportFields, install: nullable(durableRecord), holdings: nullable(holdingsForm) }),
  install: struct({ record: durableRecord }),
  finish: struct({ target: viewId, record: durableRecord }),
  waiting: struct({ target: viewId, obstacle: nullable(obstacleForm) }),
};

const plainMessage = union(messages);
/** The form of the messages in a group that is not durable. */
export const flushMessage: WireCodec<FlushMessage> = plainMessage;
const durableFlushMessage = union(durableMessages);
/** See {@link flushMessage}. */
export type FlushMessage = Of<typeof plainMessage> | Extract<Of<typeof durableFlushMessage>, { kind: 'waiting' }>;

/** The form of a group's flush messages. */
export function flushFormOf(isDurable: boolean): WireCodec<FlushMessage> {
  return isDurable ? durableFlushMessage : flushMessage;
}
