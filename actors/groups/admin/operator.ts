/**
 * The client of the admin RPC: it picks a node for each request, and fails over to the next. It works alike outside a
 * domain and within a node, since it knows the domain only through an {@link AdminChannel}.
 *
 * It never sends a change to a second node if the first may have received it.
 */
import type { Incarnation } from '../../../lib/ids.js';
import type { AdminRpc } from '../../../lib/inspection/admin-rpc.js';
import { type Config, type NodeInfo, nodeOf } from '../../../lib/membership/configuration.js';
import { sleep } from '../host/runtime/sleep.js';
import {
  type Action,
  type AdminAnswer,
  failures,
  reads,
  type AdminRequest,
  RequestFailed,
  type AdminActions,
} from './requests.js';
import { type SessionClock, type Identity, AdminSession } from './session.js';
import { decodeShown, encodeShown } from './values.js';

/** How long an operator waits by default for a node, and then for its answer, in milliseconds. */
const waitMillis = 20_000;
/** A node gets this long to answer a handshake before the next one is asked, in milliseconds. */
const handshakeMillis = 2000;
/** The interval for polling the configuration, in milliseconds. */
const pollMillis = 25;
/** A session that was idle for this many milliseconds is not reused, since the node may forget it at any time. */
const staleMillis = 20_000;

/** An operator's connection to a domain. */
export interface AdminChannel {
  readonly identity: Identity;
  readonly clock: SessionClock;
  /** The latest configuration of the domain that is known here. */
  config(): Config | null;
  /** Why no configuration is known. `refused` ends the wait for one. */
  whyUnknown(): RequestFailed;
  /** Nodes with lower numbers are asked first. */
  distance(node: NodeInfo): number;
  send(to: NodeInfo, message: Omit<AdminRpc, 'proof'>): void;
}

/** Sends admin requests to the nodes of a domain, over one session for each node. */
export class Operator {
  readonly #sessions = new Map<Incarnation, AdminSession>();
  /** The last call to each node. The next one waits for it. */
  readonly #turns = new Map<Incarnation, Promise<unknown>>();
  /** The node that has answered last. Asking it first keeps the pages of a list at one node. */
  #last: Incarnation | undefined;
  #opened = 0;
  #isClosed = false;

  constructor(private readonly channel: AdminChannel) {}

  /** Asks a node that has the group for an action. Rejects with {@link RequestFailed}. */
  ask<A extends Action>(
    group: string | null,
    action: A,
    args: AdminActions[A]['args'],
    wait?: number,
  ): Promise<AdminActions[A]['answer']> {
    return this.send({ group, action, args }, wait) as Promise<AdminActions[A]['answer']>;
  }

  /** As {@link ask}, for any action. */
  async send(request: AdminRequest, wait = waitMillis): Promise<unknown> {
    const { clock } = this.channel;
    await this.domain(wait);
    for (const end = clock.now() + wait; ; await this.#pause()) {
      const errors: RequestFailed[] = [];
      for (const node of this.#nodesFor(await this.domain(wait), request)) {
        try {
          return await this.sendTo(node, request, wait);
        } catch (error) {
          if (!(error instanceof RequestFailed) || (error.code !== 'missing' && error.code !== 'silent')) throw error;
          errors.push(error);
          if (clock.now() >= end) break;
        }
      }
      const worst = errors.reduce((one, other) => (one.code === 'silent' ? one : other));
      if (worst.code !== 'silent' || clock.now() >= end || this.#isClosed) throw worst;
    }
  }

  /** Sends a request to one node, after the earlier ones to that node. */
  sendTo(node: NodeInfo, request: AdminRequest, wait = waitMillis): Promise<unknown> {
    const { incarnation } = node;
    const call = () => this.#call(node, request, wait);
    const turn = (this.#turns.get(incarnation) ?? Promise.resolve()).then(call, call);
    this.#turns.set(incarnation, turn);
    return turn.finally(() => this.#turns.get(incarnation) === turn && this.#turns.delete(incarnation));
  }

  /** Resolves with the configuration, as soon as one is known. Rejects with {@link RequestFailed}. */
  async domain(wait = waitMillis): Promise<Config> {
    const { channel } = this;
    for (const end = channel.clock.now() + wait; ; await this.#pause()) {
      const config = channel.config();
      if (config !== null) return config;
      const why = channel.whyUnknown();
      if (why.code === 'refused' || channel.clock.now() >= end || this.#isClosed) throw why;
    }
  }

  /** Takes in a message of a node. */
  take(source: Incarnation, { session, said }: AdminRpc): void {
    const known = this.#sessions.get(source);
    if (known?.number === session) known.take(said);
  }

  /** Ends all sessions. Requests that are under way fail. */
  close(): void {
    this.#isClosed = true;
    for (const session of this.#sessions.values()) session.close();
    this.#sessions.clear();
  }

  #pause(): Promise<void> {
    return sleep(this.channel.clock, pollMillis);
  }

  /** The nodes that may take a request, the best first. Throws if there are none. */
  #nodesFor(config: Config, { group, action }: AdminRequest): NodeInfo[] {
    const members = (config.groups.get(group ?? '')?.members ?? []).flatMap(({ node }) => nodeOf(config, node) ?? []);
    const able = group === null || (action === 'group.delete' && members.length === 0) ? config.nodes : members;
    if (able.length === 0) throw new RequestFailed('missing', `no node has a member of '${String(group)}'`);
    const rank = (node: NodeInfo): number => this.channel.distance(node) - (node.incarnation === this.#last ? 0.5 : 0);
    return able.toSorted((one, other) => rank(one) - rank(other));
  }

  async #call(node: NodeInfo, request: AdminRequest, wait: number): Promise<unknown> {
    const session = await this.#sessionWith(node, Math.min(wait, handshakeMillis));
    const bytes = await session.call(encodeShown(request), wait).catch((error: unknown) => {
      if (!(error instanceof RequestFailed) || error.code !== 'uncertain') throw error;
      if (reads.has(request.action)) throw new RequestFailed('silent', error.message);
      const advice = 'it may have made the change, so look before you repeat it';
      throw new RequestFailed('uncertain', `${error.message}; ${advice}`);
    });
    const answer = decodeShown(bytes) as AdminAnswer | null;
    if (answer?.ok !== true)
      throw new RequestFailed(failures.find((code) => code === answer?.code) ?? 'failed', String(answer?.why));
    this.#last = node.incarnation;
    return answer.value;
  }

  async #sessionWith(node: NodeInfo, millis: number): Promise<AdminSession> {
    const { channel } = this;
    if (this.#isClosed) throw new RequestFailed('silent', 'the operator has ended');
    for (const [other, session] of this.#sessions) {
      const isFree = other === node.incarnation || !this.#turns.has(other);
      if (isFree && (session.isOver || channel.clock.now() - session.usedAt > staleMillis))
        this.#sessions.delete(other);
    }
    const known = this.#sessions.get(node.incarnation);
    if (known) return known;
    const id = this.#opened++;
    const session = new AdminSession(id, node.id, channel.clock, (said) => channel.send(node, { session: id, said }));
    this.#sessions.set(node.incarnation, session);
    await session.open(channel.identity, millis);
    return session;
  }
}
