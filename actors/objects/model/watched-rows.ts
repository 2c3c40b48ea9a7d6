/** How a gateway watches the rows of an object together with its state. */
import type { Observable } from 'rxjs';

/** A range of rows, and the state of the same moment if that was asked for. */
export interface WatchedRows {
  readonly rows: [key: unknown, value: unknown][];
  readonly state?: unknown;
}

/** The key of a {@link WatchRows} in an object's ref. */
export const watchRows = Symbol('watchRows');

/** As `watchRange`. Throws `InvalidOption`. */
export type WatchRows = (name: string, range: object | undefined, hasState: boolean) => Observable<WatchedRows>;
