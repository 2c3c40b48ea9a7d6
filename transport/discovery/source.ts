/** A source of peers' addresses, which discovery polls. */
import type { HostPort } from '../addresses.js';

/** A source that found nobody is read again after this time, in milliseconds: a service that comes up has no records yet. */
export const soonMillis = 500;

/** Where addresses come from. */
export interface AddressSource {
  /** Its name, for the log. */
  readonly what: string;
  /** How often it is read, in milliseconds; Infinity: once. */
  readonly millis: number;
  /** Reads it. Rejects if that fails now; then what was found before still counts. `soFar` takes partial results. */
  readonly read: (soFar: (found: readonly HostPort[]) => void) => Promise<readonly HostPort[]>;
}
