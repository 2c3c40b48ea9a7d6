/**
 * One simulated process of a test: its place in the network, its transport, and the runtime of its node.
 *
 * Time is that of the simulated network. A paused process receives nothing, and its timers do not fire. When it
 * continues, the overdue timers fire first, and then it receives what its sockets hold, as in an event loop.
 */
import type { Found, NodeEvent } from '../../lib/events.js';
import type { TransportFactory, TransportHandlers } from '../../transport/transport.js';
import { schedule } from '../../transport/simulation/event-queue.js';
import {
  dropStreams,
  look,
  probe,
  sendMulticast,
  sendStream,
  sendUnicast,
  type Medium,
  type Station,
} from '../../transport/simulation/medium.js';
import { isStreamCut } from '../../transport/simulation/network.js';
import { integer, fork } from '../../transport/simulation/random.js';
import type { FileSystem } from '../storage/disk/file-system.js';
import { afterCallback } from '../groups/host/runtime/run-loop.js';
import type { Runtime, Timer } from '../groups/host/runtime/runtime.js';
import type { VirtualTimer, VirtualTimers } from './virtual-timers.js';

/** Largest datagram of a simulated socket, as on a loopback interface, and size of its receive buffer, in bytes. */
const datagramBytesMax = 60_000;
const receiveBufferBytes = 8 * 1024 * 1024;
/** The wall clock at the start of a simulation: 2023-11-14T22:13:20Z. */
const wallTime = 1_700_000_000_000;

/** The address of the process with this name, at its usual port. */
export function addressOf(name: string): string {
  return `simulated:${name}`;
}

/** How a process starts on a machine of its own. */
export interface Apart {
  /** Default: the machine's usual port. */
  readonly port?: number | undefined;
  /** True if it runs in the system of the process before it: not after a reboot, and not in a new container. */
  readonly isSameSystem?: boolean | undefined;
}

/** What the runtimes of a simulation share. */
interface World extends Medium<SimulatedProcess> {
  readonly timers: VirtualTimers;
  readonly holds: Promise<unknown>[];
  readonly workClock: () => number;
  incarnations: number;
}

/** A process with all its mutable state. It does not run until {@link SimulatedProcess.begin}. */
export class SimulatedProcess implements Station {
  address: string;
  node: object | null = null;
  incarnation = 0;
  paused = false;
  readonly machineGone: boolean = false;
  inbox: NodeEvent[] = [];
  livenessConnections: readonly string[] = [];
  /** Those that wait for the end of this incarnation. */
  readonly onEnd: (() => void)[] = [];
  /** True if it has a machine to itself, so that only the network tells it anything about the others. */
  isApart = false;
  /** The earlier processes of such a machine whose end its system can confirm, by identity. */
  predecessors: string[] = [];
  /** The milliseconds that its clocks have lost. In a sleep, only the monotonic one stands still. */
  readonly lost = { monotonic: 0, wall: 0 };
  handlers: TransportHandlers | undefined;
  /** Takes the letters in its letterbox, while that is open. */
  takeLetter: ((letter: Uint8Array) => void) | undefined;
  /** Timers and turns that came due during a pause. */
  overdue: (() => void)[] = [];
  /** Callbacks for the results of connection attempts, by address. */
  readonly probes = new Map<string, ((found: Found) => void)[]>();

  constructor(
    readonly name: string,
    readonly world: World,
  ) {
    this.address = addressOf(name);
  }

  /** Identifies this incarnation of the process for others that ask whether it has ended. */
  get identity(): string {
    return `${this.name} ${this.incarnation}`;
  }

  /** Starts an incarnation of the process. */
  begin(apart?: Apart): void {
    this.isApart = apart !== undefined;
    this.address = addressOf(apart?.port === undefined ? this.name : `${this.name}#${apart.port}`);
    if (!apart?.isSameSystem) this.predecessors = [];
    this.node = this;
    this.incarnation += 1;
    // a test may have paused the last incarnation while it closed its files
    this.paused = false;
    this.overdue = [];
  }

  /** Ends an incarnation. Its connections break, as when a process ends. */
  end(): void {
    if (this.node === null) return;
    this.predecessors.push(this.identity);
    this.node = null;
    this.incarnation += 1;
    this.paused = false;
    this.inbox = [];
    this.overdue = [];
    this.handlers = undefined;
    this.takeLetter = undefined;
    this.probes.clear();
    dropStreams(this.world, this);
    for (const run of this.onEnd.splice(0)) run();
  }

  /** Runs something now, or after the pause. */
  whenRunning(run: () => void): void {
    if (this.paused) this.overdue.push(run);
    else run();
  }

  /** Takes an event of the network. */
  post(event: NodeEvent): void {
    if (this.node === null) return;
    if (this.paused) this.inbox.push(event);
    else this.#take(event);
  }

