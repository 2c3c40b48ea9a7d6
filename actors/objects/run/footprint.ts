/**
 * What the action of a step has had to do with its object's state. A step has no arguments, so this is all that tells a
 * later run whether the recorded result still fits.
 */
import { pack, type Packed } from '../../common/packing.js';
import { must } from '../assert.js';
import type { Footprint } from '../journal/records.js';
import { digestOf } from '../origin.js';
import { isSame, type Run } from './run.js';

function isRecord(state: unknown): state is Record<string, unknown> {
  return typeof state === 'object' && state !== null && Object.getPrototypeOf(state) === Object.prototype;
}

/** Undefined while the state holds something that cannot be stored. */
function storedOf({ runner, code }: Run, state: unknown): Packed | undefined {
  try {
    return runner.kind.stored(code, state);
  } catch {
    return undefined;
  }
}

/** A digest of these fields of the state with which a run began, or of all of it. */
export function digestOfInputs({ runner: { kind }, code, key, before }: Run, fields: Footprint['fields']): string {
  if (fields === 'all') return digestOf(must(before, 'a run with a step has begun'), 12);
  if (fields.length === 0) return '';
  const state = kind.stateIn(before, key, code);
  return digestOf(
    pack(
      kind.env.codec,
      fields.map((field) => (isRecord(state) ? state[field] : state)),
    ),
    12,
  );
}

/** Watches the state while one action runs. The action gets a copy, so that its reads and changes are told from others'. */
export class StateWatch {
  readonly #atStart: Packed | undefined;
  readonly #activity: number;
  #fields: Set<string> | 'all' = new Set();
  #copy: { readonly stored: Packed; readonly state: unknown } | undefined;

  constructor(private readonly run: Run) {
    this.#atStart = storedOf(run, run.state);
    this.#activity = run.activity;
  }

  /** What the action has read so far. */
  get fields(): Footprint['fields'] {
    return this.#fields === 'all' ? 'all' : [...this.#fields];
  }

  /** The action's `ctx.state`. */
  state(): unknown {
    const { runner, code, key, state } = this.run;
    if (this.#copy) return this.#copy.state;
    const stored = storedOf(this.run, state);
    if (stored === undefined || !isRecord(state)) this.#fields = 'all';
    if (stored === undefined) return state;
    this.#copy = { stored, state: runner.kind.stateIn(stored, key, code) };
    if (isRecord(this.#copy.state)) this.#noteReads(this.#copy.state);
    return this.#copy.state;
  }

  /** True if the action has changed its copy. That looks at each field, so take {@link fields} first. */
  hasChangedCopy(): boolean {
    return this.#copy !== undefined && !isSame(this.#copy.stored, storedOf(this.run, this.#copy.state) ?? '');
  }

  /** True if the method's own state has changed through a variable, while the rest of the method has shown no sign of life. */
  hasChangedOriginal(): boolean {
    const { run } = this;
    return run.activity === this.#activity && !isSame(this.#atStart ?? '', storedOf(run, run.state) ?? '');
  }

  /** Unlike a proxy, an object with accessors can still be cloned and sent. */
  #noteReads(record: Record<string, unknown>): void {
    for (const field of Object.keys(record)) {
      let value = record[field];
      Object.defineProperty(record, field, {
        get: () => {
          if (this.#fields !== 'all') this.#fields.add(field);
          return value;
        },
        set: (next: unknown) => {
          value = next;
        },
      });
    }
  }
}
