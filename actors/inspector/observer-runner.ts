/**
 * Runs an observer (`lib/inspection/observer.ts`) on a real transport: sends its polls when they are due, and feeds it
 * the packets that arrive.
 */
import { shownKeptFor } from '../../lib/limits.js';
import { addressesOf, ask, adminRpcTo, overhearPacket, Observer } from '../../lib/inspection/observer.js';
import { hearsNode } from '../../lib/inspection/operator.js';
import { versions } from '../../lib/membership/protocol.js';
import type { Config } from '../../lib/membership/configuration.js';
import type { Transport } from '../../transport/transport.js';
import { type HeldKeys, holdKeys } from '../host/options/keys.js';
import { resolveOptions } from '../host/options/options.js';
import { systemRuntime } from '../host/runtime/runtime.js';
import { openTransport } from '../node/transport-opening.js';
import { type AdminChannel, Operator } from '../operating/operator.js';
import { RequestFailed } from '../operating/requests.js';
import type { GroupsOptions } from '../types/options.js';
import type { Vantage } from './vantage.js';

/** Time between two checks whether a poll is due, in milliseconds. */
const tickMillis = 50;

/** An observer that runs. */
export interface ObserverRunner {
  readonly observer: Observer;
  /** Asks the nodes to read or change data. */
  readonly operator: Operator;
  readonly phase: () => Vantage['phase'];
  /** The observer's clock. */
  readonly now: () => number;
  /** Resolves when the transport is open. Rejects if it cannot be opened, as `ready` does. */
  readonly opened: Promise<void>;
  readonly close: () => Promise<void>;
}

/** The observer's role, and the callbacks for packets and configurations. */
export interface ObserverRunnerUser {
  readonly isOperator?: boolean;
  readonly packet?: (bytes: Uint8Array) => void;
  readonly state?: (config: Config) => void;
}

/** Starts an observer. Uses only the options for its address and its protection. Throws {@link InvalidOption}. */
export function openObserverRunner(
  given: GroupsOptions,
  { isOperator = false, ...user }: ObserverRunnerUser,
): ObserverRunner {
  const options = resolveOptions(given);
  const { domain, name, metadata, logger } = options;
  const runtime = systemRuntime();
  const observer = new Observer(
    { domain, name, metadata, incarnation: runtime.incarnation(), versions, isOperator },
    runtime.now(),
  );
  let transport: Transport | undefined;
  let keys: HeldKeys | undefined;
  let phase: Vantage['phase'] = 'opening';
  let timer: NodeJS.Timeout | undefined;
  let reached = '';
  const operator = new Operator({
    ...knowledgeOf(observer, runtime),
    send: ({ address, incarnation }, message) => transport?.stream(address, adminRpcTo(observer, incarnation, message)),
  });

  function take(bytes: Uint8Array, from: string): void {
    user.packet?.(bytes);
    if (overhearPacket(observer, bytes, from, runtime.now()) && observer.config !== null) user.state?.(observer.config);
    for (const { source, adminRpc } of observer.adminRpcs.splice(0)) operator.take(source, adminRpc);
  }

  function tick(): void {
    const addresses = addressesOf(observer);
    if (addresses.join() !== reached) transport?.setNodes(addresses);
    reached = addresses.join();
    for (const { to, bytes } of ask(observer, runtime.now())) {
      if (to === null) transport?.multicast(bytes);
      else transport?.unicast(to, bytes);
    }
  }

  async function open(): Promise<void> {
    if (options.keys !== undefined) keys = await holdKeys(options.keys, (why) => void logger.warn(why));
    transport = await openTransport(options, keys?.ring, {
      datagram: take,
      stream: take,
      streamDown: () => undefined,
      error: (error) => void logger.warn(`transport: ${error.message}`),
      tooLarge: () => undefined,
      moved: (why) => void logger.warn(`${why}: the domain cannot be observed any more`),
    });
    if (phase === 'left') return transport.close();
    phase = 'running';
    timer = setInterval(tick, tickMillis);
    tick();
  }

  const opened = open();
  opened.catch(() => (phase = 'refused'));
  return {
    observer,
    operator,
    phase: () => phase,
    now: () => runtime.now(),
    opened,
    async close() {
      phase = 'left';
      clearInterval(timer);
      operator.close();
      keys?.close();
      await transport?.close();
    },
  };
}

/** What an operator learns of the domain from an observer. */
function knowledgeOf(observer: Observer, clock: AdminChannel['clock']): Omit<AdminChannel, 'send'> {
  const { domain, name, metadata } = observer.options;
  return {
    identity: { name, metadata },
    clock,
    config: () => observer.config,
    whyUnknown() {
      if (observer.refusal !== null)
        return new RequestFailed('refused', `the nodes' authorize refuses this command: ${observer.refusal}`);
      const silence = `no node of domain '${domain}' answers`;
      const older = 'its nodes wait to form it, or run an older version of nact-groups, which ignores this request';
      if (hearsNode(observer)) return new RequestFailed('outdated', `${silence}: ${older}`);
      return new RequestFailed('silent', `${silence}: does one run, with the same transport and key?`);
    },
    distance({ incarnation }) {
      const node = observer.nodes.get(incarnation);
      if (!node?.shown || clock.now() - node.shownAt > shownKeptFor) return 2;
      return node.shown.lack === '' ? 0 : 3;
    },
  };
}
