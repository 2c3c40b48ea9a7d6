/** Where a call comes from, and the ids that follow from that. Stored memos and journals hold these fields and ids. */
import { hash } from 'node:crypto';
import type { Packed } from '../../common/packing.js';
import type { Serial } from './serial.js';
import type { User } from './types.js';

/** A journal or a letter that may repeat an inner call, and the ref of its object. */
export interface Dependent {
  readonly ref: unknown;
  readonly id: string | number;
}

/** One use of an idempotency key, in milliseconds since 1970. A use that begins after its end is another call. */
export interface KeyUse {
  readonly from: number;
  readonly until: number;
}

/** What each call, send and timer has. The calls that its method makes inherit this. */
interface Identity {
  /** See `ObjectContext.id`. */
  readonly id: string;
  /** For so many milliseconds it may be repeated. */
  readonly keep: number;
  /** True if no earlier run can have had this id. */
  readonly isFirst?: boolean | undefined;
  /** Stands for its arguments. */
  readonly digest?: string | undefined;
  /** Rises with each retry of the outermost call or letter. */
  readonly attempt?: number | undefined;
  /** The context of its caller's span. */
  readonly trace?: Uint8Array | undefined;
  readonly user?: User | undefined;
  /** True for `removeObject`, which runs no method. */
  readonly isRemoval?: boolean | undefined;
}

/** Of a call that stems from a send or timer. */
interface FromLetter {
  readonly root?: readonly [ref: unknown, letter: number] | undefined;
  readonly isTimer?: boolean;
}

/** Of a call that stems from one with an idempotency key. */
interface FromKey {
  /** The id of that call's user. */
  readonly owner?: string;
  /** See `Caller`. */
  readonly isRepetition?: boolean | undefined;
  readonly onlyRecalls?: boolean;
  readonly serial?: Serial;
  /** True if the serial is not the key. The receipt then stays for its whole time. */
  readonly isKeyChosen?: boolean;
  readonly keyUse?: KeyUse | undefined;
}

/** Of a call that a method makes. */
interface FromMethod {
  /** The objects that wait for it. */
  readonly chain?: readonly (readonly [address: string, title: string])[];
  /** Only with a journal. It rises whenever the caller wants the call to run anew. */
  readonly ticket?: number | undefined;
  /**
   * A `probe` may read, and is dropped if it would write. A `fence` only asks for the outcome, and keeps the call from
   * running if it has none. A `stray` call is a probe without a journal: from a step, or from code that has outlived its run.
   */
  readonly mode?: 'probe' | 'fence' | 'stray' | undefined;
  readonly dependents?: readonly Dependent[] | undefined;
  /** True if a caller retries strictly. */
  readonly isStrict?: boolean | undefined;
  /** Only without a journal: the number of the last call in its series whose retry it may be. */
  readonly follows?: number | undefined;
}

/** Of a call that an operator makes. */
interface FromOperator {
  /** It runs no method: see executor/importing.ts. */
  readonly isImport?: boolean | undefined;
}

/** Where a call comes from. */
export type Origin = Identity & FromLetter & FromKey & FromMethod & FromOperator;

/** A short name for some data. */
export function digestOf(
  data: Packed,
  bytes: 12 | 15 | 18 = 18,
  encoding: 'base64' | 'base64url' = 'base64url',
): string {
  return hash('sha256', data as string | Uint8Array, encoding).slice(0, (4 * bytes) / 3);
}

/** Names an object among those of all kinds. */
export function addressOf(kind: string, key: string): string {
  return JSON.stringify([kind, key]);
}

/** The id of a *series*: the calls of one run to one method of one object. A call's id adds a dot and a number. */
export function seriesId(runId: string, address: string, method: string): string {
  return digestOf(`${runId} ${address}${method}`);
}

/** The parts of an inner call's id. */
export function partsOf(id: string): { readonly series: string; readonly number: number } {
  const dot = id.indexOf('.');
  return { series: id.slice(0, dot), number: Number(id.slice(dot + 1)) };
}

/** True if a record stems from an earlier use of the idempotency key behind this call. */
export function isOfEarlierUse(recorded: KeyUse | undefined, { keyUse }: Origin): boolean {
  return recorded !== undefined && keyUse !== undefined && keyUse.from >= recorded.until;
}
