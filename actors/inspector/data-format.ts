/** What the page asks its server about maps, queues and locks, and the answers. Values travel as JSON text. */
import type { JobRow, AdminActions } from '../operating/requests.js';

/** A user's value, in the JSON of `operating/json.ts`. */
export interface ShownValue {
  readonly json: string;
  /** True if `json` is only the beginning. */
  readonly isCut: boolean;
  /** The size of the whole value in a message. */
  readonly bytes: number;
}

/** An entry of a map. */
export interface ShownEntry {
  readonly value: ShownValue;
  readonly version: number;
  /** The time that is left, in milliseconds; null for an entry without an end. The browser's clock may differ. */
  readonly ttl: number | null;
}

/** The fields of a job that hold a user's value. */
export type JobValue = 'data' | 'progress' | 'result' | 'cause';

/** A job in a list. `error` is only the beginning of the reason. */
export type ListedJob = Pick<JobRow, 'id' | 'attempt' | 'error'>;

/** A job with the values that it has. */
export type ShownJob = Omit<JobRow, JobValue> & Partial<Readonly<Record<JobValue, ShownValue>>>;

/** Actions whose arguments and answers are plain JSON already. */
type Passed =
  | 'map.describe'
  | 'map.keys'
  | 'map.delete'
  | 'jobs.describe'
  | 'jobs.retry'
  | 'jobs.remove'
  | 'jobs.cancel'
  | 'jobs.pause'
  | 'jobs.resume'
  | 'locks.list'
  | 'locks.release';

/** The arguments and the answer of each action. With `isWhole` no value is cut. */
export interface PageRequests extends Pick<AdminActions, Passed> {
  /** The groups of all maps, queues and locks. `whyReadOnly` is null if the server makes changes. */
  tools: { args: null; answer: { readonly groups: readonly string[]; readonly whyReadOnly: string | null } };
  'map.get': {
    args: { readonly key: string; readonly isWhole?: boolean };
    answer: { readonly isCurrent: boolean; readonly entry: ShownEntry | null };
  };
  'map.set': { args: { readonly key: string; readonly json: string; readonly ttl: number | null }; answer: null };
  'jobs.list': {
    args: AdminActions['jobs.list']['args'];
    answer: { readonly isCurrent: boolean; readonly jobs: readonly ListedJob[]; readonly hasMore: boolean };
  };
  'jobs.get': {
    args: { readonly id: string; readonly isWhole?: boolean };
    answer: { readonly isCurrent: boolean; readonly job: ShownJob | null };
  };
}

/** The name of an action. */
export type PageAction = keyof PageRequests;

/** The body of a request. */
export interface PageRequest {
  /** The id of the node that the page looks from; null means the first. */
  readonly node: string | null;
  readonly group: string | null;
  readonly action: string;
  readonly args: unknown;
}
