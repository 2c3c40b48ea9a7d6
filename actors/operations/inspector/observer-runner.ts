/**
 * Runs an observer (`lib/inspection/observer.ts`) on a real transport: sends its polls when they are due, and feeds it
 * the packets that arrive.
 */
import { shownKeptFor } from '../../../lib/limits.js';
import { addressesOf, ask, adminRpcTo, overhearPacket, Observer } from '../../../lib/inspection/observer.js';
import { hearsNode, versionFault } from '../../../lib/inspection/operator.js';
import type { Transport, TransportHandlers } from '../../../transport/transport.js';
import { type HeldKeys, holdKeys } from '../../groups/host/options/keys.js';
import { resolveOptions } from '../../groups/host/options/options.js';
import { systemRuntime } from '../../groups/host/runtime/runtime.js';
import { openTransport } from '../../groups/node/transport-opening.js';
import { Operator } from '../../groups/admin/operator.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import type { GroupsOptions } from '../../groups/types/options.js';
import type { DomainSnapshot } from './format.js';
import type { Told } from './vantage.js';

/** Time between two checks whether a poll is due, in milliseconds. */
const tickMillis = 50;

/** An observer that runs. */
export class ObserverRunner {
  readonly observer: Observer;
  /** Asks the nodes to read or change data. */
  readonly operator: Operator;
  /** Resolves when the transport is open. Rejects if it cannot be opened, as `ready` does. */
  readonly opened: Promise<void>;
  phase: DomainSnapshot['phase'] = 'opening';
  /** Gets the packets and the configurations. */
  told: Told | undefined;
  readonly #runtime = systemRuntime();
  #transport: Transport | undefined;
  #keys: HeldKeys | undefined;
  #timer: NodeJS.Timeout | undefined;
  #reached = '';
  /** The transport's last complaint, as the end of an error's text. */
  #complaint = '';

  /** Uses only the options for its address and its protection. Throws {@link InvalidOption}. */
  constructor(given: GroupsOptions, { isOperator = false } = {}) {
    const options = resolveOptions(given);
    const { domain, name, metadata } = options;
    const clock = this.#runtime;
    const incarnation = clock.incarnation();
    const observer = new Observer({ domain, name, metadata, incarnation, isOperator }, clock.now());
    this.observer = observer;
    this.operator = new Operator({
      identity: { name, metadata },
      clock,
      config: () => observer.config,
      whyUnknown: () => {
        if (observer.refusal !== null)
          return new RequestFailed('refused', `the nodes' authorize refuses this command: ${observer.refusal}`);
        const fault = versionFault(observer, clock.now());
        if (fault !== null) return new RequestFailed('refused', fault);
        const silence = `no node of domain '${domain}' answers`;
        if (hearsNode(observer)) return new RequestFailed('silent', `${silence}: its nodes wait to form it`);
        const question = 'does one run, with the same transport and key?';
        return new RequestFailed('silent', `${silence}: ${question}${this.#complaint}`);
      },
      distance({ incarnation }) {
        const node = observer.nodes.get(incarnation);
        if (!node?.shown || clock.now() - node.shownAt > shownKeptFor) return 2;
        return node.shown.lack === '' ? 0 : 3;
      },
      send: (to, message) => this.#transport?.stream(to.address, adminRpcTo(observer, to.incarnation, message)),
    });
    this.opened = this.#open(options);
    this.opened.catch(() => (this.phase = 'refused'));
  }

  /** The observer's clock. */
  readonly now = (): number => this.#runtime.now();

  readonly close = async (): Promise<void> => {
    this.phase = 'left';
    clearInterval(this.#timer);
    this.operator.close();
    this.#keys?.close();
    await this.#transport?.close();
  };

  async #open(options: ReturnType<typeof resolveOptions>): Promise<void> {
    const { keys, logger } = options;
    if (keys !== undefined) this.#keys = await holdKeys(keys, (why) => void logger.warn(why));
    const handlers: TransportHandlers = {
      datagram: this.#take,
      stream: this.#take,
      streamDown: () => undefined,
      error: ({ message }) => {
        this.#complaint = ` The transport says: ${message}`;
        logger.warn(`transport: ${message}`);
      },
      tooLarge: () => undefined,
      moved: (why) => void logger.warn(`${why}: the domain cannot be observed any more`),
    };
    this.#transport = await openTransport(options, this.#keys?.ring, handlers, true);
    if (this.phase === 'left') return this.#transport.close();
    this.phase = 'running';
    this.#timer = setInterval(() => this.#tick(), tickMillis);
    this.#tick();
  }

  readonly #take = (bytes: Uint8Array, from: string): void => {
    const { observer, operator, told } = this;
    told?.packet(bytes);
    if (overhearPacket(observer, bytes, from, this.now()) && observer.config !== null) told?.state(observer.config);
    for (const { source, adminRpc } of observer.adminRpcs.splice(0)) operator.take(source, adminRpc);
  };

  #tick(): void {
    const addresses = addressesOf(this.observer);
    if (addresses.join() !== this.#reached) this.#transport?.setNodes(addresses);
    this.#reached = addresses.join();
    for (const { to, bytes } of ask(this.observer, this.now())) {
      if (to === null) this.#transport?.multicast(bytes);
      else this.#transport?.unicast(to, bytes);
    }
  }
}
