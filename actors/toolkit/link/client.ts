/**
 * The link of a process that holds no replica. It sends its batches as requests from outside the group, and the oldest
 * replica sends the results back. The process also joins a group that carries no messages. That group's status tells it
 * when it is cut off.
 */
import { type Ref, spawnStateless, stop } from 'nact';
import {
  domain,
  type Environment,
  environment,
  groupRef,
  type GroupRef,
  multicast,
  RequestRefused,
  spawnMember,
  type View,
} from '../../groups/api/index.js';
import { nextNumber } from '../base/numbers.js';
import { ignore } from '../base/waiting.js';
import { BatchLink } from './batches.js';
import { type Machine, skewMillisMax } from './machine.js';
import type { EncodedOperations } from './operations.js';
import type { ClientUpdate, ToolMessage } from './sessions.js';

/** Calls fail if no replica has answered a handshake for this long, in milliseconds. */
const patienceMillis = 10_000;
/** The pause before another attempt to begin a session, in milliseconds. */
const pauseMillis = 500;
/** Results are confirmed with the next batch, or after this time, in milliseconds. */
const confirmMillis = 20;
/** The most bytes that are sent and have no result yet. It leaves most of the node's queue to other requests. */
const sentBytesMax = 16 * 1024 * 1024;

/** A link that reaches the state machine in other processes. */
export class ClientLink<M extends Machine> extends BatchLink<M> {
  protected readonly member: GroupRef<never>;
  readonly #target: GroupRef<ToolMessage>;
  /** The same group with a shorter timeout, for handshakes. */
  readonly #handshakeTarget: GroupRef<ToolMessage>;
  readonly #inbox: Ref<ClientUpdate>;
  #replicas: readonly string[] = [];
  #domainView = 0;
  /** The id of this node in its last view. */
  #node: string | undefined;
  #isHandshaking = false;
  #received = 0;
  #isConfirming = false;
  /** The group's time in the last update, less this process's clock then. */
  #clockOffset = 0;

  constructor(
    env: Environment,
    group: string,
    private readonly durable: boolean,
  ) {
    super(env, group);
    const { system } = env;
    // the default timeout waits for a process that stalls
    this.#target = groupRef(system, group);
    this.#handshakeTarget = groupRef(system, group, { timeout: patienceMillis });
    this.member = spawnMember(system, ignore, `${group}+clients`);
    this.#inbox = spawnStateless(
      system,
      (update: ClientUpdate) => this.#read(update),
      `${group}+inbox${nextNumber(this.env)}`,
    );
    this.follow(this.member);
    const watching = domain(system).views.subscribe(({ number }) => this.#takeDomain(number));
    this.listeners.add({ confirmed: () => this.#confirmSoon(), ended: () => watching.unsubscribe() });
  }

  override get clockOffset(): number {
    return this.#clockOffset > skewMillisMax ? this.#clockOffset : 0;
  }

  protected override get hasRoom(): boolean {
    return super.hasRoom && this.calls.sent.bytes < sentBytesMax;
  }

  override leave(): Promise<void> {
    const { session } = this;
    if (session !== undefined) this.attempt(() => multicast(this.#target, ['end', [session]]), ignore);
    if (!this.env.isStopped()) stop(this.#inbox);
    return super.leave();
  }

  protected transmit(session: string, number: number, ops: EncodedOperations): void {
    multicast(this.#target, ['batch', session, number, ops, this.#received, this.#inbox]).delivered.catch(
      (error: Error) => session === this.session && this.#beginAnew(error.message),
    );
  }

  protected viewed({ previous, members, rank }: View): void {
    this.#node = members[rank]?.id;
    if (previous === null) this.#beginAnew('this process has joined the domain anew');
  }

  #beginAnew(why: string): void {
    this.close(why);
    this.#sendHandshake();
  }

  /** False between the end of an incarnation of this node and its first view in the next. */
  #isCurrentNode(node: string | undefined): node is string {
    return !this.over && node === domain(this.env.system).self;
  }

  #sendHandshake(): void {
    const node = this.#node;
    if (this.#isHandshaking || this.session !== undefined || !this.#isCurrentNode(node)) return;
    const session = `${node}@c${nextNumber(this.env)}`;
    const again = () => this.#sendHandshake();
    const welcomed = () => {
      this.#isHandshaking = false;
      if (!this.#isCurrentNode(node)) return again();
      this.#received = 0;
      this.open(session);
    };
    const failed = (error: Error) => {
      this.#isHandshaking = false;
      const lack = environment(this.env.system).isScript ? 'in a script' : 'with replica: false';
      if (!(error instanceof RequestRefused))
        error.message += `; ${lack}, another process must open this tool with a replica`;
      if (this.#isCurrentNode(node) && this.state === 'active') {
        this.env.warn('no replica', error.message);
        this.fail(error, error instanceof RequestRefused);
      }
      this.env.after(pauseMillis, again);
    };
    this.attempt(() => {
      multicast(this.#handshakeTarget, ['hello', session, this.#inbox, this.#domainView, this.durable]).delivered.then(
        welcomed,
        failed,
      );
      this.#isHandshaking = true;
    }, again);
  }

  #takeDomain(number: number): void {
    if (this.over) return;
    const before = this.#replicas;
    this.#domainView = number;
    this.#replicas = domain(this.env.system).groups.find(({ name }) => name === this.group)?.members ?? [];
    const stayed = before.filter((id) => this.#replicas.includes(id)).length;
    if (stayed === before.length) return;
    if (stayed === 0) this.#beginAnew('no process with a replica is left');
    // those that stay may never have got the state: then they answer that they do not know the session
    else this.#confirmSoon();
  }

  #read([session, first, results, time]: ClientUpdate): void {
    if (session !== this.session) return;
    if (time !== undefined) this.#clockOffset = time - this.env.now();
    if (results === null) return this.#beginAnew('the group has begun anew, or too much has waited for this process');
    if (first > this.#received) return this.#beginAnew('this process has fallen too far behind');
    const fresh = results.slice(this.#received - first);
    this.#received += fresh.length;
    this.receive(session, fresh);
    this.#confirmSoon();
  }

  #confirmSoon(): void {
    if (this.#isConfirming) return;
    this.#isConfirming = true;
    this.env.after(confirmMillis, () => {
      this.#isConfirming = false;
      this.attempt(
        () => this.isCurrent && this.sendBatch([]),
        () => this.#confirmSoon(),
      );
    });
  }
}
