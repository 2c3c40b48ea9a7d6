/**
 * Where a call comes from, and the ids that follow from that.
 *
 * Packets, journals and memos hold an origin without its `kind`. {@link originIn} finds that again from the other fields.
 */
import { hash } from 'node:crypto';
import type { Codec } from '../../groups/api/index.js';
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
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

/** The objects whose methods wait for a call, the outermost first. */
export type Chain = readonly (readonly [address: string, title: string])[];

/** What each origin has. */
interface Identity {
  /** See `ObjectContext.id`. */
  readonly id: string;
  /** For so many milliseconds the call may be repeated. */
  readonly keep: number;
  /** True if no earlier run can have had this id. */
  readonly isFirst?: boolean | undefined;
  /** The context of its caller's span. */
  readonly trace?: Uint8Array | undefined;
  readonly user?: User | undefined;
}

/** What an inner call inherits from the letter, or the call with an idempotency key, that has led to it. */
export interface Cause {
  /** Rises with each retry of that letter or call. */
  readonly attempt?: number | undefined;
  /** The letter, and the ref of its object. Packets fix this name; it is not the root of a transaction. */
  readonly root?: readonly [ref: unknown, letter: number] | undefined;
  /** The id of the user who has given the idempotency key. */
  readonly owner?: string;
  /** See `Caller`. */
  readonly isRepetition?: boolean | undefined;
  readonly keyUse?: KeyUse | undefined;
}

/**
 * A call that only its process repeats. A `stray` one comes from a step, or from code that has outlived its run, and may
 * only read. A `removal` and an `import` run no method.
 */
interface SessionOrigin extends Identity {
  readonly kind: 'plain' | 'stray' | 'removal' | 'import';
}

/** A call with an idempotency key, which any process may repeat. */
export interface KeyedOrigin extends Identity, Omit<Cause, 'root'> {
  readonly kind: 'keyed';
  readonly owner: string;
  /** Stands for its arguments, if its caller has given a fingerprint. */
  readonly digest: string | undefined;
  /** See `Caller`. */
  readonly onlyRecalls?: boolean;
  readonly serial?: Serial;
  /** True if the serial is not the key. The receipt then stays for its whole time. */
  readonly isKeyChosen?: boolean;
}

/** A send or a timer. */
interface LetterOrigin extends Identity, Required<Pick<Cause, 'root' | 'attempt'>> {
  readonly kind: 'letter';
  readonly isTimer: boolean;
}

/** A call that an ordinary method makes. */
export interface InnerOrigin extends Identity, Cause {
  readonly kind: 'inner';
  readonly chain: Chain;
  /** Stands for its arguments. */
  readonly digest: string;
  /** Rises whenever the caller's journal wants the call to run anew. The journal adds it before the call leaves. */
  readonly ticket?: number | undefined;
  /** An earlier ticket, whose outcome still counts. A fence with that ticket may be under way, and must not bar this call. */
  readonly since?: number | undefined;
  /**
   * A `probe` may read, and is dropped if it would write. A `fence` only asks for the outcome, and keeps the call from
   * running if it has none.
   */
  readonly mode?: 'probe' | 'fence' | undefined;
  readonly dependents?: readonly Dependent[] | undefined;
}

/** A call within a transaction. It has the `mode` of the run that makes it. */
export interface VisitOrigin extends Identity {
  readonly kind: 'visit';
  readonly chain: Chain;
  readonly mode: Mode | undefined;
  /** Set if it runs no method, and only judges the values of an object: see `LockedObject.contest`. */
  readonly contest?: string;
}

/** Where a call comes from. */
export type Origin = SessionOrigin | KeyedOrigin | LetterOrigin | InnerOrigin | VisitOrigin;

/** Why a call may only read. */
export type Mode = 'probe' | 'fence' | 'stray';

/** An origin as packets and journals hold it. That of a session's call travels without its identity. */
export interface OriginFields extends Partial<Identity>, Cause {
  readonly chain?: Chain;
  readonly mode?: Mode | undefined;
  readonly isRemoval?: boolean | undefined;
  readonly isImport?: boolean | undefined;
}

const noCause: Cause = {};

/** The fields by which the kinds of a session's calls travel. */
const flagsOf: Partial<Record<Origin['kind'], OriginFields>> = {
  stray: { mode: 'stray' },
  removal: { isRemoval: true },
  import: { isImport: true },
};

function kindOf({ chain, root, owner, mode, isRemoval, isImport }: OriginFields): Origin['kind'] {
  if (chain) return 'inner';
  if (root) return 'letter';
  if (owner !== undefined) return 'keyed';
  if (isRemoval) return 'removal';
  if (isImport) return 'import';
  return mode === 'stray' ? 'stray' : 'plain';
}

/** Gives these fields their kind, in place. Those of a visit come in a message of their own. */
export function originIn(fields: OriginFields & Identity): Origin {
  return Object.assign(fields, { kind: kindOf(fields) }) as Origin;
}

/** The bytes for a packet or a journal. Throws `NotEncodable`. */
export function packOrigin(codec: Codec, { kind, ...fields }: Origin): Packed {
  return pack(codec, Object.assign(fields, flagsOf[kind]));
}

/** The reverse of {@link packOrigin}. */
export function unpackOrigin(codec: Codec, packed: Packed): Origin {
  return originIn(unpack(codec, packed) as OriginFields & Identity);
}

/** What the inner calls of this call inherit. */
export function causeOf(origin: Origin): Cause {
  return origin.kind === 'keyed' || origin.kind === 'letter' || origin.kind === 'inner' ? origin : noCause;
}

/** True for a letter, and for the inner calls that stem from one. The library retries these by itself. */
export function isOfLetter(origin: Origin): boolean {
  return causeOf(origin).root !== undefined;
}

/** Empty for a call that no method has made. */
export function chainOf(origin: Origin): Chain {
  return origin.kind === 'inner' || origin.kind === 'visit' ? origin.chain : [];
}

/** Undefined for a call that may write. */
export function modeOf(origin: Origin): Mode | undefined {
  if (origin.kind === 'stray') return 'stray';
  return origin.kind === 'inner' || origin.kind === 'visit' ? origin.mode : undefined;
}

/** See `VisitOrigin.contest`. */
export function contestOf(origin: Origin): string | undefined {
  return origin.kind === 'visit' ? origin.contest : undefined;
}

/** A short name for some data. */
export function digestOf(
  data: Packed,
  bytes: 12 | 15 | 18 = 18,
  encoding: 'base64' | 'base64url' = 'base64url',
): string {
  return hash('sha256', data as string | Uint8Array, encoding).slice(0, (4 * bytes) / 3);
}

/** Names an object among those of all types. */
export function addressOf(type: string, key: string): string {
  return JSON.stringify([type, key]);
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
export function isOfEarlierUse(recorded: KeyUse | undefined, { keyUse }: Cause): boolean {
  return recorded !== undefined && keyUse !== undefined && keyUse.from >= recorded.until;
}
