/**
 * One connection: a handshake, then framed messages. It reports each message, and its end exactly once.
 *
 * In a mesh both ends write. Over TCP an idle end sends a keep-alive each second, and a silent connection is closed. So a
 * half-open connection (the other machine lost power, a middlebox forgot it) does not stay. Beside UDP multicast only
 * one end writes.
 */
import type { Socket } from 'node:net';
import { silentMillisMax } from '../../lib/limits.js';
import { codeOf, reasonOf } from '../errors.js';
import { afterAwake, silentTicksMax, tickMillis } from '../waiting.js';
import type { Handshake, RecordChannel } from './handshake.js';
import { MessageKind, messageKindMax, MessageReader, unitsOf } from './messages.js';

/**
 * The callbacks of a connection. They run from the event loop, except for the messages in a call of
 * {@link Connection.take}.
 */
export interface ConnectionEvents {
  /** Only for one that this node has dialled: the socket has connected. The peer has sent nothing yet. */
  connected?(): void;
  /** Checks the address in the peer's handshake before more is sent. Returns why it is refused, or null. */
  objection?(address: string): string | null;
  /** The other end has said who it is. */
  identified?(address: string): void;
  /** A message came; its bytes are the receiver's. Without this method nothing may come after the handshakes: it ends the connection. */
  message?(kind: number, bytes: Uint8Array): void;
  /**
   * The connection has ended. Called once. `code`: the system's name for the reason, such as ECONNRESET; see
   * {@link brokenProtocol} and {@link noAnswer}.
   */
  ended(why: string, code?: string): void;
}

/** How long the other end may take to answer: by then two retransmissions of a first packet have been lost. */
export const answerMillisMax = 2000;

/** The code with which a connection ends whose other end did not answer in time. */
export const noAnswer = 'ETIMEDOUT';

/** The code with which a connection ends whose other end broke the protocol. */
export const brokenProtocol = 'EPROTO';

/** After the last byte the other end has so long to read it: closing at once would reset the connection. */
const lingerMillisMax = 1000;

/**
 * A connection that takes none of its backlog for so long is given up. Otherwise the system would hold the bytes for a
 * quarter of an hour. It is much longer than any failure detector waits, so it only ever cleans up.
 */
const stallMillisMax = 30_000;

/** A connection. */
export class Connection {
  /** Once this is true, no event follows. */
  hasEnded = false;
  /** When something last came over it. */
  heardAt = performance.now();
  readonly #messages: MessageReader;
  #handshake: Handshake | null;
  #records: RecordChannel | undefined;
  #patience: NodeJS.Timeout | undefined;
  #timer: NodeJS.Timeout | undefined;
  #bytesRead = 0;
  #bytesWritten = 0;
  #silentTicks = 0;
  #pingedAt = -Infinity;

