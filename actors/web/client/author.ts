/**
 * Binds a call to the user who has made it. Each repetition names an author, and a gateway runs it for nobody else.
 *
 * Invariant: a cookie that was sent after the first try never names the author, since it may be the next user's.
 */
import { areSame, type Credentials, type Identity, isBrowser, mayStillHold, tokenIn } from './identity.js';

/** The user who has made one call. */
export class Author {
  #tag: string | undefined;
  /** Those of the first try. Undefined if the program has failed to give them. */
  #credentials: Credentials | undefined;
  /** The tag that gateways have seen at the time of the first try. */
  #witnessed: Promise<string | undefined> | undefined;

  /** `last` is what the client knew when the call was made. */
  constructor(private readonly last: Identity | undefined) {
    this.#tag = last?.tag;
  }

  /** Notes the first try. A token can be shown again later, but about a cookie it must `ask` now. */
  begin(credentials: Credentials, ask: () => Promise<string | undefined>): void {
    this.#credentials = credentials;
    if (this.last && !mayStillHold(this.last, credentials)) this.#tag = undefined;
    if (!this.#tag && !tokenIn(credentials)) this.#witnessed = ask();
  }

  /** As {@link begin}, for a call that has to wait. No answer will correct the tag, and a cookie may have changed unseen. */
  hold(credentials: Credentials, ask: () => Promise<string | undefined>): void {
    this.begin(credentials, ask);
    const tag = this.#tag;
    if (!tag || tag === 'public' || tokenIn(credentials) || !isBrowser()) return;
    this.#tag = undefined;
    this.#witnessed = ask().then((seen) => seen ?? tag);
  }

  /** Notes the user whom the answer to the first try names. */
  learn(seen: Identity | undefined): void {
    this.#tag = seen?.tag ?? this.#tag;
  }

  /**
   * What a repetition names: a tag, `headers` for the user of a request without a cookie, or `unknown` for nobody.
   * `identify` asks whose some headers are, without cookies.
   */
  async nameFor(now: Credentials, identify: (old: Credentials) => Promise<Identity | undefined>): Promise<string> {
    const first = this.#credentials;
    this.#tag ??= await this.#witnessed;
    if (this.#tag) return this.#tag;
    if (!first || (isBrowser() && Object.keys(first).length === 0)) return 'unknown';
    const isSame = areSame(now, first);
    if (isSame && !tokenIn(first) && !isBrowser()) return 'headers';
    const seen = await identify(first);
    if (seen && !seen.hasHiddenCookie) this.#tag = seen.tag;
    return this.#tag ?? (isSame ? 'headers' : 'unknown');
  }
}
