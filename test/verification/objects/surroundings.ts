/** What the workload needs of the place where it runs. */
import type { Word } from './told.js';

/** What differs between a simulated process and a real one. */
export interface Surroundings<Said = Word> {
  readonly random: () => number;
  readonly clock: () => number;
  /** I/O that takes about so long. */
  readonly io: (millis: number) => Promise<void>;
  readonly tell: (word: Said) => void;
}

/** A process, as its methods see it. */
export interface Place {
  readonly around: Surroundings;
  pick<T>(list: readonly T[]): T;
  /** A text that no process has used. */
  fresh(): string;
}
