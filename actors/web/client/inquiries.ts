/** Asks gateways who is signed in. */
import { Attempt } from './attempt.js';
import { GatewayError, isPassing, problemIn } from './errors.js';
import type { Gateways, Question } from './gateways.js';
import { areSame, type Credentials, type Identity, identityIn, isBrowser } from './identity.js';

const whoIsIt: Question = { path: 'watch?user', headers: {} };

/** The questions of one client. */
export class Inquiries {
  /** The last question for the user, while it is open. Calls that begin meanwhile share it. */
  #inquiry: { readonly own: Credentials; readonly tag: Promise<string | undefined> } | undefined;
  /** Those that some gateway has not answered. They end with the last open call. */
  readonly #inquiries = new Set<Attempt>();

  constructor(private readonly gateways: Gateways) {}

  /** The user of these headers alone. Undefined if they are refused, or the gateway gives no tags. */
  async identify(old: Credentials, signal: AbortSignal): Promise<Identity | undefined> {
    const response = await this.gateways.send({ ...whoIsIt, options: { credentials: 'omit' } }, old, signal);
    const problem = await problemIn(response);
    if (isPassing(problem)) throw new GatewayError(problem);
    return identityIn(response, old);
  }

  /** Asks the other gateways who is signed in. A browser also asks the present URL, behind which there may be several. */
  inquire(own: Credentials): Promise<string | undefined> {
    if (this.#inquiry && areSame(own, this.#inquiry.own)) return this.#inquiry.tag;
    const asked = [...this.gateways.urls.keys()].filter((gateway) => gateway !== this.gateways.current || isBrowser());
    const tag = Promise.any(asked.map((gateway) => this.#tagAt(gateway, own)))
      .catch(() => undefined)
      .finally(() => (this.#inquiry = undefined));
    this.#inquiry = { own, tag };
    return tag;
  }

  /** Rejects unless that gateway names a user. */
  async #tagAt(gateway: number, own: Credentials): Promise<string> {
    const attempt = new Attempt([]);
    attempt.allow();
    this.#inquiries.add(attempt);
    try {
      const response = await this.gateways.send(whoIsIt, own, attempt.signal, gateway);
      const seen = identityIn(response, own);
      if (!seen) throw new GatewayError(await problemIn(response));
      return seen.tag;
    } finally {
      attempt.release();
      this.#inquiries.delete(attempt);
    }
  }

  /** No call waits for an answer any more. */
  end(): void {
    this.#inquiry = undefined;
    for (const each of this.#inquiries) each.end();
  }
}
