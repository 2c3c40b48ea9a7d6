/**
 * Runs an observer (`lib/looking/onlooker.ts`) on a real transport: sends its polls when they are due, and feeds it the
 * packets that arrive.
 */
import { shownKeptFor } from '../../lib/limits.js';
import { addressesOf, ask, createOnlooker, errandTo, overhearPacket } from '../../lib/looking/onlooker.js';
import type { Onlooker } from '../../lib/looking/onlooker.js';
import { hearsNode } from '../../lib/looking/operator.js';
import { versions } from '../../lib/membership/protocol.js';
import type { DomainState } from '../../lib/membership/state.js';
import type { Transport } from '../../transport/transport.js';
import { type HeldKeys, holdKeys } from '../host/keys.js';
import { resolveOptions } from '../host/options.js';
import { systemRuntime } from '../host/runtime.js';
import { openTransport } from '../node/transport-opening.js';
import { type Line, Operator } from '../operating/operator.js';
import { RequestFailed } from '../operating/requests.js';
import type { GroupsOptions } from '../types/options.js';
import type { Vantage } from './vantage.js';

/** Time between two checks whether a question is due, in milliseconds. */
const tickMillis = 50;

/** An onlooker that runs. */
export interface Lookout {
  readonly onlooker: Onlooker;
  /** Asks the nodes to read or change data. */
  readonly operator: Operator;
  readonly phase: () => Vantage['phase'];
  /** The onlooker's clock. */
  readonly now: () => number;
  /** Resolves when the transport is open. Rejects if it cannot be opened, as `ready` does. */
  readonly opened: Promise<void>;
  readonly close: () => Promise<void>;
}

/** Who looks, and what it wants to be told. */
export interface LookoutUser {
  readonly isOperator?: boolean;
  readonly packet?: (bytes: Uint8Array) => void;
  readonly state?: (state: DomainState) => void;
}

/** Starts an onlooker. Uses only the options for its address and its protection. Throws {@link InvalidOption}. */
export function openLookout(given: GroupsOptions, { isOperator = false, ...user }: LookoutUser): Lookout {
  const options = resolveOptions(given);
  const { domain, name, metadata, logger } = options;
  const runtime = systemRuntime();
  const onlooker = createOnlooker(
    { domain, name, metadata, incarnation: runtime.incarnation(), versions, isOperator },
    runtime.now(),
  );
  let transport: Transport | undefined;
  let keys: HeldKeys | undefined;
  let phase: Vantage['phase'] = 'opening';
  let timer: NodeJS.Timeout | undefined;
  let reached = '';
  const operator = new Operator({
    ...knowledgeOf(onlooker, runtime),
    send: ({ address, incarnation }, message) => transport?.stream(address, errandTo(onlooker, incarnation, message)),
  });

  function take(bytes: Uint8Array, from: string): void {
    user.packet?.(bytes);
    if (overhearPacket(onlooker, bytes, from, runtime.now()) && onlooker.state !== null) user.state?.(onlooker.state);
    for (const { source, errand } of onlooker.errands.splice(0)) operator.take(source, errand);
  }

  function tick(): void {
    const addresses = addressesOf(onlooker);
    if (addresses.join() !== reached) transport?.setNodes(addresses);
    reached = addresses.join();
    for (const { to, bytes } of ask(onlooker, runtime.now())) {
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
    onlooker,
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

/** What an operator learns of the domain from an onlooker. */
function knowledgeOf(onlooker: Onlooker, clock: Line['clock']): Omit<Line, 'send'> {
  const { domain, name, metadata } = onlooker.options;
  return {
    identity: { name, metadata },
    clock,
    state: () => onlooker.state,
    whyUnknown() {
      if (onlooker.refusal !== null)
        return new RequestFailed('refused', `the nodes' authorize refuses this command: ${onlooker.refusal}`);
      const silence = `no node of domain '${domain}' answers`;
      const older = 'its nodes wait to form it, or run an older version of nact-groups, which ignores this request';
      if (hearsNode(onlooker)) return new RequestFailed('outdated', `${silence}: ${older}`);
      return new RequestFailed('silent', `${silence}: does one run, with the same transport and key?`);
    },
    distance({ incarnation }) {
      const node = onlooker.nodes.get(incarnation);
      if (!node?.shown || clock.now() - node.shownAt > shownKeptFor) return 2;
      return node.shown.lack === '' ? 0 : 3;
    },
  };
}
