/** What the members of a durable group tell each other about their logs. */
import type { ConfigNumber, DomainId, Incarnation, NodeId, Position, ViewId, WallTime } from '../ids.js';
import { formerMembersMax, logsShownMax, membersMax } from '../limits.js';
import { bool, list, nullable, struct, text, uint, type Of } from './schema.js';

const node = text<NodeId>(512);
const domain = text<DomainId>(512);
const incarnation = uint<Incarnation>();
const incarnations = list(incarnation, logsShownMax);

/** A member: a node, and the configuration change by which it joined. */
export const memberForm = struct({ node, joined: uint<ConfigNumber>() });
const members = list(memberForm, membersMax);

/** Names the history of a group, from its initial state on. */
export const historyForm = struct({
  /** The lineage of the domain, and the view, in which the group began with its initial state. */
  domain,
  view: uint<ViewId>(),
  /** Rises by one each time the group resumes. A force or a restore raises it to the wall clock, in milliseconds. */
  generation: uint(),
  /** The last generation that an operator has forced; 0 if there is none. */
  forced: uint(),
  /** The position from which this generation went on. */
  resumedAt: uint<Position>(),
});
export type HistoryId = Of<typeof historyForm>;

/** A point in a log. Two logs with the same point hold the same state there. */
const point = struct({
  domain,
  view: uint<ViewId>(),
  position: uint<Position>(),
  /** A digest of the order within the view. A member that dies may have delivered in another order than the rest. */
  order: uint(),
});
export type LogPoint = Of<typeof point>;

/** A log that holds a whole state. */
const copy = struct({
  /** The incarnation that has given the file its name. */
  incarnation,
  /** The member that wrote the log last. `joined` is 0 in a restored log, which is only a part of that member's. */
  owner: memberForm,
  history: historyForm,
  end: point,
  time: uint<WallTime>(),
  /** The members of the log's last view. */
  members,
  /** True if the log's holder has meanwhile offered it to another lineage of the domain. */
  hasTravelled: bool,
});
export type StateCopy = Of<typeof copy>;

/** What a member without the state has on disk. */
export const holdingsForm = struct({
  /** The incarnations whose logs it can read, and those whose logs are damaged. */
  incarnations,
  damaged: incarnations,
  best: nullable(copy),
  /** True if the member's ledger does not go back to the group's beginning. */
  hasPast: bool,
  /** See `GroupRecord` in `membership/restart/ledger.ts`. */
  forcedAt: uint<ConfigNumber>(),
});
export type Holdings = Of<typeof holdingsForm>;

/** The fields that an install has only in a durable group. */
export const durableInstallForm = struct({
  history: historyForm,
  /** The bootstrapper's log from which the group resumes with this view, if it does. */
  resumed: nullable(copy),
  /** The joiners that have an older state on disk, and where their logs end. */
  older: list(struct({ node, incarnation, end: point }), membersMax),
});
export type DurableInstall = Of<typeof durableInstallForm>;

/** Why a group cannot resume yet. */
export const obstacleForm = struct({
  /** The former members whose logs may hold more than those that are here. */
  missing: list(node, membersMax + formerMembersMax),
  /** The position of the best log that is here. */
  position: nullable(uint<Position>()),
  /** The incarnations whose damaged logs nobody can replace. */
  lost: incarnations,
});
export type Obstacle = Of<typeof obstacleForm>;
