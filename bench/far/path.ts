/** The path between two sites, and a wrapper that puts a transport at its end. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TransportFactory, TransportHandlers } from '../../actors/index.js';

/** What a path does to packets. */
export interface Path {
  /** Milliseconds one way. */
  readonly delay: number;
  /** Each packet takes up to this share of the delay more or less. */
  readonly jitter: number;
  /** The share of packets that are lost. */
  readonly loss: number;
}

/** Draws the delay of one packet. */
export function delayOn({ delay, jitter }: Path): number {
  return delay * (1 + jitter * (2 * Math.random() - 1));
}

/** Draws whether one packet is lost. */
export function isLostOn({ loss }: Path): boolean {
  return Math.random() < loss;
}

/**
 * Delays all that a transport receives. Datagrams overtake each other, and some are lost. A lost message of a stream
 * comes a round trip later, and holds up those behind it.
 */
export function behind(path: Path, open: TransportFactory): TransportFactory {
  const lines = new Map<string, Promise<void>>();
  function inOrder(from: string, tell: () => void): void {
    const arrival = sleep(delayOn(path) + (isLostOn(path) ? 2 * path.delay : 0));
    lines.set(from, Promise.all([lines.get(from), arrival]).then(tell));
  }
  return async (domain, handlers, ...rest) => {
    const delayed: TransportHandlers = {
      ...handlers,
      datagram(bytes, from) {
        if (!isLostOn(path)) setTimeout(() => handlers.datagram(bytes, from), delayOn(path));
      },
      stream: (bytes, from) => inOrder(from, () => handlers.stream(bytes, from)),
      streamDown: (to, why, wasUp) => inOrder(to, () => handlers.streamDown(to, why, wasUp)),
    };
    const transport = await open(domain, delayed, ...rest);
    const probe = transport.probe.bind(transport);
    transport.probe = async (to) => sleep(2 * path.delay, await probe(to));
    return transport;
  };
}
