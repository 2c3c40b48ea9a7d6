/** Shows the progress of a measurement: a line for each step, and a bar on a terminal. */
import { openProgress } from '../actors/operations/cli/progress.js';

/** Reports the progress of a measurement. */
export interface Track {
  /** Prints a line about a step. */
  readonly tell: (line: string) => void;
  /** Notes that one part of the measurement is done. */
  readonly done: () => void;
}

/** Reports nothing: for a measurement within another one. */
export const untold: Track = { tell: () => undefined, done: () => undefined };

/** Follows a measurement with this number of parts to its end, or to its error. */
export async function track<T>(parts: number, measure: (track: Track) => Promise<T>): Promise<T> {
  const progress = openProgress(parts);
  let count = 0;
  try {
    return await measure({ tell: (line) => progress.say(line), done: () => progress.to(++count) });
  } finally {
    progress.close();
  }
}
