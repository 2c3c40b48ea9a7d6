/**
 * What an operator can ask for, and the answers. The tools answer in `toolkit/operating/`, the node in `serving.ts`.
 *
 * Users' values travel encoded, so that each may be as large and as deep as a message: see `values.ts`. Times are in
 * milliseconds since 1970.
 */
import type { NodeId } from '../../../lib/ids.js';
import type { Summary } from '../../storage/store/volume.js';
import type { GroupOfShards } from '../types/domain.js';
import type { Versions } from '../types/versions.js';
import type { ShardCounts, ShardStatus } from '../host/member-parts/sharded-status.js';
import type { CensusReport } from './census.js';
import type { ImportBatch, ImportCheck, ObjectPage, PageQuery, PartOutcome, PlainRow } from './object-records.js';
import type { BrowsingActions } from './browsing.js';
import type { Troubles } from './troubles.js';

/** A user's value in the library's codec. */
export type EncodedValue = Uint8Array;

/** An entry of a map. `expiresAt` is null for never. */
export type EntryRow = readonly [key: string, value: EncodedValue, expiresAt: number | null];

/** Part of each read's answer. If `isCurrent` is false, the node is cut off, and the answer may be out of date. */
interface AdminRead {
  readonly isCurrent: boolean;
}

/** The states of a job. */
export const jobStates = ['waiting', 'delayed', 'running', 'done', 'failed'] as const;

/** The state of a job. */
export type JobStage = (typeof jobStates)[number];

/** A job. A list leaves out a value that is large, and gives only its size in bytes. */
export interface JobRow {
  readonly id: string;
  readonly state: JobStage;
  readonly attempt: number;
  readonly priority: number;
  readonly addedAt: number;
  readonly dueAt: number;
  readonly error: string | null;
  readonly stack: string | null;
  readonly data: EncodedValue | number;
  readonly result: EncodedValue | number;
  readonly cause: EncodedValue | number;
  readonly progress: EncodedValue | number;
}

/** A lock that somebody holds, or an election that has a leader. */
export interface LockRow {
  /** Such as `lock 'till'` or `leader 'clock'`. */
  readonly title: string;
  readonly holders: readonly { readonly node: string; readonly fence: number; readonly since: number }[];
  /** The names of the nodes that wait, the next one first. */
  readonly waiting: readonly string[];
  /** True if the holder has taken the lock within the last second, and may have released it since. */
  readonly isKept?: boolean;
}

/** Where a shard is, by the names of nodes. `last` are its last holders, while it has none. */
export interface ShardRow extends Readonly<Record<'holders' | 'incoming' | 'outgoing' | 'last', readonly string[]>> {
  readonly shard: number;
  readonly status: ShardStatus;
}

/** A keyed actor. A timer is due in so many milliseconds, and has its message as the shard gets it, behind the key. */
export interface ActorRow {
  readonly version: number;
  /** Null for an object that has only sends or timers. */
  readonly state: EncodedValue | null;
  readonly timers: readonly (LetterRow & { readonly name: string | null; readonly dueIn: number })[];
  /** Only for an object: its first waiting sends, and the number of its failed sends and timers. */
  readonly failed?: number;
  readonly inbox?: readonly (LetterRow & { readonly failures: number })[];
}

/** A timer or a send. One that `isPaused` waits for the end of an import. */
interface LetterRow {
  readonly message: EncodedValue;
  readonly isPaused?: boolean;
}

/** A message that `BacklogFull` has stopped. `wasAsked`: its caller has got that error, unless it had a reply before. */
export interface FailedRow {
  readonly id: string;
  readonly time: number;
  readonly why: string;
  readonly wasAsked: boolean;
  readonly message: EncodedValue;
}

/** The arguments and the answer of each action. */
export interface AdminActions extends BrowsingActions {
  /**
   * The durable groups that a node knows of, also those without members. It needs no group. `withMarks` adds the
   * entries that say which are shards.
   */
  'groups.stored': { args: { readonly withMarks: true } | null; answer: readonly string[] };

  /**
   * The steps of a backup: see backup/pinning.ts. Use `sendTo`. `backup.hold` pauses sends, and answers with the number
   * of the node's configuration. With `prepares` it only takes checkpoints, and answers as does `Preparation.advance`.
   */
  'backup.hold': { args: { id: string; prepares?: true }; answer: number };
  'backup.pin': {
    args: { id: string; least: number };
    answer: {
      stored: string[];
      marks: string[];
      /**
       * For `splitAt` see `Children` in backup/trimming.ts. `needs` is a group, split off this one, that the backup
       * must include.
       */
      logs: {
        group: string;
        salt: number;
        bytes: number;
        volumes?: Summary[];
        splitAt?: number;
        needs?: string;
      }[];
      /** The groups that it has and cannot pin. */
      unfit?: { group: string; why: string }[];
    };
  };
  'backup.release': { args: { id: string }; answer: { hasLapsed: boolean; nodes: NodeId[] } };
  /** Records of a log, or a page of its n-th volume behind a byte that is 1 for the last. `from` is a key in UTF-16. */
  'backup.read': {
    args: { id: string } & ({ offset: number } | { volume: number; from: Uint8Array });
    answer: Uint8Array;
  };
  /** Answers with the milliseconds of the hold. */
  'backup.end': { args: { id: string }; answer: number };

