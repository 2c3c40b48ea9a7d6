/**
 * Encrypted datagrams with replay protection. Their format is in `frame.ts`. Three checks keep replays out:
 *
 * - A replay window for each sender refuses duplicates.
 * - Each frame has a timestamp of the sender's clock. A frame that is far later than the sender's others was withheld,
 *   and is refused. A challenge then asks for the sender's clock; timely frames pass meanwhile.
 * - An unknown or forgotten sender must first answer a *challenge*: it must echo a fresh nonce. Until then none of its
 *   frames is delivered, and afterwards none that it sent before the answer.
 *
 * So any replayed frame is a duplicate, or older than the answer, or of a sender that does not answer.
 *
 * challenge = incarnation that is asked (12; zeros: everybody) · my nonce for it (8; zeros: no answer wanted) · its
 * nonce for me (8; or zeros)
 *
 * A challenge goes to the address in the authenticated header, wherever the frame came from. It is never larger than
 * the frame that caused it, so it amplifies nothing.
 *
 * Replayed frames of many dead nodes must not starve the living. So challenges to unknown senders, challenges to known
 * ones and answers have separate rate limits. An unknown sender beyond the limit takes no room in the table, and
 * challenges to a silent one back off.
 */
import { randomBytes } from 'node:crypto';
import { backoff } from '../../lib/backoff.js';
import { challengesPerSecondMax, challengesToAllPerSecondMax } from '../../lib/limits.js';
import { type HostPort, domainTag } from '../addresses.js';
import type { Keyring } from '../keyring.js';
import { TokenBucket } from '../token-bucket.js';
import { incarnationBytes, Kind, encryptedBytes, blankHeader, headerOf, SenderIncarnation, senderOf } from './frame.js';
import { Incarnations } from './incarnations.js';
import { KnownSender, numberBytes, Senders } from './senders.js';

const challengeBytes = incarnationBytes + 2 * numberBytes;
const none = Buffer.alloc(numberBytes);
const everybody = Buffer.alloc(incarnationBytes);

/**
 * While a challenged sender keeps sending, the challenge is repeated: after 20 ms, some round trips of a busy network,
 * and then with exponential back-off up to 160 ms. That is less than any timeout after which a returning node is given
 * up.
 */
const challengeMillis = 20;
const challengeMillisMax = 160;

/** After so many unanswered challenges every second one is multicast: a path may carry no unicasts. */
const challengesInVain = 3;

/** A datagram that was under way for so much longer than others of its sender, in milliseconds, was withheld. */
const lateMillisMax = 10_000;

/** How long the nonce of a node's opening challenge to everybody is valid, in milliseconds. */
export const challengeAllMillis = 1000;

/** What becomes of a frame. */
export type DecryptedFrame =
  | { readonly kind: 'datagram'; readonly bytes: Uint8Array; readonly from: string }
  /** It was a challenge, or the answer to one. */
  | { readonly kind: 'challenge' }
  | { readonly kind: 'refused'; readonly why: 'not authentic' | 'seen before' | 'not proven yet' };

/** Limits how many challenges are sent, and how many of them go to all. */
class ChallengeBudget {
  readonly tokens = new TokenBucket(challengesPerSecondMax, challengesPerSecondMax);
  readonly toAll = new TokenBucket(challengesToAllPerSecondMax, challengesToAllPerSecondMax);
}

/** What encrypted datagrams need. */
export interface EncryptedDatagramsOptions {
  readonly keyring: Keyring;
  readonly domain: string;
  /** This node. */
  readonly own: HostPort;
  /** A clock, in milliseconds; default: that of the process. */
  readonly now?: () => number;
  /** Sends a frame, in pieces; null: to all. */
  readonly send: (pieces: readonly Uint8Array[], to: HostPort | null) => void;
}

/** The datagrams of one node. */
export class EncryptedDatagrams {
  readonly #tag: Uint8Array;
  readonly #header: Buffer;
  readonly #senders = new Senders();
  readonly #incarnations: Incarnations;
  readonly #handshake = randomBytes(numberBytes);
  readonly #now: () => number;
  readonly #openedAt: number;
  readonly #budgets = { strangers: new ChallengeBudget(), late: new ChallengeBudget(), answers: new ChallengeBudget() };

  constructor(private readonly options: EncryptedDatagramsOptions) {
    const { keyring, domain, own, now = () => performance.now() } = options;
    this.#now = now;
    this.#openedAt = now();
    this.#tag = domainTag(domain);
    this.#header = blankHeader(own);
    this.#incarnations = new Incarnations(this.#tag, keyring.blocksMax, (next) => this.challengeAll(next));
  }

  /** How many sender incarnations of other nodes have answered a challenge. */
  get provenCount(): number {
    return this.#senders.proven.size;
  }

  /** Challenges everybody, so that the nodes have authenticated each other before the first datagram. */
  challengeAll(as?: SenderIncarnation): void {
    this.#send(Buffer.concat([everybody, this.#handshake, none]), null, as);
  }

  /** Encrypts a multicast. Returns the pieces of one frame. */
  encryptMulticast(bytes: Uint8Array): readonly Uint8Array[] {
    return this.#encrypt(Kind.multicast, bytes);
  }

  /** Encrypts a unicast. */
  encryptUnicast(bytes: Uint8Array): readonly Uint8Array[] {
    return this.#encrypt(Kind.unicast, bytes);
  }

  #encrypt(kind: Kind, bytes: Uint8Array, as?: SenderIncarnation): readonly Uint8Array[] {
    const sentAt = Math.floor(this.#now() - this.#openedAt);
    return this.#incarnations.senderOf(bytes, as).encrypt(this.options.keyring.used, this.#header, kind, sentAt, bytes);
  }

