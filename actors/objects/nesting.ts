/** A run's part in the calls that its method makes: it names them, and releases their memos. */
import { createHash } from 'node:crypto';
import type { Packed } from '../common/packing.js';
import type { Kind } from './definition.js';
import { CallFailed } from './errors.js';
import type { User } from './types.js';

/** Where a call comes from. The calls that its method makes inherit this. */
export interface Origin {
  /** See `ObjectContext.id`. */
  readonly id: string;
  /** For so many milliseconds it may be repeated. */
  readonly keep: number;
  /** True if no earlier run can have had this id. */
  readonly isFirst?: boolean | undefined;
  /** Stands for its arguments. */
  readonly digest?: string;
  /** Of a method's call: the number of the last call in its series whose retry it may be. */
  readonly follows?: number;
  /** The objects that wait for it: the address and the title of each. */
  readonly chain?: readonly (readonly [address: string, title: string])[];
  /** The ref and the id of the letter that has caused it, and the number of that letter's failures. */
  readonly root?: readonly [ref: unknown, letter: number] | undefined;
  readonly attempt?: number | undefined;
  /** The context of its caller's span. */
  readonly trace?: Uint8Array | undefined;
  readonly isTimer?: boolean;
  readonly user?: User | undefined;
  /** If it stems from a call with an idempotency key: the id of that call's user, and see `Caller`. */
  readonly owner?: string;
  readonly isRepetition?: boolean | undefined;
}

/** A short name for some data. */
export function digestOf(data: Packed, bytes = 18, encoding: BufferEncoding = 'base64url'): string {
  const hash = createHash('sha256').update(data as string | Uint8Array);
  return hash.digest().toString(encoding, 0, bytes);
}

/** One call of a run. */
export interface NestedCall {
  readonly origin: Origin;
  /** Notes its answer. `release` tells its target to drop the memo. */
  answered(hasEffects: boolean, release: () => void): void;
  /** Notes that the method learns of its end. */
  ended(): void;
}

/** The calls of one run. */
export class NestedCalls {
  /** The calls that have had effects, or may have. */
  effective = 0;
  /** By target and method: the numbers of the last call that was made, that has ended, and that had each digest. */
  readonly #series = new Map<string, { made: number; ended: number; readonly alike: Map<string, number> }>();
  readonly #releases: (() => void)[] = [];
  readonly #chain: NonNullable<Origin['chain']>;

  constructor(
    private readonly kind: Kind,
    key: string,
    title: string,
    private readonly origin: Origin,
  ) {
    this.#chain = [...(origin.chain ?? []), [JSON.stringify([kind.name, key]), Buffer.from(title).toString()]];
  }

  /** The next call. Throws if its target waits for this run. */
  next(target: Kind, key: string, method: string, call: Packed): NestedCall {
    const { origin, kind } = this;
    const address = JSON.stringify([target.name, key]);
    const first = this.#chain.findIndex(([each]) => each === address);
    if (first >= 0) {
      const members = [...this.#chain.slice(first).map(([, title]) => title), `${target.title(key)}.${method}`];
      throw new CallFailed('cycle', `these would wait for each other: ${members.join(' > ')}; make one a ctx.send`);
    }
    const series = this.#series.get(address + method) ?? { made: 0, ended: 0, alike: new Map<string, number>() };
    this.#series.set(address + method, series);
    const [number, digest] = [++series.made, digestOf(call, 15, 'base64')];
    const follows = Math.max(series.ended, series.alike.get(digest) ?? 0);
    series.alike.set(digest, number);
    this.effective += 1;
    return {
      origin: {
        ...origin,
        id: `${digestOf(`${origin.id} ${address}${method}`)}.${number}`,
        digest,
        follows,
        chain: this.#chain,
        isTimer: false,
        keep: origin.keep + kind.limits.timeLimit + 2 * target.limits.timeout,
      },
      answered: (hasEffects, release) => {
        if (!hasEffects) this.effective -= 1;
        this.#releases.push(release);
      },
      ended: () => void (series.ended = Math.max(series.ended, number)),
    };
  }

  /** Call it when no further run can come. After an earlier run the memos must expire instead: it may still be calling. */
  readonly release = (): void => {
    if (this.origin.isFirst) for (const release of this.#releases.splice(0)) release();
  };
}
