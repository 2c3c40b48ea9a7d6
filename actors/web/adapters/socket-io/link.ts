/** What the namespaces of one Socket.IO server share: its place among the servers, its format, and its sessions. */
import { randomBytes } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { environment } from '../../../groups/api/index.js';
import type { OnNode } from '../node.js';
import { type Command, type RecoveryRpc, isRecoveryRpc, noNamespace } from './commands.js';
import { Format, type Parser } from './format.js';
import { SessionRecovery } from './recovery/recovery.js';
import type { ServerAnswer, Answering, LocalServer, ServerRequest, Servers } from './servers.js';
import type { RunRpc } from './recovery/handover.js';

/** The parts of Socket.IO's server that an adapter uses. */
export interface SocketIoServer {
  readonly opts: {
    readonly parser?: Parser;
    readonly connectionStateRecovery?: { readonly maxDisconnectionDuration: number };
    readonly pingInterval?: number;
    readonly pingTimeout?: number;
  };
}

/** The adapter of a namespace. `position` is the command's place in the journal, if it has one. */
export interface CommandHandler {
  obey(command: Command, answering: Answering, position: number | undefined): void;
}

/** One server among the others. */
export class ServerLink implements LocalServer {
  /** The adapters of the server, by namespace. */
  readonly adapters = new Map<string, CommandHandler>();
  readonly servers: Servers;
  /** Undefined without `connectionStateRecovery`. */
  readonly recovery: SessionRecovery | undefined;
  readonly #id = randomBytes(6).toString('base64url');
  readonly #format: Format;
  #sent = 0;
  #closing: Promise<void> | undefined;

  constructor(
    private readonly onNode: OnNode<Servers>,
    { opts }: SocketIoServer,
    readonly timeout: number,
    maxBytes: number,
  ) {
    // the defaults of Engine.IO
    const { parser, connectionStateRecovery, pingInterval = 25_000, pingTimeout = 20_000 } = opts;
    this.servers = onNode.opened;
    this.#format = new Format(parser, environment(onNode.system));
    const run: RunRpc = (rpc, take) => this.#gather({ ...rpc, ...noNamespace }, false, timeout, take);
    this.recovery = connectionStateRecovery
      ? new SessionRecovery(this.#id, this.#format, run, {
          maxBytes,
          awayMillis: connectionStateRecovery.maxDisconnectionDuration,
          unnoticedMillis: pingInterval + pingTimeout + timeout,
        })
      : undefined;
    this.servers.add(this);
  }

  /**
   * What a client that connects now has to wait for, if anything. Before the server is in the group, the client would
   * miss broadcasts. While the server closes, the client would lose its session: Socket.IO drops the connection
   * instead.
   */
  get obstacle(): Promise<void> | undefined {
    if (this.#closing) return this.#closing.then(() => setImmediate());
    return this.servers.isReady ? undefined : this.servers.ready();
  }

  /** Sends a command, unless it is local. Returns its position in the journal; `sent` rejects if it was not sent. */
  tell(command: Command): { readonly position?: number | undefined; readonly sent?: Promise<void> } {
    const { local } = command.target.flags;
    if (local && !this.recovery) return {};
    let request: ServerRequest | undefined;
    let fault!: Error;
    try {
      request = this.#requestOf(command, false);
    } catch (error) {
      fault = error instanceof Error ? error : new Error(String(error));
    }
    const position = this.recovery?.record(command, request);
    if (local) return { position };
    return { position, sent: request ? this.servers.tell(this, request) : Promise.reject(fault) };
  }

  /** Sends a command, unless it is local, and passes each result to `take`. Resolves when all are there. */
  async gather(command: Command, take: (result: unknown) => void): Promise<void> {
    const { local, timeout = this.timeout } = command.target.flags;
    if (local) return;
    await this.#gather(command, this.#format.parser !== undefined, timeout, take);
  }

  obey(request: ServerRequest, { give, count }: Answering<ServerAnswer>): void {
    const answering = { give: (result: unknown) => give(this.#answerOf(result, request.isExact)), count };
    const command = this.#format.unpack(request);
    if (isRecoveryRpc(command)) return this.recovery ? this.recovery.handover.serve(command, answering) : count(0);
    const position = this.recovery?.record(command, request);
    const adapter = this.adapters.get(command.namespace);
    // a dynamic namespace exists only where a client has entered it
    if (adapter === undefined) count(0);
    else adapter.obey(command, answering, position);
  }

  noteGap(): void {
    this.recovery?.forget();
  }

  /** Hands the sessions to another server, leaves, and gives the node back. */
  async close(): Promise<void> {
    const leave = (): Promise<void> => this.servers.close(this).finally(this.onNode.release);
    const closed = this.recovery ? this.recovery.close().then(leave) : leave();
    this.#closing = closed.catch(() => undefined);
    await closed;
  }

  #gather(command: Command | RecoveryRpc, isExact: boolean, timeout: number, take: (result: unknown) => void) {
    const request = this.#requestOf(command, isExact);
    return this.servers.gather(this, request, timeout, (result) => take(this.#format.unpackResult(result)));
  }

  #requestOf(command: Command | RecoveryRpc, isExact: boolean): ServerRequest {
    return { ...this.#format.pack(command), stamp: { origin: this.#id, number: ++this.#sent }, isExact };
  }

  #answerOf(result: unknown, isExact: boolean): ServerAnswer {
    try {
      return this.#format.packResult(result, isExact);
    } catch (error) {
      return { fault: String(error) };
    }
  }
}
