/** The client end of the admin RPC (`lib/inspection/admin-rpc.ts`): an operator's session with one node. */
import { doubled } from '../../../lib/backoff.js';
import type { Said } from '../../../lib/inspection/admin-rpc.js';
import { drawShare } from '../../../transport/encryption/key-agreement.js';
import type { Runtime } from '../host/runtime/runtime.js';
import { RequestFailed } from './requests.js';
import { PartialMessage, partOf, encryptMessage, sessionKey, decryptMessage } from './encryption.js';

/** The retransmission timeout, in milliseconds. It doubles from `least` up to `most`. */
const repeatMillis = { least: 250, most: 2000 };

/** A clock and its timers. */
export type SessionClock = Pick<Runtime, 'now' | 'after' | 'cancel'>;

/** Who the operator says it is. `metadata` is in the form of a node's claims. */
export type Identity = Pick<Said<'hello'>, 'name' | 'metadata'>;

/** One session. It takes one call at a time, and is over after any failure. */
export class AdminSession {
  isOver = false;
  /** When the last call began. */
  usedAt = Infinity;
  #key: Uint8Array | undefined;
  #calls = 0;
  #hear: ((said: Said) => void) | undefined;

  constructor(
    readonly number: number,
    private readonly node: string,
    private readonly clock: SessionClock,
    private readonly send: (said: Said) => void,
  ) {}

  /** Takes in a message of the node. */
  take(said: Said): void {
    this.#hear?.(said);
  }

  /** Performs the handshake, which agrees on the session's key. Rejects with {@link RequestFailed}. */
  async open(identity: Identity, millis: number): Promise<void> {
    const own = drawShare();
    const hello: Said = { kind: 'hello', ...identity, share: own.bytes };
    const { share } = await this.#exchange(hello, millis, 'silent', (said) => said.kind === 'welcome');
    this.#key = sessionKey(own, share) ?? this.#fail('silent', 'has sent no key');
  }

  /** Sends a request and resolves with the answer. Gives up after `millis` without progress. */
  async call(bytes: Uint8Array, millis: number): Promise<Uint8Array> {
    const [key, number] = [this.#key as Uint8Array, this.#calls++];
    this.usedAt = this.clock.now();
    const request = encryptMessage(key, 'request', number, bytes);
    const answer = new PartialMessage();
    for (let at = 0; ;) {
      const part = partOf(request, at);
      const isNews = (said: Said): said is Said<'reply'> =>
        said.kind === 'reply' &&
        said.number === number &&
        (said.length > 0 ? said.at === answer.has : said.has > at && said.has < request.length);
      const code = at + part.bytes.length < request.length ? 'silent' : 'uncertain';
      const reply = await this.#exchange({ kind: 'call', number, has: answer.has, ...part }, millis, code, isNews);
      const [had, encrypted] = [answer.has, answer.take(reply)];
      const whole = encrypted && decryptMessage(key, 'answer', number, encrypted);
      if (whole) return whole;
      if (encrypted || (reply.length > 0 && answer.has === had)) this.#fail('uncertain', 'has sent a malformed answer');
      at = reply.has;
    }
  }

  /** Ends the session and the call that is under way. */
  close(): void {
    if (!this.isOver) this.send({ kind: 'bye' });
    this.isOver = true;
    this.#hear?.({ kind: 'gone' });
  }

  #fail(code: RequestFailed['code'], what: string): never {
    this.isOver = true;
    throw new RequestFailed(code, `${this.node} ${what}`);
  }

  /** Repeats a message until the node says something new. Fails with `code` if it does not. */
  async #exchange<News extends Said>(
    message: Said,
    millis: number,
    code: RequestFailed['code'],
    isNews: (said: Said) => said is News,
  ): Promise<News> {
    const { clock } = this;
    const end = clock.now() + millis;
    let timer: object | undefined;
    const said = await new Promise<Said | undefined>((resolve) => {
      this.#hear = (heard) =>
        void ((heard.kind === 'gone' || heard.kind === 'refused' || isNews(heard)) && resolve(heard));
      const repeat = (pause: number): void => {
        if (this.isOver || clock.now() >= end) return resolve(undefined);
        timer = clock.after(Math.min(pause, end - clock.now()), () => repeat(doubled(pause, repeatMillis.most)));
        this.send(message);
      };
      repeat(repeatMillis.least);
    });
    clock.cancel(timer);
    this.#hear = undefined;
    if (said === undefined) this.#fail(code, 'has not answered in time');
    if (said.kind === 'gone') this.#fail(code, 'has ended the session');
    if (said.kind === 'refused') this.#fail('refused', `refuses: ${said.why}`);
    return said as News;
  }
}
