/**
 * What the action of a step has had to do with its object's state. A step has no arguments, so this is all that tells a
 * later run whether the recorded result still fits.
 *
 * An *input* is a top-level field of the state. The input `null` is the names of the fields, or a state that has none.
 */
import { isSame, pack, type Packed, unpack } from '../../storage/codec/packed.js';
import { digestOf } from '../model/origin.js';
import type { Footprint } from '../replica/records/journals.js';
import type { Run } from './run.js';

type Input = string | null;

function isRecord(state: unknown): state is Record<string, unknown> {
  return typeof state === 'object' && state !== null && Object.getPrototypeOf(state) === Object.prototype;
}

function valueOf(state: unknown, input: Input): unknown {
  if (!isRecord(state)) return state;
  return input === null ? Object.keys(state) : state[input];
}

/** '' for what cannot be stored, which a state may hold until its method returns. */
function packed({ runner }: Run, value: unknown): Packed {
  try {
    return pack(runner.type.env.codec, [value]);
  } catch {
    return '';
  }
}

/** True if an action would now read what it has read in an earlier run. */
export function hasSameInputs(run: Run, { inputs, revision = run.revision }: Footprint): boolean {
  if (revision !== run.revision) return false;
  return [...inputs].every(([input, digest]) => digestOf(packed(run, valueOf(run.copy.state, input)), 12) === digest);
}

/** Watches the state from a call of `ctx.step` on. The action gets a copy as of then, so that its changes are told from other branches'. */
export class StateWatch {
  readonly #atStart: Packed;
  readonly #activity: number;
  /** Each input as the action has first found it. */
  readonly #found = new Map<Input, Packed>();
  #snapshot: unknown[] | undefined;
  #view: unknown;
  /** Set once the action has read a row. */
  revision: string | undefined;

  constructor(private readonly run: Run) {
    this.#atStart = packed(run, run.copy.state);
    this.#activity = run.activity;
  }

  /** Digests of what the action has read. */
  get inputs(): Footprint['inputs'] {
    return new Map(Array.from(this.#found, ([input, found]) => [input, digestOf(found, 12)]));
  }

  noteRows(): void {
    this.revision ??= this.run.revision;
  }

  /** The action's `ctx.state`. */
  state(): unknown {
    if (this.#found.has(null)) return this.#view;
    const copy = this.#copyOf(null);
    this.#view = isRecord(this.#snapshot?.[0]) ? this.#lazyRecord(copy as string[]) : copy;
    return this.#view;
  }

  /** True if the action has changed its `ctx.state`. */
  hasChangedCopy(): boolean {
    return [...this.#found].some(([input, found]) => !isSame(found, packed(this.run, valueOf(this.#view, input))));
  }

  /** True if the method's own state has changed through a variable, while the rest of the method has shown no sign of life. */
  hasChangedOriginal(): boolean {
    const { run } = this;
    return run.activity === this.#activity && !isSame(this.#atStart, packed(run, run.copy.state));
  }

  #copyOf(input: Input): unknown {
    const { run } = this;
    this.#snapshot ??=
      this.#atStart === '' ? [run.copy.state] : (unpack(run.runner.type.env.codec, this.#atStart) as unknown[]);
    const value = valueOf(this.#snapshot[0], input);
    this.#found.set(input, packed(run, value));
    return value;
  }

  /** Notes each field at its first use. Unlike a proxy, an object with accessors can still be cloned and sent. */
  #lazyRecord(fields: readonly string[]): object {
    const record = {};
    for (const field of fields) {
      let value: unknown;
      const get = (): unknown => {
        if (!this.#found.has(field)) value = this.#copyOf(field);
        return value;
      };
      const set = (next: unknown): void => {
        get();
        value = next;
      };
      Object.defineProperty(record, field, { get, set, enumerable: true, configurable: true });
    }
    return record;
  }
}
