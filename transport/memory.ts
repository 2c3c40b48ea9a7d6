/**
 * A network inside one process, for tests and for examples on one page. It has the same interface as a real network, and no sockets.
 *
 * Packets arrive asynchronously, in the order of sending, and each receiver gets bytes of its own. Faults are not a part of
 * the network: a rule beside it looks at each packet and gives a verdict.
 */
import { streamBacklogBytesMax, streamMessageBytesMax } from '../lib/limits.js';
import { checkSize, TransportError } from './errors.js';
import { createReporter, type Reporter } from './reporter.js';
import type { Transport, TransportFactory, TransportHandlers } from './transport.js';

/**
 * A packet on its way from one node to one other; a multicast is a packet to each.
 *
 * @example
 * ```ts
 * const sizes = new Map<string, number>();
 * const count = ({ from, bytes }: Packet) => sizes.set(from, (sizes.get(from) ?? 0) + bytes.length);
 * memoryHub((packet) => (count(packet), { kind: 'pass' }));
 * ```
 */
export interface Packet {
  readonly kind: 'multicast' | 'unicast' | 'stream';
  readonly domain: string;
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
}

/**
 * What becomes of a packet. A stream has no loss: `drop` breaks it, `delay` holds up what follows on it too,
 * `duplicate` does nothing.
 *
 * @example
 * ```ts
 * const slow: Verdict = { kind: 'delay', millis: 50 };
 * memoryHub(({ to }) => (to === 'memory:2' ? slow : { kind: 'pass' }));
 * ```
 */
export type Verdict =
  | { readonly kind: 'pass' }
  | { readonly kind: 'drop' }
  | { readonly kind: 'delay'; readonly millis: number }
  /** Arrives `copies` times in all. */
  | { readonly kind: 'duplicate'; readonly copies: number };

/**
 * Decides about each packet. Must not change its bytes.
 *
 * @example
 * ```ts
 * let isCut = false;
 * const rule: Rule = ({ from, to }) => ({ kind: isCut && (from === 'memory:1') !== (to === 'memory:1') ? 'drop' : 'pass' });
 * const hub = memoryHub(rule);
 * isCut = true; // the first node is alone now
 * ```
 */
export type Rule = (packet: Packet) => Verdict;

/** The verdict of a network without faults. */
export const pass: Verdict = { kind: 'pass' };

/**
 * A network. Opaque: hand it to {@link memory}.
 *
 * @example
 * ```ts
 * const hub: MemoryHub = memoryHub();
 * const nodes = ['a', 'b'].map((name) => start({ name }, groups({ domain: 'test', name, transport: memory(hub) })));
 * ```
 */
export class MemoryHub {
  /** @internal */
  readonly endpoints = new Map<string, Endpoint>();
  /** @internal */
  lastPort = 0;
  /** @internal */
  readonly rule: Rule;
  readonly #due: (() => void)[] = [];

  /** @internal */
  constructor(rule: Rule) {
    this.rule = rule;
  }

