/** One connection to one NATS server, from the subscriptions to its end. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NatsConnection, ServerInfo, Subscription } from '@nats-io/transport-node';
import { silentMillisMax } from '../../lib/limits.js';
import { silentTicksMax, startTicks, within } from '../waiting.js';
import { loginMillisMax } from './client.js';
import { payloadBytesMin, type NatsServer } from './nats-options.js';

/** The subjects that a node subscribes and publishes to, on every connection. */
export interface Interest {
  /** The subjects that it cannot do without, and those of its channels. */
  readonly subscriptions: readonly string[];
  channels: readonly string[];
  /** Subjects to which the node must be allowed to publish. Their subscribers ignore empty messages. */
  readonly publications: readonly string[];
  /** Takes a message. The bytes stay the client's. */
  readonly take: (bytes: Uint8Array, subject: string) => void;
}

/** After so many bytes the session asks the server to confirm them. */
const confirmBytes = 256 * 1024;
/** By then the server has left a ping unanswered for a whole tick. */
const overdueTicks = 2;

/** A connection on which the server has let the node in. */
export class NatsSession {
  /** Resolves when the connection is over, with the reason if one is known. */
  readonly ended: Promise<unknown>;
  /** While this is set, the session drops what it gets, since another one serves the node. */
  isMuted = false;
  /** The client forgets this when the connection ends. */
  #info: ServerInfo | undefined;
  #fault: Error | undefined;
  readonly #channels = new Map<string, Subscription>();
  #hasBegun = false;
  #published = 0;
  #asked = 0;
  #confirmed = 0;
  #silentTicks = 0;

  /** It calls `overdue` at each tick while {@link isOverdue} holds. */
  constructor(
    private readonly connection: NatsConnection,
    readonly server: NatsServer,
    private readonly interest: Interest,
    private readonly overdue: (session: NatsSession) => void,
  ) {
    this.#info = connection.info;
    const timer = startTicks((weight) => this.#tick(weight));
    this.ended = connection.closed().then((error) => {
      clearInterval(timer);
      return this.#fault ?? error;
    });
    void this.#watchErrors();
  }

  /** The server's `max_payload`. */
  get payloadBytesMax(): number {
    return (this.connection.info ?? this.#info)?.max_payload ?? payloadBytesMin;
  }

  /** Bytes that the server may not have taken yet. */
  get backlog(): number {
    return this.#published - this.#confirmed;
  }

  /** True while the server owes an answer for over a second, and delivers no message. */
  get isOverdue(): boolean {
    return this.#silentTicks >= overdueTicks;
  }

  /** The servers of this one's cluster, as it announces them. They get the same credentials, so TLS stays required. */
  get cluster(): NatsServer[] {
    const info = this.#info;
    const tls = this.server.tls ?? (info?.tls_required === true ? {} : undefined);
    return (info?.connect_urls ?? []).map((address) => ({ ...this.server, address, tls }));
  }

  /** Subscribes, and tries the permissions. If the server objects, closes the connection and rejects. */
  async begin(): Promise<void> {
    for (const subject of this.interest.subscriptions) this.#subscribe(subject);
    for (const subject of this.interest.publications) this.publish(subject, new Uint8Array(0));
    if (this.payloadBytesMax < payloadBytesMin) {
      this.fail(new Error(`its max_payload is ${this.payloadBytesMax}: set at least ${payloadBytesMin}`));
    }
    if (!(await this.roundTrip())) this.fail(new Error('it did not confirm the subscriptions'));
    // the server's objections came before its answer, but the client hands them over later
    await nextTurn();
    if (this.#fault !== undefined) throw this.#fault;
    this.#hasBegun = true;
  }

  /** Subscribes to the node's present channels, and to no other. */
  follow(): void {
    if (this.connection.isClosed()) return;
    for (const [subject, subscription] of this.#channels) {
      if (!this.interest.channels.includes(subject) && this.#channels.delete(subject)) subscription.unsubscribe();
    }
    for (const subject of this.interest.channels)
      this.#channels.getOrInsertComputed(subject, () => this.#subscribe(subject));
  }

  #subscribe(subject: string): Subscription {
    return this.connection.subscribe(subject, {
      callback: (error, message) => {
        this.#silentTicks = 0;
        if (error === null && !this.isMuted) this.interest.take(message.data, message.subject);
      },
    });
  }

  /** Publishes bytes that nobody will change. If nobody subscribes, the server may say so on the subject `reply`. */
  publish(subject: string, bytes: Uint8Array, reply = ''): void {
    if (this.connection.isClosed()) return;
    this.connection.publish(subject, bytes, { reply });
    this.#published += subject.length + bytes.length;
    if (this.#published - this.#asked >= confirmBytes) void this.#confirm();
  }

  /** Resolves with true when the server has everything so far, and with false if it does not say so in time. */
  roundTrip(): Promise<boolean> {
    return within(loginMillisMax, Promise.race([this.#confirm(), this.ended.then(() => false)]), false);
  }

  /** Closes the connection at once. */
  close(): Promise<void> {
    return this.connection.close();
  }

  async #confirm(): Promise<boolean> {
    const published = (this.#asked = this.#published);
    try {
      await this.connection.flush();
    } catch {
      return false;
    }
    this.#confirmed = published;
    this.#silentTicks = 0;
    return true;
  }

  #tick(weight: number): void {
    this.#info = this.connection.info ?? this.#info;
    this.#silentTicks += weight;
    if (this.#silentTicks < silentTicksMax) void this.#confirm();
    else this.fail(new Error(`silent for ${silentMillisMax / 1000} s`));
    if (this.#hasBegun && this.isOverdue && this.#fault === undefined) this.overdue(this);
  }

  /**
   * An error ends the session: a server that withdraws a permission drops the subscription for good. But a node can do
   * without a channel for which the server has no room.
   */
  async #watchErrors(): Promise<void> {
    for await (const status of this.connection.status()) {
      if (status.type !== 'error') continue;
      if (!this.#hasBegun || !/maximum subscriptions/i.test(status.error.message)) this.fail(status.error);
    }
  }

  /** Ends the session for this reason. */
  fail(error: Error): void {
    this.#fault ??= error;
    void this.close();
  }
}
