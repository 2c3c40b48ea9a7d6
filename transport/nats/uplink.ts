/**
 * Keeps a node connected to one of its servers, for as long as it runs.
 *
 * The client could reconnect by itself. But it waits until a silent server has taken all that was written, tells nobody
 * why an attempt failed, and does not renew a subscription that a server once denied.
 *
 * A node leaves a silent server as soon as another one would serve it. If none would, the fault may be the node's own
 * network, and the session keeps all its time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { TransportError } from '../errors.js';
import type { Keyring } from '../keyring.js';
import { Backoff } from '../waiting.js';
import type { Reporter } from '../reporter.js';
import { explain, hintFor, logIn, type NatsClient } from './client.js';
import type { NatsSettings, NatsServer } from './nats-options.js';
import { NatsSession, type Interest } from './session.js';

/** Pauses between rounds of attempts. The nodes of a restarted server must all be back well within a detector's timeout. */
const pauseMillisMin = 20;
const pauseMillisMax = 250;
/** While its server is silent, a node begins to try so many others each second. */
const trialsPerTick = 4;
/** A trial's message has this long to reach the node, beyond the time that the trial has taken. */
const echoMillisMin = 100;

/** What a node is opened with. */
export interface NatsSetup {
  readonly client: NatsClient;
  readonly settings: NatsSettings;
  readonly domain: string;
  readonly keyring: Keyring | undefined;
  readonly reporter: Reporter;
}

/** A node's connection to NATS, over whichever server it has at the moment. */
export class Uplink {
  /** Undefined while the node has no server. */
  session: NatsSession | undefined;
  /** How often the node has lost its server. */
  losses = 0;
  readonly #closing = new AbortController();
  /** The addresses that are being tried in place of a silent server. */
  readonly #onTrial = new Set<string>();
  /** The server for which the node has left a silent one. */
  #successor: NatsServer | undefined;

  constructor(
    private readonly setup: NatsSetup,
    readonly interest: Interest,
  ) {}

  /** Connects. Rejects with a {@link TransportError} if no server serves the node. Later, calls `lost` for each loss. */
  async open(lost: (why: string) => void): Promise<NatsSession> {
    const session = await this.#tryEach(shuffled(this.setup.settings.servers));
    if (typeof session === 'string') throw new TransportError(session);
    void this.#keep(session, lost);
    return session;
  }

  /** Gives the server what was published, and closes the connection. */
  async close(): Promise<void> {
    const { session } = this;
    this.#closing.abort();
    await session?.roundTrip();
    await session?.close();
  }

  #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #keep(first: NatsSession, lost: (why: string) => void): Promise<void> {
    let session: NatsSession | undefined = first;
    while (session !== undefined && !this.#isClosed()) {
      this.session = session;
      session.follow();
      const why = `lost ${this.#blame(session.server, await session.ended)}`;
      this.session = undefined;
      if (this.#isClosed()) return;
      this.losses += 1;
      this.setup.reporter.report('nats-lost', `${why}; this node connects again`);
      lost(why);
      session = await this.#replace(session);
    }
    await session?.close();
  }

  /** All known servers but that of a session, in a random order: those of the options, and those that it has announced. */
  #othersThan({ server: own, cluster }: NatsSession): Record<'given' | 'announced', NatsServer[]> {
    const given = new Map(shuffled(this.setup.settings.servers).map((server) => [server.address, server]));
    const announced = shuffled(cluster).filter(({ address }) => !given.has(address) && address !== own.address);
    given.delete(own.address);
    return { given: [...given.values()], announced };
  }

  /** Tries some more servers in place of an overdue session's. */
  #lookAround(session: NatsSession): void {
    const { given, announced } = this.#othersThan(session);
    const untried = [...given, ...announced].filter(({ address }) => !this.#onTrial.has(address));
    for (const server of untried.slice(0, trialsPerTick)) void this.#leaveFor(server, session);
  }

  /** Ends an overdue session if this other server would serve the node. */
  async #leaveFor(server: NatsServer, session: NatsSession): Promise<void> {
    this.#onTrial.add(server.address);
    const serves = await this.#trial(server).then(
      () => true,
      () => false,
    );
    this.#onTrial.delete(server.address);
    if (!serves || session !== this.session || !session.isOverdue) return;
    this.#successor ??= server;
    session.fail(new Error(`silent, while ${server.address} answers`));
  }

  /**
   * Begins a session and ends it again. Rejects if the server objects, or if the uplink closes.
   *
   * A session begins with a message to the node's own subject, and the trial gives that time to arrive. So a server is no
   * longer overdue if only its answers are late, behind what the node itself sends over a slow link.
   */
  async #trial(server: NatsServer): Promise<void> {
    const { signal } = this.#closing;
    const began = performance.now();
    const connection = await logIn(this.setup.client, server, signal);
    const close = (): void => void connection.close();
    signal.addEventListener('abort', close);
    try {
      signal.throwIfAborted();
      await new NatsSession(connection, server, { ...this.interest, take: () => undefined }).begin();
    } finally {
      signal.removeEventListener('abort', close);
      close();
    }
    await sleep(performance.now() - began + echoMillisMin, undefined, { signal });
  }

  /** Tries all known servers until one serves the node or the uplink is closed. */
  async #replace(lost: NatsSession): Promise<NatsSession | undefined> {
    const { reporter } = this.setup;
    const { given, announced } = this.#othersThan(lost);
    // announced addresses come last: they may belong to a network that this node cannot reach
    const all = [...given, lost.server, ...announced];
    const first = this.#successor;
    const servers = first ? [first, ...all.filter(({ address }) => address !== first.address)] : all;
    this.#successor = undefined;
    const backoff = new Backoff(pauseMillisMin, pauseMillisMax);
    let reported = '';
    while (!this.#isClosed()) {
      const session = await this.#tryEach(servers);
      if (typeof session !== 'string') return session;
      if (session !== reported) reporter.report('nats-refused', `${session}; this node keeps trying`);
      reported = session;
      await sleep(backoff.next());
    }
    return undefined;
  }

  /** A session with the first server that serves the node; or a text with the fault of each. */
  async #tryEach(servers: readonly NatsServer[]): Promise<NatsSession | string> {
    const faults: string[] = [];
    for (const server of servers) {
      try {
        const connection = await logIn(this.setup.client, server, this.#closing.signal);
        const session = new NatsSession(connection, server, this.interest, (own) => this.#lookAround(own));
        await session.begin();
        return session;
      } catch (error) {
        faults.push(this.#blame(server, error) + hintFor(error));
      }
    }
    return `cannot use ${faults.join('; ')}`;
  }

  #blame({ address }: NatsServer, error: unknown): string {
    return `NATS server ${address}: ${explain(this.setup.client, error, this.setup.settings.subject)}`;
  }
}

/** The same servers in a random order, so that nodes spread over them. */
function shuffled(servers: readonly NatsServer[]): NatsServer[] {
  const drawn = servers.map((server) => ({ server, rank: Math.random() }));
  return drawn.sort((a, b) => a.rank - b.rank).map(({ server }) => server);
}