  /** @internal Runs something in the next turn of the event loop, in order. */
  later(run: () => void): void {
    if (this.#due.push(run) === 1) setImmediate(() => this.#turn());
  }

  #turn(): void {
    const due = this.#due.splice(0).values();
    try {
      for (const run of due) run();
    } catch (error) {
      // a handler that throws takes nothing from the others
      for (const run of [...due, ...this.#due.splice(0)]) this.later(run);
      throw error;
    }
  }
}

/** The bytes of datagrams that may be under way to one node, as many as a socket would hold. More are lost. */
const receiveBufferBytes = 8 * 1024 * 1024;

/** The same as the default of UDP multicast. */
const datagramBytesMax = 60_000;

/** Endpoints are numbered, and the number is the port. */
const portMax = 65_535;

class Endpoint {
  readonly reporter: Reporter = createReporter((error) => this.handlers.error(error));
  /** Bytes of datagrams that were sent to it and not yet delivered. */
  bytesUnderWay = 0;
  /** The streams that it writes to and that are open, by address. */
  readonly streams = new Map<string, StreamState>();
  /** Addresses to which it keeps streams although it writes nothing. */
  livenessConnections: readonly string[] = [];
  /** Addresses from which it has received stream messages since their last reported break. */
  readonly heard = new Set<string>();
  closed = false;

  constructor(
    readonly domain: string,
    readonly address: string,
    readonly handlers: TransportHandlers,
  ) {}
}

interface StreamState {
  queue: Uint8Array[];
  backlog: number;
  /** The delivery of the first message in the queue is due. */
  scheduled: boolean;
}

/**
 * A network in this process; `rule` decides about faults.
 *
 * @example
 * ```ts
 * const hub = memoryHub(({ kind }) => ({ kind: kind !== 'stream' && Math.random() < 0.1 ? 'drop' : 'pass' }));
 * ```
 */
export function memoryHub(rule: Rule = () => pass): MemoryHub {
  return new MemoryHub(rule);
}

/**
 * A transport over a network in this process.
 *
 * @example
 * ```ts
 * const hub = memoryHub();
 * const [a, b] = ['a', 'b'].map((name) => start({ name }, groups({ domain: 'test', name, transport: memory(hub) })));
 * ```
 */
export function memory(hub: MemoryHub): TransportFactory {
  return async (domain, handlers) => {
    if (hub.lastPort === portMax) {
      throw new TransportError(`this hub has had ${portMax} nodes, which is the limit: make a new one`);
    }
    hub.lastPort += 1;
    const endpoint = new Endpoint(domain, `memory:${hub.lastPort}`, handlers);
    hub.endpoints.set(endpoint.address, endpoint);
    return transportOf(hub, endpoint);
  };
}

function transportOf(hub: MemoryHub, own: Endpoint): Transport {
  return {
    address: own.address,
    isLocal: true,
    datagramBytesMax,
    receiveBufferBytes,
    description: `memory ${own.address}`,
    multicast(bytes) {
      checkSize('datagram', bytes, datagramBytesMax);
      if (own.closed) return true;
      for (const to of hub.endpoints.values()) {
        if (to !== own && to.domain === own.domain) sendDatagram(hub, 'multicast', own, to, bytes);
      }
      return false;
    },
    unicast(to, bytes) {
      checkSize('datagram', bytes, datagramBytesMax);
      const target = hub.endpoints.get(to);
      if (!own.closed && target !== undefined) sendDatagram(hub, 'unicast', own, target, bytes);
    },
    stream(to, bytes) {
      checkSize('stream message', bytes, streamMessageBytesMax);
      if (!own.closed) writeStream(hub, own, to, bytes);
    },
    tether(to) {
      own.livenessConnections = to;
    },
    probe: (to) => new Promise((resolve) => hub.later(() => resolve(hub.endpoints.has(to) ? 'somebody' : 'nobody'))),
    // all nodes are in this process, which cannot stall while it looks
    look: () => 'nobody',
    streamBacklog: (to) => own.streams.get(to)?.backlog ?? 0,
    // a multicast reaches them wherever they are
    setNodes: () => {},
    datagramsPending: 0,
    statistics: () => ({}),
    close: () => close(hub, own),
  };
}

/** Delivers in a later turn, after the verdict's delay. After a stall timers run first, so a delayed packet queues too. */
function whenDue(hub: MemoryHub, verdict: Verdict, deliver: () => void): void {
  if (verdict.kind === 'delay') setTimeout(() => hub.later(deliver), verdict.millis);
  else hub.later(deliver);
}

function sendDatagram(hub: MemoryHub, kind: Packet['kind'], from: Endpoint, to: Endpoint, bytes: Uint8Array): void {
  const verdict = hub.rule({ kind, domain: from.domain, from: from.address, to: to.address, bytes });
  if (verdict.kind === 'drop') return;
  const copies = verdict.kind === 'duplicate' ? verdict.copies : 1;
  for (let i = 0; i < copies; i++) {
    if (to.bytesUnderWay + bytes.length > receiveBufferBytes) {
      to.reporter.report('full', `datagram from ${from.address} to ${to.address} dropped: the receive buffer is full`);
      continue;
    }
    to.bytesUnderWay += bytes.length;
    const deliver = (): void => {
      to.bytesUnderWay -= bytes.length;
      if (!to.closed) to.handlers.datagram(bytes.slice(), from.address);
    };
    whenDue(hub, verdict, deliver);
  }
}

function writeStream(hub: MemoryHub, from: Endpoint, to: string, bytes: Uint8Array): void {
  const stream = from.streams.get(to) ?? { queue: [], backlog: 0, scheduled: false };
  from.streams.set(to, stream);
  stream.queue.push(bytes);
  stream.backlog += bytes.length;
  if (!stream.scheduled) schedule(hub, from, to, stream);
}

/** Makes the next delivery due, after its delay. A delayed message holds up those behind it. */
function schedule(hub: MemoryHub, from: Endpoint, to: string, stream: StreamState): void {
  const bytes = stream.queue[0];
  if (bytes === undefined) return;
  stream.scheduled = true;
  const verdict = hub.rule({ kind: 'stream', domain: from.domain, from: from.address, to, bytes });
  whenDue(hub, verdict, () => deliverStream(hub, from, to, stream, verdict));
}

/** Delivers the first message, whose verdict is `first`, and the messages behind it that pass, as one read from a socket would. */
function deliverStream(hub: MemoryHub, from: Endpoint, to: string, stream: StreamState, first: Verdict): void {
  const queue = stream.queue;
  stream.queue = [];
  for (const [i, bytes] of queue.entries()) {
    if (from.streams.get(to) !== stream) return;
    const verdict = i > 0 ? hub.rule({ kind: 'stream', domain: from.domain, from: from.address, to, bytes }) : first;
    if (i > 0 && verdict.kind === 'delay') {
      stream.queue = [...queue.slice(i), ...stream.queue];
      whenDue(hub, verdict, () => deliverStream(hub, from, to, stream, verdict));
      return;
    }
    const target = hub.endpoints.get(to);
    const why = obstacle(from, target, stream, verdict);
    if (target === undefined || why !== null) {
      const reason = why ?? 'nobody listens there';
      breakStreams(from, to, reason, target !== undefined);
      if (target !== undefined) breakStreams(target, from.address, reason, true);
      return;
    }
    stream.backlog -= bytes.length;
    target.heard.add(from.address);
    if (!target.closed) target.handlers.stream(bytes.slice(), from.address);
  }
  stream.scheduled = false;
  schedule(hub, from, to, stream);
}

/** Says why a message on a stream does not arrive; null if it does. */
function obstacle(from: Endpoint, to: Endpoint | undefined, stream: StreamState, verdict: Verdict): string | null {
  if (verdict.kind === 'drop') return 'broken by a rule';
  if (to?.domain !== from.domain) return 'nobody listens there';
  if (stream.backlog > streamBacklogBytesMax)
    return `more than ${streamBacklogBytesMax} bytes are waiting to be written to it`;
  return null;
}

/** Ends the streams between an endpoint and an address. Tells the endpoint once, if there were any. */
function breakStreams(endpoint: Endpoint, to: string, why: string, wasUp: boolean, wasWatched = false): void {
  const wrote = endpoint.streams.delete(to);
  const heard = endpoint.heard.delete(to);
  if ((wrote || heard || wasWatched) && !endpoint.closed) endpoint.handlers.streamDown(to, why, wasUp);
}

/** Delivers what was written before, then tells the others. */
async function close(hub: MemoryHub, own: Endpoint): Promise<void> {
  if (own.closed) return;
  own.closed = true;
  own.reporter.close();
  while ([...own.streams.values()].some((stream) => stream.backlog > 0))
    await new Promise<void>((resolve) => hub.later(resolve));
  hub.endpoints.delete(own.address);
  const watchers = [...hub.endpoints.values()].filter(
    (other) => own.livenessConnections.includes(other.address) || other.livenessConnections.includes(own.address),
  );
  hub.later(() => {
    for (const other of hub.endpoints.values()) {
      breakStreams(other, own.address, 'closed by the peer', true, watchers.includes(other));
    }
  });
}
