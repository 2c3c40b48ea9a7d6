/** A journal as the replicas keep it. Logs and snapshots hold these forms. */
import { type Packed, sizeOf } from '../../../storage/codec/packed.js';
import { type Answer, dataIn } from '../../model/answer.js';

/**
 * What a call has left behind.
 *
 * - `none`: nothing. It has only read, has thrown, or has not run.
 * - `done`: it has returned with effects, and never runs again.
 * - `partial`: it has thrown after effects of its own inner calls. A retry continues its journal.
 * - `undone`: it has thrown and has no effects left, but its journal must stay so that a retry gets new ids.
 * - `held`: it was a probe, and would have written.
 * - `misnamed`: a run without this journal has used its id for another call.
 */
export type Verdict = 'none' | 'done' | 'partial' | 'undone' | 'held' | 'misnamed';

/** What the action of a step has had to do with the state. */
export interface Footprint {
  /** A digest of the state with which its run began, and the revision of the object's rows. */
  readonly state: string;
  /** A digest of each part of the state that it has read: see run/footprint.ts. */
  readonly inputs: ReadonlyMap<string | null, string>;
  /** That revision, if it has read a row. */
  readonly revision?: string;
}

/** An object, by the name of its type. That is undefined if another system has spawned it. */
export interface CallTarget {
  readonly kind: string | undefined;
  readonly key: string;
}

/** What an entry stands for. */
export interface Subject {
  readonly type: 'call' | 'read' | 'step';
  /** For people. */
  readonly title: string;
  /** The object and the method; for a step, '' and its name. */
  readonly address: string;
  readonly method: string;
  /** Stands for the arguments. */
  readonly digest: string;
  readonly place?: CallTarget;
}

/** One inner call, read or step. Its times count the events of its journal. */
export interface Entry extends Subject {
  /** Its subject, and its number among equal ones. */
  readonly name: string;
  /** The `ctx.id` of a call, or the id of a step. */
  readonly id: string;
  /** See `InnerOrigin.ticket`. */
  ticket: number;
  /** Its `since`, for as long as it has this ticket. */
  passing?: { readonly since: number; readonly ticket: number };
  /** The last attempt whose method has asked for it. */
  attempt: number;
  /** `open` from the commit that lets it write until its outcome is known. */
  verdict: Verdict | 'open';
  madeAt: number;
  answer?: Answer | undefined;
  /** Undefined until the method has the answer. */
  answeredAt?: number | undefined;
  /** True if the answer is not the target's, as a timeout is. */
  isLocal?: boolean;
  /** True if its target would fail in the same way again. */
  isFinal?: boolean | undefined;
  footprint?: Footprint;
}

/** Who waits for the end of a run. */
export type Source =
  | { readonly kind: 'session' | 'key'; readonly client: string; readonly number: number }
  | { readonly kind: 'method' }
  | { readonly kind: 'letter'; readonly box: 'inboxes' | 'timers'; readonly slot: string | number };

/** All that another coordinator needs to run a method again. */
export interface JournalHead {
  readonly call: Packed;
  /** An `Origin`, packed. */
  readonly origin: Packed;
  readonly source: Source;
  /** The state with which the run began, if the object is not stored. */
  readonly initial?: Packed | undefined;
  /** Rises with each retry after a throw. */
  readonly attempt: number;
  /** Goes into the ids of new entries. It rises whenever entries with effects are dropped. */
  readonly generation: number;
  /** The takeovers since the last failure. */
  readonly resumptions: number;
  /** See replica/copies.ts. */
  readonly copyMark?: string;
}

/** How the last run has failed. */
export interface Failure {
  readonly answer: Answer;
  /** After a conflict the next run still has to `resume` the same attempt. */
  readonly next: 'resume' | 'retry' | 'afresh';
}

/** The journal of one call, send or timer. It is *open* unless it has a failure. */
export interface JournalRow {
  readonly key: string;
  readonly head: JournalHead;
  readonly failure?: Failure | undefined;
  /** The tick at which it ends. Without one it ends with its letter or its memo. */
  readonly until?: number | undefined;
  /** The letter that stands for it, since its caller has gone. */
  readonly orphan?: number | undefined;
  /** See replica/rows/back-references.ts. */
  readonly lead?: string | undefined;
  /** True if the removal of its object has taken entries that a retry would need. */
  readonly isErased?: boolean;
  /** True if its object was removed after its call had begun. */
  readonly hasOutlived?: boolean;
  /** Of a mark: the number of entries that were written since the journal was withheld. */
  readonly laterEntries?: number | undefined;
}

/** A journal with its entries. */
export interface JournalRecord extends JournalRow {
  readonly entries: Map<string, Entry>;
}

/** An inner call that was still under way when its method ended. Each coordinator sends it until it has an outcome. */
export interface Straggler {
  readonly id: string;
  readonly ticket: number;
  readonly journal: string;
  readonly place: CallTarget;
  readonly call: Packed;
  readonly origin: Packed;
  /** See replica/copies.ts. */
  readonly copyMark?: string;
}

/** The parts of a commit that concern journals. `id` is the `ctx.id` of the method, or that of the straggler. */
export type JournalEffect =
  | {
      readonly kind: 'journal-open';
      readonly id: string;
      readonly head: JournalHead;
      readonly dropped: readonly string[];
    }
  | { readonly kind: 'journal-entry'; readonly id: string; readonly entry: Entry }
  | {
      readonly kind: 'journal-fail';
      readonly id: string;
      readonly failure: Failure;
      readonly ticks?: number;
      readonly lead?: string;
    }
  | { readonly kind: 'journal-orphan'; readonly id: string; readonly why: string; readonly lead?: string }
  | { readonly kind: 'journal-close'; readonly id: string }
  | { readonly kind: 'straggler'; readonly id: string; readonly straggler: Straggler }
  | { readonly kind: 'straggler-end'; readonly id: string; readonly ticket: number };

/** True if an entry has had an effect, or may have. */
export function isEffective({ verdict }: Pick<Entry, 'verdict'>): boolean {
  return verdict === 'done' || verdict === 'partial' || verdict === 'open';
}

/** The time at which the last of these entries was made, for each object. */
export function lastMadeAt(entries: readonly Entry[]): Map<string, number> {
  const times = new Map<string, number>();
  for (const { address, madeAt } of entries) times.set(address, Math.max(madeAt, times.get(address) ?? 0));
  return times;
}

/** The effects that the method cannot have undone: it has neither had their answers, nor called their objects afterwards. */
export function unseenAmong(entries: readonly Entry[], attempt: number): Entry[] {
  const isSeen = (entry: Entry): boolean => entry.attempt === attempt && entry.answeredAt !== undefined;
  const lastSeenAt = lastMadeAt(entries.filter((entry) => entry.type === 'call' && isSeen(entry) && !entry.isLocal));
  const isFollowed = ({ address, madeAt }: Entry): boolean => madeAt < (lastSeenAt.get(address) ?? 0);
  // an error says nothing of what has taken effect behind it
  const isKnown = (entry: Entry): boolean => isSeen(entry) && entry.verdict === 'done' && !entry.isLocal;
  return entries.filter((entry) => isEffective(entry) && !isKnown(entry) && !isFollowed(entry));
}

/** What an entry counts towards `journalBytesMax`. */
export function bytesOf({ address, answer }: Entry): number {
  return 500 + 2 * address.length + (answer ? sizeOf(dataIn(answer)) : 0);
}
