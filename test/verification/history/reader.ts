/**
 * The reads under a lease of one process. The run aims them: right after any process has learned of a write, all read it.
 * So a read meets each moment in which its node may be behind.
 */
import type { Ref } from 'nact';
import { environment, type GroupRef, read } from '../../../actors/index.js';
import type { SharedMap } from '../../../actors/toolkit/index.js';
import type { Surroundings } from './surroundings.js';

/** Reads that wait, for each group. Without a lease they go through the group, which may take long. */
const openMax = 8;
/** A read begins so many milliseconds after its occasion, which it must then see. */
const moment = 0.001;

/** The reads of one process. */
export class Reader {
  /** By group: reads it, and returns the writes that it saw. A map is asked for one write. */
  readonly #groups = new Map<string, (write: string) => Promise<{ saw: readonly string[]; about?: string }>>();
  readonly #open = new Map<string, number>();

  constructor(
    private readonly system: Ref<unknown>,
    private readonly around: Surroundings,
  ) {}

  addMap(group: string, map: SharedMap<number>): void {
    this.#groups.set(group, async (about) => ({ about, saw: (await map.latest(about)) ? [about] : [] }));
  }

  addActor(group: string, ref: GroupRef<string, readonly string[], unknown>): void {
    this.#groups.set(group, async () => ({ saw: await read(ref, (state) => state, { lease: true }) }));
  }

  /** Reads in a moment. */
  readSoon(group: string, write: string): void {
    environment(this.system).after(moment, () => this.read(group, write));
  }

  /** Reads a group, if this process has a replica of it. */
  read(group: string, write: string): void {
    const { process, now, tell, fail } = this.around;
    const reading = this.#groups.get(group);
    const count = (more: number) => this.#open.set(group, (this.#open.get(group) ?? 0) + more);
    // reads that wait must not keep the process from relying on a lease
    if (!reading || ((this.#open.get(group) ?? 0) >= openMax && !environment(this.system).hasLease())) return;
    const asked = now();
    count(1);
    void reading(write)
      .then(
        (result) => tell('leased', { process, group, asked, ...result }),
        (error: unknown) => fail(group, error),
      )
      .finally(() => count(-1));
  }
}
