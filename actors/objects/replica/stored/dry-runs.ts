/** Keeps the writes of a dry run away from resident data. The tablet does that for its own rows. */
import type { Codec } from '../../../groups/api/index.js';
import type { TabletRows } from '../../../storage/store/tablet-types.js';

/** What all tables of one replica stand on. */
export interface Backing {
  readonly tablet: TabletRows;
  readonly codec: Codec;
  /** Counts the runs of dry runs. */
  dryRuns: number;
}

/** A resident value, of which each run of a dry run gets a stand-in. */
export class Shielded<Value> {
  #standIn: Value;
  #dryRun = -1;

  constructor(
    private readonly backing: Backing,
    private readonly real: Value,
    private readonly standInFor: (real: Value) => Value,
  ) {
    this.#standIn = real;
  }

  get value(): Value {
    const { tablet, dryRuns } = this.backing;
    if (!tablet.isDryRun) return this.real;
    if (this.#dryRun !== dryRuns) this.#standIn = this.standInFor(this.real);
    this.#dryRun = dryRuns;
    return this.#standIn;
  }
}