  /** Both answer whether the group was holding back the work from a restored backup: see holds.ts. */
  'hold.show': { args: null; answer: boolean };
  'hold.release': { args: null; answer: boolean };

  'map.describe': {
    args: null;
    answer: AdminRead & {
      readonly name: string;
      readonly entries: number;
      /** Null for a sharded map. */
      readonly bytes: number | null;
      /** The largest entry that one write takes, in bytes. */
      readonly entryBytesMax: number;
      /** The number of entries at which the map refuses more. */
      readonly entriesMax: number;
    };
  };
  /** Keys in the order of their UTF-16 units, beginning behind `after`. A page may be shorter than `limit`. */
  'map.keys': {
    args: { readonly prefix: string; readonly after: string | null; readonly limit: number };
    answer: AdminRead & { readonly keys: readonly string[]; readonly hasMore: boolean };
  };
  'map.get': {
    args: { readonly key: string };
    answer: AdminRead & {
      readonly entry: {
        readonly value: EncodedValue;
        readonly version: number;
        readonly expiresAt: number | null;
      } | null;
    };
  };
  /** A snapshot of the entries, page by page. `cursor` is null in the first request and in the last answer. */
  'map.export': {
    args: { readonly prefix: string; readonly cursor: string | null };
    answer: AdminRead & { readonly rows: readonly EntryRow[]; readonly cursor: string | null };
  };
  /** `ttl` is in milliseconds, and null for never. */
  'map.set': {
    args: { readonly key: string; readonly value: EncodedValue; readonly ttl: number | null };
    answer: null;
  };
  /** Answers false if there was no entry. */
  'map.delete': { args: { readonly key: string }; answer: boolean };
  'map.clear': { args: null; answer: null };
  /** Leaves out entries whose time is up. `refusal` says why the map has not taken the first that it has refused. */
  'map.import': {
    args: { readonly rows: readonly EntryRow[] };
    answer: { readonly written: number; readonly expired: number; readonly refusal: string | null };
  };

  'jobs.describe': {
    args: null;
    answer: AdminRead & {
      readonly name: string;
      readonly counts: Readonly<Record<JobStage, number>>;
      readonly isPaused: boolean;
    };
  };
  /** The first `limit` jobs in a state, without the first `offset` of them. A page may be shorter than that. */
  'jobs.list': {
    args: { readonly state: JobStage; readonly offset: number; readonly limit: number };
    answer: AdminRead & { readonly jobs: readonly JobRow[]; readonly hasMore: boolean };
  };
  'jobs.get': { args: { readonly id: string }; answer: AdminRead & { readonly job: JobRow | null } };
  /** Each of these three answers with the ids of the jobs for which it has had an effect. */
  'jobs.retry': { args: { readonly ids: readonly string[] }; answer: readonly string[] };
  /** Removes a running job only with `force`. */
  'jobs.remove': { args: { readonly ids: readonly string[]; readonly force: boolean }; answer: readonly string[] };
  'jobs.cancel': { args: { readonly ids: readonly string[] }; answer: readonly string[] };
  'jobs.pause': { args: null; answer: null };
  'jobs.resume': { args: null; answer: null };

  'failed.list': {
    args: { readonly offset: number };
    answer: { readonly rows: readonly FailedRow[]; readonly count: number; readonly dropped: number };
  };
  /** `busy`: nothing has changed, since the group holds back its callers. */
  'failed.retry': { args: { readonly id: string }; answer: 'done' | 'unknown' | 'busy' };
  'failed.afresh': AdminActions['failed.retry'];
  'failed.remove': AdminActions['failed.retry'];

  /** Answers with the nodes whose states are replaced. */
  'group.repair': { args: { readonly keep: string | undefined }; answer: readonly string[] };
  'versions.show': { args: null; answer: Versions };
  'versions.switch': { args: null; answer: number };

  'locks.list': { args: null; answer: AdminRead & { readonly locks: readonly LockRow[] } };
  /** Answers with the names of the nodes that held it. */
  'locks.release': { args: { readonly title: string }; answer: readonly string[] };

