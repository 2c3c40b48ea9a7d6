/**
 * Brings the listings of a shard's objects up to a schema, in the order of their keys. That adds, changes and drops indexes.
 * The catalog says how far it has come, so the next term goes on there.
 *
 * Invariant: it waits for no method, since that may be waiting for the index.
 */
import { type Packed, sizeOf } from '../../common/packing.js';
import { must } from '../assert.js';
import type { Activation, Coordinator, Indexing } from '../coordinator.js';
import { type Catalog, failedTag, listingIn, positionsIn } from './entries.js';
import type { IndexCode, Schema } from './schema.js';

/** A step takes so many objects at first and at most, and aims at so many bytes of states. */
const step = { first: 8, most: 256, bytes: 1024 * 1024 };
/** So many steps of one kind of objects are under way in a process. */
const stepsMax = 4;

/** Lets the builds of one kind take turns. */
export class Builds {
  #free = stepsMax;
  readonly #waiting: (() => void)[] = [];

  async inTurn(work: () => Promise<void>): Promise<void> {
    this.#free -= 1;
    if (this.#free < 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      await work();
    } finally {
      this.#free += 1;
      this.#waiting.shift()?.();
    }
  }
}

/** What a build needs of its `Indexer`. */
interface Owner extends Indexing {
  readonly coordinator: Coordinator;
  stateOf(key: string): Packed | undefined;
  suspect(schema: Schema, name: string): void;
  record(catalog: Catalog | undefined): void;
}

/** An object whose listing is not what the schema gives. */
interface Misfit {
  readonly key: string;
  readonly found: string;
  readonly wanted: string;
}

function differsIn({ start }: IndexCode, { found, wanted }: Misfit): boolean {
  const isOwn = (position: string): boolean => position.startsWith(start) || position === failedTag + start;
  return positionsIn(found).find(isOwn) !== positionsIn(wanted).find(isOwn);
}

/** The build for one schema in one term. */
export class Build {
  /** True once a few objects have shown whether a function has changed behind its stamp. */
  hasSampled = false;
  #isStopped = false;
  #endStep: (() => void) | undefined;
  #size = step.first;
  /** For states in memory: the keys that are left. Later objects have their listings from the start. */
  #keys: string[] | undefined;

  constructor(
    private readonly indexer: Owner,
    private readonly schema: Schema,
    private readonly builds: Builds,
  ) {
    void this.#run();
  }

  get #catalog(): Catalog {
    return must(this.indexer.catalog, 'a build has a catalog until its end');
  }

  stop(): void {
    this.#isStopped = true;
    this.#endStep?.();
  }

  async #run(): Promise<void> {
    // what an earlier schema has staged must be in the rows
    if (!(await this.indexer.coordinator.confirmed())) return;
    await this.#inTurn(() => this.#sample());
    while (!this.#isStopped && this.indexer.catalog?.from !== undefined) await this.#inTurn(() => this.#advance());
  }

  /** The loads of a replica that has ended may never settle, and must not keep the turn. */
  #inTurn(work: () => Promise<void>): Promise<void> {
    return this.builds.inTurn(
      () =>
        new Promise((resolve, reject) => {
          this.#endStep = resolve;
          if (this.#isStopped) resolve();
          else work().then(resolve, reject);
        }),
    );
  }

  async #sample(): Promise<void> {
    const { rows, term } = this.indexer.coordinator;
    const keys = rows.states ? await this.#keysFrom('') : [];
    for (const key of term.keys()) if (keys.push(key) >= step.first) break;
    this.#report(await this.#misfitsAmong(keys));
    this.hasSampled = true;
  }

  /** Tells of those that the catalog does not explain. Another build then takes the place of this one. */
  #report(misfits: readonly Misfit[]): void {
    const { indexer, schema } = this;
    const { kind } = indexer.coordinator;
    if (this.#isStopped) return;
    for (const index of schema.indexes) {
      const { unbuilt, from = '' } = this.#catalog;
      const misfit = misfits.find(
        (each) => differsIn(index, each) && (each.key < from || !unbuilt.includes(index.name)),
      );
      if (!misfit) continue;
      const what = `the index '${index.name}' now gives ${kind.title(misfit.key)} another key, and is built again`;
      const remedy = 'let its function depend on the state alone, and raise its revision whenever a key changes';
      indexer.coordinator.warn(`index ${index.name}`, `${what}: ${remedy}`);
      indexer.suspect(schema, index.name);
    }
  }

  async #advance(): Promise<void> {
    const { indexer } = this;
    const { stamps, source, unbuilt, from = '' } = this.#catalog;
    const size = this.#size;
    const keys = await this.#keysFrom(from);
    const misfits = await this.#misfitsAmong(keys);
    this.#report(misfits);
    if (this.#isStopped) return;
    await Promise.all(misfits.map(({ key }) => this.#mend(key)));
    if (keys.length > 0 && !(await indexer.coordinator.confirmed())) return;
    if (this.#isStopped) return;
    if (keys.length === size) indexer.record({ stamps, source, unbuilt, from: `${keys.at(-1) as string}\0` });
    else indexer.record(stamps.length > 0 ? { stamps, source, unbuilt: [] } : undefined);
  }

  async #keysFrom(from: string): Promise<string[]> {
    const { rows, term } = this.indexer.coordinator;
    if (!rows.states) {
      this.#keys ??= [...term.keys()].filter((key) => key >= from).sort();
      return this.#keys.splice(0, this.#size);
    }
    try {
      return await rows.states.keys(from, this.#size);
    } catch {
      // a failed read ends the replica, and another goes on
      this.stop();
      return [];
    }
  }

  async #misfitsAmong(keys: readonly string[]): Promise<Misfit[]> {
    const { indexer, schema } = this;
    const read = () =>
      keys.map((key) => ({ key, data: indexer.stateOf(key), found: listingIn(indexer.coordinator.rows, key) }));
    const objects = this.#isStopped ? [] : ((await indexer.coordinator.load(read, read)) ?? []);
    const bytes = objects.reduce((sum, { data = '' }) => sum + sizeOf(data), 1);
    this.#size = Math.min(step.most, 4 * this.#size, 1 + Math.floor((objects.length * step.bytes) / bytes));
    return objects
      .map(({ key, data, found }) => ({ key, found, wanted: schema.listingOf(key, data) }))
      .filter(({ found, wanted }) => found !== wanted);
  }

  /** It goes by the activation, which may be ahead of the rows. No run reads a listing, so one may be open. */
  #mend(key: string): Promise<void> {
    const { indexer } = this;
    return new Promise((resolve) =>
      indexer.coordinator.interpose(key, (activation: Activation) => {
        const effect = indexer.follow(activation);
        if (effect) indexer.coordinator.stage(activation, [effect]);
        resolve();
      }),
    );
  }
}
