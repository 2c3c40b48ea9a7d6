/** Keeps the writes of a trial away from resident data. The tablet does that for its own rows. */
import type { Codec } from '../../../api/index.js';
import type { TabletRows } from '../../../store/tablet-types.js';

/** What all tables of one replica stand on. */
export interface Backing {
  readonly tablet: TabletRows;
  readonly codec: Codec;
  /** Counts the runs of trials. */
  trials: number;
}

/** A resident value, of which each run of a trial gets a stand-in. */
export class Shielded<Value> {
  #standIn: Value;
  #trial = -1;

  constructor(
    private readonly backing: Backing,
    private readonly real: Value,
    private readonly standInFor: (real: Value) => Value,
  ) {
    this.#standIn = real;
  }

  get value(): Value {
    const { tablet, trials } = this.backing;
    if (!tablet.isTrial) return this.real;
    if (this.#trial !== trials) this.#standIn = this.standInFor(this.real);
    this.#trial = trials;
    return this.#standIn;
  }
}