  #take(event: NodeEvent): void {
    const { handlers, probes } = this;
    if (event.kind === 'datagram') handlers?.datagram(event.bytes, event.from);
    else if (event.kind === 'stream') handlers?.stream(event.bytes, event.from);
    else if (event.kind === 'stream-down') handlers?.streamDown(event.to, 'the connection broke', event.wasUp ?? false);
    else if (event.kind === 'probed') {
      for (const resolve of probes.get(event.to) ?? []) resolve(event.found);
      probes.delete(event.to);
    }
  }

  /** Continues after a pause. */
  resume(): void {
    this.paused = false;
    for (const run of this.overdue.splice(0)) run();
    for (const event of this.inbox.splice(0)) this.#take(event);
  }
}

/** The transport of a process. */
export function transportOf(process: SimulatedProcess): TransportFactory {
  const medium = process.world;
  return async (_domain, handlers) => {
    process.handlers = handlers;
    const { incarnation } = process;
    /** False once this incarnation has ended: nothing that it sends is heard. */
    const isAlive = (): boolean => process.incarnation === incarnation;
    return {
      address: process.address,
      isLocal: !process.isApart,
      isProtected: process.isApart,
      datagramBytesMax,
      receiveBufferBytes,
      description: `simulated ${process.address}`,
      multicast(bytes) {
        if (isAlive()) sendMulticast(medium, process, bytes);
        return false;
      },
      unicast(to, bytes) {
        if (isAlive()) sendUnicast(medium, process, to, bytes);
      },
      stream(to, bytes) {
        if (isAlive()) sendStream(medium, process, to, bytes);
      },
      tether(to) {
        if (isAlive()) process.livenessConnections = to;
      },
      look: (at) => (process.isApart ? 'silence' : look(medium, process, at)),
      probe: (to) =>
        new Promise((resolve) => {
          process.probes.set(to, [...(process.probes.get(to) ?? []), resolve]);
          if (isAlive()) probe(medium, process, to);
        }),
      streamBacklog: () => 0,
      // multicasts reach all processes without a list
      setNodes: () => {},
      datagramsPending: 0,
      statistics: () => ({}),
      close: () =>
        new Promise((resolve) => {
          if (!isAlive()) return resolve();
          process.onEnd.push(resolve);
          // deliver what was written before. A paused process closes nothing until it continues
          schedule(medium.agenda, medium.now + 2 * medium.options.delayMax, () => {
            if (isAlive()) process.whenRunning(() => process.end());
          });
        }),
    };
  };
}

/**
 * The scheduler, the clock and the random numbers of one incarnation, and what the shared machine reports about other
 * processes. Unless `isOneMachine`, the far side of a partition stands for other machines.
 */
export function runtimeOf(process: SimulatedProcess, files: FileSystem, isOneMachine: boolean): Runtime {
  const { world: medium, incarnation: ownIncarnation } = process;
  const random = fork(medium.random);
  const { timers } = medium;
  const inline = (run: () => void): void =>
    afterCallback(() => (process.paused ? process.overdue.push(() => inline(run)) : run()));
  const mayBe = (other: SimulatedProcess, identity: string): boolean =>
    !isOneMachine && isStreamCut(medium.network, process.address, other.address)
      ? identity.startsWith(`${other.name} `)
      : other.node !== null && other.identity === identity;
  const runtime: Runtime = {
    isVirtual: true,
    hold: (promise) => void medium.holds.push(promise),
    scheduler: { clock: medium.workClock, inline, defer: (run) => void runtime.after(0, run) },
    now: () => medium.now - process.lost.monotonic,
    nanos: () => Math.round((medium.now + timers.skipped) * 1e6),
    wall: () => wallTime + timers.skipped + Math.floor(medium.now - process.lost.wall),
    slept: () => process.lost.monotonic,
    after(millis, run, kind): Timer {
      const lost = process.lost.monotonic;
      const isVoid = (): boolean => timer.cancelled || process.incarnation !== ownIncarnation;
      const goOff = (): void => {
        if (isVoid()) return;
        const due = timer.at + (process.lost.monotonic - lost);
        if (process.paused) process.overdue.push(goOff);
        else if (due > medium.now) schedule(medium.agenda, due, goOff);
        else run();
      };
      const timer: VirtualTimer = { kind, at: medium.now + Math.max(0, millis), cancelled: false, isVoid };
      timers.add(timer, goOff);
      return timer;
    },
    cancel(timer) {
      if (timer) (timer as VirtualTimer).cancelled = true;
    },
    random: (limit) => integer(random, 0, limit - 1),
    incarnation: () => (medium.incarnations += 1),
    files,
    async openLetterbox(take) {
      process.takeLetter = take;
      return { address: process.identity, close: () => undefined };
    },
    // a letterbox is no part of the network, so no fault of that touches it
    async postLetter(address, letter) {
      const owner = medium.processes.find(({ identity }) => identity === address);
      owner?.whenRunning(() => owner.takeLetter?.(letter));
    },
    // the machines of a test stand for one directory, whether they share a disk or not
    identify: (directory) => directory,
    process: process.identity,
    isDead: (identity) =>
      process.isApart
        ? process.predecessors.includes(identity)
        : !medium.processes.some((other) => mayBe(other, identity)),
  };
  return runtime;
}