  /** Decrypts a received frame, and checks it for replay. */
  open(frame: Buffer): DecryptedFrame {
    const header = headerOf(frame, this.#tag);
    const key = header && this.options.keyring.find(header.keyId);
    if (!header || !key) return { kind: 'refused', why: 'not authentic' };
    const { kind, counter, incarnation: id } = header;
    if (this.#incarnations.has(id)) return { kind: 'refused', why: 'seen before' };
    const known = this.#senders.find(id);
    if (known?.windows[kind]?.isNew(counter) === false) return { kind: 'refused', why: 'seen before' };
    const incarnation = known?.incarnation ?? new SenderIncarnation(this.#tag, id);
    const plain = incarnation.decrypt(key, counter, frame);
    if (plain === null) return { kind: 'refused', why: 'not authentic' };
    const sender = known ?? new KnownSender(incarnation, senderOf(frame));
    sender.windows[kind]?.take(counter);
    this.#senders.noteHeard(sender);
    const lag = this.#now() - header.sentAt;
    if (kind === Kind.challenge) {
      this.#onChallenge(sender, plain, counter, lag);
      return { kind: 'challenge' };
    }
    if (!this.#isThere(sender, lag)) {
      this.#challenge(sender, frame.length);
      return { kind: 'refused', why: 'not proven yet' };
    }
    return { kind: 'datagram', bytes: plain, from: sender.address };
  }

  /** True if the sender of a frame has proven itself, and the frame was under way for no longer than a network takes. */
  #isThere(sender: KnownSender, lag: number): boolean {
    if (sender.state === 'unproven') return false;
    if (lag < sender.lag) sender.lag = lag;
    if (lag <= sender.lag + lateMillisMax) return true;
    if (sender.state === 'proven') {
      sender.state = 'late';
      sender.number = randomBytes(numberBytes);
    }
    return false;
  }

  // --- challenges ---

  /** Challenges a sender, unless the back-off forbids it or the sender's frame is smaller than the challenge. */
  #challenge(sender: KnownSender, frameLength: number): void {
    const millis = backoff(challengeMillis, challengeMillisMax, Math.max(0, sender.challenges - 1));
    if (this.#now() < sender.challengedAt + millis || frameLength < encryptedBytes + challengeBytes) return;
    const toAll = sender.challenges >= challengesInVain && sender.challenges % 2 === 1;
    const { strangers, late } = this.#budgets;
    if (!this.#ask(sender, none, toAll, sender.state === 'late' ? late : strangers)) return;
    sender.challengedAt = this.#now();
    sender.challenges += 1;
  }

  /**
   * Sends a challenge, with an answer to the sender's own: `theirs`, or zeros. Returns false if the budget is used up and nothing was sent: a domain must not
   * flood anybody because somebody replays what was recorded.
   */
  #ask(
    sender: KnownSender,
    theirs: Uint8Array,
    wantsAll: boolean,
    { tokens, toAll }: ChallengeBudget,
    as?: SenderIncarnation,
  ): boolean {
    const now = this.#now();
    if (!tokens.take(now)) return false;
    if (sender.state === 'unproven') this.#senders.remember(sender);
    const mine = sender.state === 'proven' ? none : sender.number;
    const to = wantsAll && toAll.take(now) ? null : sender.endpoint;
    this.#send(Buffer.concat([Buffer.from(sender.incarnation.id, 'hex'), mine, theirs]), to, as);
    return true;
  }

  #send(challenge: Uint8Array, to: HostPort | null, as?: SenderIncarnation): void {
    this.options.send(this.#encrypt(Kind.challenge, challenge, as), to);
  }

  #onChallenge(sender: KnownSender, plain: Uint8Array, counter: number, lag: number): void {
    if (plain.length !== challengeBytes) return;
    const bytes = Buffer.from(plain.buffer, plain.byteOffset, plain.byteLength);
    const asked = bytes.subarray(0, incarnationBytes);
    const own = this.#incarnations.find(asked.toString('hex'));
    if (own === undefined && !asked.equals(everybody)) return;
    const theirs = bytes.subarray(incarnationBytes, incarnationBytes + numberBytes);
    const mine = bytes.subarray(incarnationBytes + numberBytes);
    if (sender.state !== 'proven' && !mine.equals(none) && this.#isOwn(mine, sender)) this.#prove(sender, counter, lag);
    if (theirs.equals(none)) return;
    const { strangers, answers } = this.#budgets;
    const budget = sender.state === 'unproven' ? strangers : answers;
    this.#ask(sender, theirs, sender.challenges > challengesInVain, budget, own);
  }

  /** True if this node drew the nonce: for this sender, or for its recent challenge to everybody. */
  #isOwn(number: Buffer, sender: KnownSender): boolean {
    if (number.equals(sender.number)) return true;
    return number.equals(this.#handshake) && this.#now() < this.#openedAt + challengeAllMillis;
  }

  /**
   * A sender has answered a challenge. From now on its earlier frames are refused. The exception is a sender that was
   * proven before and whose clock has not jumped: its timestamps show which frames were withheld, so all others pass.
   */
  #prove(sender: KnownSender, counter: number, lag: number): void {
    const isAsBefore = sender.state === 'late' && lag <= sender.lag + lateMillisMax;
    sender.state = 'proven';
    if (isAsBefore) return;
    sender.lag = lag;
    this.#senders.prove(sender, counter);
  }
}
