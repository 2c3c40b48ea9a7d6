/** A source of peers' addresses, which discovery polls. */
import type { Reporter } from '../reporter.js';
import { messageOf } from '../errors.js';
import type { HostPort } from '../addresses.js';

/** A source that found nobody is read again after this time, in milliseconds: a service that comes up has no records yet. */
const soonMillis = 500;

/** Where addresses come from. */
export interface AddressSource {
  /** Its name, for the log. */
  readonly what: string;
  /** How often it is read, in milliseconds; Infinity: once. */
  readonly millis: number;
  /** Reads it. Rejects if that fails now; then what was found before still counts. `soFar` takes partial results. */
  readonly read: (soFar: (found: readonly HostPort[]) => void) => Promise<readonly HostPort[]>;
}

/** What a source, a name or a DNS query has led to. If it fails, its last answer holds. */
export class LastAnswer {
  endpoints: readonly HostPort[] = [];
  /** Why the last attempt has failed, or empty. */
  fault = '';
  /** When that attempt has ended. */
  at = -Infinity;
  #told = '';

  /** Asks again. Never rejects. */
  async renew(ask: () => Promise<readonly HostPort[]>): Promise<void> {
    try {
      this.endpoints = await ask();
      this.fault = this.#told = '';
    } catch (error) {
      this.fault = messageOf(error);
    }
    this.at = performance.now();
  }

  /** How long it holds if answers are renewed every `millis`: less long if it has failed or found nobody. */
  lasts(millis: number): number {
    return this.fault === '' && this.endpoints.length > 0 ? millis : Math.min(soonMillis, millis);
  }

  /** Logs the fault, if there is a new one. */
  report(reporter: Reporter, what: string, holds = this.endpoints.length > 0): void {
    if (this.fault === this.#told) return;
    this.#told = this.fault;
    reporter.report('finding', `${what}: ${this.fault}; ${holds ? 'what was known before holds' : 'left out'}`);
  }
}