  /** The names of the sharded actors that a node has spawned. It needs no group. */
  'shards.names': { args: null; answer: readonly string[] };
  /** What is wrong with those actors, by name. It needs no group, and is not logged: see `troublesAt` in serving.ts. */
  'shards.troubles': { args: null; answer: ReadonlyMap<string, Troubles> };
  /** Why a node's program was refused under the group's name; null if it was not. The group need not exist: use `sendTo`. */
  'shards.refusal': { args: null; answer: string | null };
  /** `nodes` are those that may hold shards. */
  'shards.list': {
    args: null;
    answer: AdminRead & {
      /** Why shards have no holder, if a program is the cause. */
      readonly misfit?: string;
      readonly nodes: readonly string[];
      readonly replicas: number;
      readonly counts: ShardCounts;
      readonly shards: readonly ShardRow[];
      readonly groups: readonly GroupOfShards[];
    };
  };
  /** Answers when the shard works again. */
  'shards.give-up': { args: { readonly shard: number }; answer: null };
  /** Halves the group that holds the shard, and answers when both halves work. */
  'shards.split': { args: { readonly shard: number }; answer: null };

  /** This and the next go to the group that holds a shard. `shard` is by default its first. */
  'actor.keys': {
    args: { readonly after: string | null; readonly prefix?: string; readonly shard?: number };
    answer: AdminActions['map.keys']['answer'];
  };
  'actor.get': { args: { readonly key: string }; answer: AdminRead & { readonly actor: ActorRow | null } };
  /** The first rows in a range of an object's collection, each with `key`, `version` and `value`. None at its end. */
  'actor.rows': {
    args: { readonly key: string; readonly collection: string; readonly range: EncodedValue };
    answer: AdminRead & { readonly rows: readonly EncodedValue[] };
  };
  /** It goes to the group of the shard. With `mustBeCurrent`, a holder that is cut off leaves it to the others. */
  'objects.page': {
    args: PageQuery & { readonly shard: number; readonly mustBeCurrent?: boolean };
    answer: AdminRead & ObjectPage;
  };
  /** These two go to any node that has spawned the type. An import may write only the first parts, and answers for those. */
  'objects.check': { args: Pick<ImportBatch, 'parts'> & { readonly rows?: readonly PlainRow[] }; answer: ImportCheck };
  'objects.import': { args: ImportBatch; answer: readonly PartOutcome[] };
  /** These two also go to any such node. They answer at once, with what the census has found so far. */
  'objects.census': { args: 'recount' | null; answer: CensusReport };
  'objects.migrate': { args: null; answer: CensusReport };
  /** Answers whether the object was stored. */
  'actor.remove': { args: { readonly key: string }; answer: boolean };
  /** With a `timeout` it waits so many milliseconds for a reply, and answers with that. `user` becomes `ctx.user`. */
  'actor.send': {
    args: {
      readonly key: string;
      readonly message: EncodedValue;
      readonly timeout: number | null;
      readonly user?: EncodedValue;
    };
    answer: EncodedValue;
  };

  /** Deletes the group with its files, and answers with the names of the nodes whose members have ended. */
  'group.delete': { args: null; answer: readonly string[] };
  /** Answers when the node that is asked has removed its files of a deleted group. Use `sendTo`. */
  'group.confirm': { args: null; answer: null };
}

/** The name of an action. */
export type Action = keyof AdminActions;

/** The actions that change nothing. An operator may repeat them at another node. */
export const reads: ReadonlySet<string> = new Set<Action>([
  'groups.stored',
  'map.describe',
  'map.keys',
  'map.get',
  'map.export',
  'jobs.describe',
  'jobs.list',
  'jobs.get',
  'failed.list',
  'versions.show',
  'hold.show',
  'browse.type',
  'browse.index',
  'browse.keys',
  'browse.object',
  'locks.list',
  'shards.names',
  'shards.troubles',
  'shards.refusal',
  'shards.list',
  'actor.keys',
  'actor.get',
  'actor.rows',
  'objects.page',
  'objects.check',
  'objects.census',
  'group.confirm',
]);

/** A request as it travels. */
export interface AdminRequest {
  readonly group: string | null;
  readonly action: string;
  readonly args: unknown;
}

/**
 * Why a request has failed.
 *
 * - `refused`: `authorize` has said no.
 * - `missing`: no node has the group, or none offers the action.
 * - `silent`: no node has answered, and nothing has changed.
 * - `uncertain`: a node has got a change, and has not said what became of it.
 * - `failed`: the action has thrown.
 */
export const failures = ['refused', 'missing', 'silent', 'uncertain', 'failed'] as const;

/** An answer as it travels. */
export type AdminAnswer =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly code: (typeof failures)[number]; readonly why: string };

/** A request of an operator has failed. The message is for the operator. */
export class RequestFailed extends Error {
  override readonly name = 'RequestFailed';

  constructor(
    readonly code: (typeof failures)[number],
    message: string,
  ) {
    super(message);
  }
}