  /**
   * `beginning`: this end of the handshake, or the record channel of a finished one; undefined: neither. `kindMax`: the
   * highest kind of message that is allowed.
   */
  constructor(
    readonly socket: Socket,
    beginning: Handshake | RecordChannel | undefined,
    private readonly events: ConnectionEvents,
    kindMax: number = messageKindMax,
  ) {
    this.#handshake = beginning !== undefined && 'push' in beginning ? beginning : null;
    this.#records = beginning !== undefined && 'writer' in beginning ? beginning : undefined;
    this.#messages = new MessageReader(kindMax);
    socket.on('data', (chunk: Buffer) => this.#feed(chunk));
    socket.on('error', (error) => this.fail(reasonOf(error), codeOf(error)));
    const closed = (): void => {
      const hint = this.#handshake?.hint;
      const where = this.#messages.isMidway ? ' in the middle of a message' : '';
      this.fail(`closed by the peer${hint === undefined ? '' : `: ${hint}`}${where}`);
    };
    socket.on('end', closed);
    socket.on('close', closed);
  }

  #feed(chunk: Uint8Array): void {
    if (this.hasEnded) return;
    this.heardAt = performance.now();
    if (this.#handshake !== null) this.#shake(this.#handshake, chunk);
    else if (this.events.message === undefined) this.fail('it does not speak this protocol', brokenProtocol);
    else if (this.#records === undefined) this.take(chunk);
    else {
      const reason = this.#records.reader.push(chunk, (bytes) => this.take(bytes));
      if (reason !== null) this.fail(reason, brokenProtocol);
    }
  }

  #shake(handshake: Handshake, chunk: Uint8Array): void {
    const result = handshake.push(chunk);
    if (result.kind === 'more') return;
    this.#handshake = null;
    if (result.kind === 'bad') return this.fail(result.reason);
    const objection = this.events.objection?.(result.address) ?? null;
    if (objection !== null) return this.fail(objection);
    this.#records = result.records;
    this.#awaitStep();
    if (result.answer !== undefined) this.socket.write(result.answer);
    this.events.identified?.(result.address);
    this.take(result.rest);
  }

  /** Takes in what was read, decrypted if it was encrypted. */
  take(chunk: Uint8Array): void {
    if (this.hasEnded) return;
    const reason = this.#messages.push(chunk, (bytes, kind) => {
      if (!this.hasEnded) this.events.message?.(kind, bytes);
    });
    if (reason !== null) this.fail(`it broke the protocol: ${reason}`, brokenProtocol);
  }

  /** Writes messages of one kind, ahead of everything that waits elsewhere. */
  say(kind: number, messages: readonly Uint8Array[] = [new Uint8Array(0)]): void {
    if (this.hasEnded) return;
    this.socket.cork();
    for (const { pieces } of unitsOf(messages, kind)) this.write(pieces);
    this.socket.uncork();
  }

  /** Writes framed messages; the caller corks the socket. Calls `taken` when the kernel has them all. */
  write(pieces: readonly Uint8Array[], taken?: () => void): void {
    const all: Uint8Array[] = [];
    for (const piece of pieces) all.push(...(this.#records?.writer.encrypt(piece) ?? [piece]));
    all.forEach((piece, i) => this.socket.write(piece, i === all.length - 1 ? taken : undefined));
  }

  /** Asks the other end for a sign of life, unless one is outstanding. Returns since when one is. */
  ping(now: number): number {
    if (this.heardAt <= this.#pingedAt) return this.#pingedAt;
    this.say(MessageKind.ping);
    return (this.#pingedAt = now);
  }

  /** Tells the other end if the domain's key has changed. */
  rekey(): void {
    if (!this.hasEnded) for (const piece of this.#records?.writer.rekey() ?? []) this.socket.write(piece);
  }

  /**
   * Starts the handshake's timeout. The other end has two seconds for each step, as each takes a round trip: to accept
   * the connection, to send a handshake, and to bring about the call of {@link watch} or {@link watchWrites}.
   * Otherwise the connection ends.
   */
  hurry(): void {
    this.#awaitStep();
    this.socket.once('connect', () => this.#awaitStep());
  }

  #awaitStep(): void {
    clearInterval(this.#patience);
    this.#patience = afterAwake(answerMillisMax, () => this.fail(`no answer within ${answerMillisMax} ms`, noAnswer));
  }

  /** Cancels the handshake's timeout, and starts to send and to expect keep-alives. */
  watch(): void {
    clearInterval(this.#patience);
    this.#timer ??= setInterval(() => this.#tick(), tickMillis).unref();
  }

  /**
   * Cancels the handshake's timeout. From now on it ends once its socket has taken nothing for 30 s although something
   * waits. That takes two idle halves in a row, since this process itself may have slept during the first.
   */
  watchWrites(): void {
    const { socket } = this;
    let wasStalled = false;
    clearInterval(this.#patience);
    socket.setTimeout(stallMillisMax / 2);
    socket.on('timeout', () => {
      const isWaiting = socket.writableLength > 0;
      if (isWaiting && wasStalled) this.fail(`took nothing for ${stallMillisMax} ms`);
      wasStalled = isWaiting;
      socket.setTimeout(stallMillisMax / 2);
    });
    socket.on('drain', () => (wasStalled = false));
  }

  /** Ends it, and tells why. */
  fail(why: string, code?: string): void {
    if (this.hasEnded) return;
    this.drop();
    this.events.ended(why, code);
  }

  /** Closes it at once, without calling `ended`. */
  drop(): void {
    this.#stop();
    this.socket.destroy();
  }

  /** Closes it once the system has everything that was written, without calling `ended`. */
  finish(): void {
    const { socket } = this;
    this.#stop();
    if (this.events.message === undefined) return void socket.end(() => socket.destroy());
    // what still comes is read and dropped
    socket.end();
    const linger = afterAwake(lingerMillisMax, () => socket.destroy());
    socket.once('close', () => clearInterval(linger));
  }

  #stop(): void {
    this.hasEnded = true;
    clearInterval(this.#patience);
    clearInterval(this.#timer);
  }

  /** A stall of this process counts as one tick, so that unread bytes do not make a peer look silent. */
  #tick(): void {
    const { bytesRead, bytesWritten } = this.socket;
    this.#silentTicks = bytesRead === this.#bytesRead ? this.#silentTicks + 1 : 0;
    if (this.#silentTicks >= silentTicksMax) return this.fail(`silent for ${silentMillisMax / 1000} s`);
    if (bytesWritten === this.#bytesWritten) this.say(MessageKind.alive);
    this.#bytesRead = bytesRead;
    this.#bytesWritten = this.socket.bytesWritten;
  }
}
