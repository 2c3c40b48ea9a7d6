/**
 * A small world for control planes: processes that crash, stall and start again, on the network of transport/simulation.
 * The same seed gives the same run. Everything sent goes through its binary form.
 *
 * It checks as it goes: one configuration per number and domain, configuration changes in order, a quorum of each
 * configuration in the next, nothing after the end of an incarnation. A violation throws.
 */
import { type Authorize, type AccessRequest, letIn } from '../../../lib/membership/authorizing.js';
import { isDeepStrictEqual } from 'node:util';
import type { Found } from '../../../lib/events.js';
import type { DomainId, NodeId } from '../../../lib/ids.js';
import { applyConfigChange } from '../../../lib/membership/config-change.js';
import {
  controlMessage,
  createMembership,
  domainTag,
  heard,
  endView,
  joinGroup,
  leaveDomain,
  leaveGroup,
  prepareToLeave,
  multicastSent,
  onLocalProbe,
  nextTick,
  receive,
  tick,
} from '../../../lib/membership/membership.js';
import type {
  ControlMessage,
  Destination,
  Control,
  ControlOptions,
  ControlOutput,
} from '../../../lib/membership/membership.js';
import { keepsQuorum } from '../../../lib/membership/quorum.js';
import type { Config, GroupSettings } from '../../../lib/membership/configuration.js';
import { defaults } from '../../../lib/state/options.js';
import { Reader, Writer } from '../../../lib/wire/bytes.js';
import { createEventQueue, nextTime, schedule, takeNext } from '../../../transport/simulation/event-queue.js';
import { datagramDelays, Network } from '../../../transport/simulation/network.js';
import { type SimulationRandom, between, chance, createRandom } from '../../../transport/simulation/random.js';
import { ordinary } from '../profiles.js';

/** What a process is set up with; see {@link ControlOptions}. */
export type Settings = Partial<Omit<ControlOptions, 'name' | 'incarnation' | 'address' | 'seed'>>;

/** What the network does to a packet, by chance. */
export interface Weather {
  readonly loss: number;
  readonly duplication: number;
  readonly delayMin: number;
  readonly delayMax: number;
}

/** Nothing is lost, little is late. */
export const calm: Weather = { loss: 0, duplication: 0, delayMin: 0.1, delayMax: 0.5 };

/** One incarnation of a node. */
export interface Process {
  /** What the world calls it. */
  readonly key: string;
  readonly name: string;
  readonly address: string;
  readonly membership: Control;
  readonly outputs: ControlOutput[];
  alive: boolean;
  stalled: boolean;
  /** What arrives while it is stalled. */
  readonly inbox: Packet[];
  tickAt: number;
}

/** A control message under way. */
export interface Packet {
  readonly from: Process;
  readonly to: Destination;
  readonly tag: number;
  readonly number: number;
  readonly message: ControlMessage;
  readonly bytes: Uint8Array;
}

/** What replicated groups of these tests have in common. */
export const plain: GroupSettings = { kind: 'plain', order: 'fifo', codec: 'none' };

/** What a process does that its tests have no eye for; no process has liveness connections here. */
const unnoticed: readonly ControlOutput['kind'][] = ['send', 'log', 'tether', 'probe', 'look', 'quorate'];

/** See the file's head. */
export class World {
  now = 0;
  weather: Weather = calm;
  /** Whether those whose incarnation is over start again. */
  restarts = true;
  /** Whether the system can tell who has the domain open and reads nothing. */
  isOneMachine = true;
  /** Decides on a packet before the weather does. */
  rule: (packet: Packet, to: Process) => 'pass' | 'drop' = () => 'pass';
  /** Who may come in, at every process. */
  authorize: Authorize = letIn;
  /** Called for each output, after it took effect. */
  watch: (process: Process, output: ControlOutput) => void = () => {};
  readonly processes = new Map<string, Process>();
  readonly chains = new Map<DomainId, Map<number, Config>>();
  packets = 0;
  private readonly agenda = createEventQueue();
  private readonly network: Network;
  private readonly chance: SimulationRandom;
  private incarnations = 1000;
  private islands: readonly (readonly string[])[] = [];

  constructor(
    readonly seed: number,
    readonly settings: Settings = {},
  ) {
    this.chance = createRandom(seed);
    // all delay comes from the weather, which tests change during a run
    this.network = new Network(createRandom(seed), 0, 0);
    const delay = () => between(this.chance, this.weather.delayMin, this.weather.delayMax);
    this.network.rules
      .add(() => (chance(this.chance, this.weather.loss) ? { kind: 'drop' } : undefined))
      .add(() => ({ kind: 'delay', millis: delay() }));
  }

  /** In [0, 1). */
  random(): number {
    return between(this.chance, 0, 1);
  }

  /** A whole number below `n`. */
  below(n: number): number {
    return Math.floor(this.random() * n);
  }

  /** Starts a new incarnation of a node; `key` is what this world calls it, if not by its name. */
  start(name: string, address = `at-${name}`, key = name): Process {
    if (this.processes.has(key)) throw new Error(`${key} is running`);
    const incarnation = (this.incarnations += 1 + this.below(3));
    const options = {
      ...ordinary,
      timeoutMax: 3000,
      relayAbove: 16,
      discovery: 400,
      discoveryMax: 1500,
      bootstraps: false,
      weight: 1,
      process: '',
      metadata: defaults.metadata,
      publicKey: '',
      authorize: (claim: AccessRequest) => this.authorize(claim),
      challenge: null,
      quorum: 'majority' as const,
      ...this.settings,
      name,
      incarnation,
      address,
      seed: this.below(1_000_000),
    };
    const process: Process = {
      key,
      name,
      address,
      membership: createMembership(options, this.now),
      outputs: [],
      alive: true,
      stalled: false,
      inbox: [],
      tickAt: Infinity,
    };
    this.processes.set(key, process);
    this.schedule(process);
    return process;
  }

  /** Starts several at once. */
  startAll(names: readonly string[]): Process[] {
    return names.map((name) => this.start(name));
  }

  get(name: string): Process {
    const process = this.processes.get(name);
    if (process === undefined) throw new Error(`no process ${name}`);
    return process;
  }

  /** Kills without a word. */
  crash(name: string): void {
    const process = this.get(name);
    process.alive = false;
    this.processes.delete(name);
  }

  /** Stops and later continues a process: its timers fire before it reads what is queued. */
  stall(name: string, span: number): void {
    // what its socket cannot hold meanwhile is lost
    const process = this.get(name);
    process.stalled = true;
    this.at(this.now + span, () => {
      process.stalled = false;
      this.step(process, () => tick(process.membership, this.now));
      for (const packet of process.inbox.splice(0)) this.arrive(packet, process);
    });
  }

  /** Only those on one island reach each other; who is on none reaches nobody. */
  partition(...islands: readonly (readonly string[])[]): void {
    this.islands = islands;
  }

  heal(): void {
    this.islands = [];
  }

  leave(name: string): void {
    const process = this.get(name);
    this.step(process, () => leaveDomain(process.membership, this.now));
  }

  /** As {@link leave}, out of a group first; what it has said there takes so long to arrive. */
  leaveAll(name: string, group: string, span: number): void {
    const process = this.get(name);
    this.step(process, () => prepareToLeave(process.membership));
    this.leaveGroup(name, group);
    this.at(this.now + span, () => this.leave(name));
  }

  joinGroup(name: string, group: string, settings = plain): void {
    const process = this.get(name);
    this.step(process, () => joinGroup(process.membership, group, settings, this.now));
  }

  leaveGroup(name: string, group: string): void {
    const process = this.get(name);
    this.step(process, () => leaveGroup(process.membership, group, this.now));
  }

  /** A member has sent a barrier in the view of a group that it knows. */
  endView(name: string, group: string): void {
    const process = this.get(name);
    const view = process.membership.config?.groups.get(group)?.view ?? 0;
    this.step(process, () => endView(process.membership, group, view, this.now));
  }

  /** Lets time pass. */
  run(span: number): void {
    const end = this.now + span;
    this.runWhile(() => nextTime(this.agenda) <= end);
    this.now = end;
  }

  /** Lets time pass until something holds; throws if it does not within `span`. Returns how long it took. */
  until(what: string, holds: () => boolean, span: number): number {
    const start = this.now;
    this.runWhile(() => !holds() && this.now < start + span);
    if (!holds()) throw new Error(`seed ${this.seed}: not within ${span} ms: ${what}\n${this.describe()}`);
    return this.now - start;
  }

  /** Whether all that live agree that they, and nobody else, are the domain. */
  settled(names: readonly string[] = [...this.processes.keys()]): boolean {
    if (!names.every((name) => this.processes.has(name))) return false;
    const all = names.map((name) => this.get(name).membership);
    const first = all[0]?.config;
    if (first === undefined) return true;
    if (first === null || first.nodes.length !== all.length) return false;
    return all.every(
      (m) =>
        m.phase.kind === 'member' &&
        m.config?.id === first.id &&
        m.config.number === first.number &&
        first.nodes.some((node) => node.id === m.id),
    );
  }

  describe(): string {
    return [...this.processes.values()]
      .map(({ key, membership: m, stalled }) => {
        const nodes = m.config?.nodes.map((node) => node.id).join(' ') ?? '';
        const suspects = [...m.suspects].join(' ');
        const { kind } = m.phase;
        const proposer = m.instance.proposer.kind;
        const what = `${kind}${stalled ? ' stalled' : ''} ${m.config?.id ?? 'nowhere'}:${m.config?.number ?? 0}`;
        return `  ${key} ${m.id}: ${what} [${nodes}] suspects [${suspects}] ${proposer} round ${m.instance.round}`;
      })
      .join('\n');
  }

  private runWhile(condition: () => boolean): void {
    while (condition()) {
      const item = takeNext(this.agenda);
      if (item === undefined) return;
      this.now = Math.max(this.now, item.at);
      item.run();
    }
  }

  /** Runs one step of a process and carries out what comes of it. */
  step(process: Process, what: () => void): void {
    if (!process.alive || process.stalled) return;
    what();
    const out = process.membership.outputs.splice(0);
    for (const output of out) {
      if (!process.alive) return;
      this.check(process, output);
      if (!unnoticed.includes(output.kind)) process.outputs.push(output);
      if (output.kind === 'send') this.send(process, output.to, output.message);
      if (output.kind === 'look') onLocalProbe(process.membership, this.look(process), this.now);
      out.push(...process.membership.outputs.splice(0));
      if (output.kind === 'restart' || output.kind === 'left' || output.kind === 'refused')
        this.end(process, output.kind);
      this.watch(process, output);
    }
    this.schedule(process);
  }

  /** What the machine shows, if all processes are on one. */
  private look(process: Process): Found {
    if (!this.isOneMachine) return 'silence';
    const others = [...this.processes.values()].filter((other) => other !== process);
    return others.some(({ stalled, inbox }) => stalled && inbox.length > 0) ? 'somebody' : 'nobody';
  }

  private end(process: Process, kind: 'restart' | 'left' | 'refused'): void {
    process.alive = false;
    if (this.processes.get(process.key) === process) this.processes.delete(process.key);
    if (kind === 'restart' && this.restarts) {
      this.at(this.now + 1 + this.below(20), () => {
        if (!this.processes.has(process.key)) this.start(process.name, process.address, process.key);
      });
    }
  }

  private send(from: Process, to: Destination, message: ControlMessage): void {
    const w = new Writer();
    controlMessage.write(w, message);
    const config = from.membership.config;
    const header = { tag: config === null ? 0 : domainTag(config.id), number: config?.number ?? 0 };
    const packet: Packet = { from, to, ...header, message, bytes: w.take() };
    if (to.kind === 'all') multicastSent(from.membership, this.now);
    for (const target of this.processes.values()) {
      if (target === from || (to.kind === 'node' && target.address !== to.address)) continue;
      this.carry(packet, target);
    }
  }

  /** Has a process hear of another, as by a packet that was late. */
  hear(from: Process, to: string, number: number): void {
    const sender = { incarnation: from.membership.options.incarnation, address: from.address };
    const { config } = from.membership;
    const target = this.get(to);
    const tag = config === null ? 0 : domainTag(config.id);
    this.step(target, () => heard(target.membership, sender, { tag, number, isToAll: true }, this.now));
  }

  /** Has a process get a message that nobody sent. */
  inject(from: string, to: string, message: ControlMessage): void {
    const w = new Writer();
    controlMessage.write(w, message);
    const target = this.get(to);
    const destination: Destination = { kind: 'node', id: target.membership.id, address: target.address, again: false };
    this.arrive({ from: this.get(from), to: destination, tag: 0, number: 0, message, bytes: w.take() }, target);
  }

  private carry(packet: Packet, target: Process): void {
    if (!this.reaches(packet.from.key, target.key) || this.rule(packet, target) === 'drop') return;
    const kind = packet.to.kind === 'all' ? 'multicast' : 'unicast';
    const datagram = { kind, from: packet.from.address, to: target.address, bytes: packet.bytes } as const;
    // each copy has a fate of its own
    const isDoubled = chance(this.chance, this.weather.duplication);
    const delays = datagramDelays(this.network, datagram);
    if (isDoubled) delays.push(...datagramDelays(this.network, datagram));
    for (const delay of delays) {
      this.at(this.now + delay, () => {
        if (target.stalled && target.inbox.length < 1000) target.inbox.push(packet);
        else this.arrive(packet, target);
      });
    }
  }

  private reaches(a: string, b: string): boolean {
    return this.islands.length === 0 || this.islands.some((island) => island.includes(a) && island.includes(b));
  }

  private arrive({ from, to, tag, number, bytes }: Packet, target: Process): void {
    if (to.kind === 'node' && !to.id.endsWith(`#${target.membership.options.incarnation}`)) return;
    this.packets += 1;
    const sender = { incarnation: from.membership.options.incarnation, address: from.address };
    this.step(target, () => heard(target.membership, sender, { tag, number, isToAll: to.kind === 'all' }, this.now));
    this.step(target, () => {
      receive(target.membership, sender, controlMessage.read(new Reader(bytes)), this.now);
    });
  }

  private schedule(process: Process): void {
    const at = Math.max(nextTick(process.membership), this.now);
    if (!process.alive || (process.tickAt <= at && process.tickAt >= this.now)) return;
    if (at === Infinity) return;
    process.tickAt = at;
    this.at(at, () => {
      if (process.tickAt !== at) return;
      process.tickAt = Infinity;
      this.step(process, () => tick(process.membership, this.now));
    });
  }

  private readonly known = new Map<NodeId, { number: number; over: boolean }>();
  private readonly offered = new Map<NodeId, DomainId>();

  private check(process: Process, output: ControlOutput): void {
    const id = process.membership.id;
    const known = this.known.get(id);
    const insist = (condition: boolean, what: string) => {
      if (!condition) throw new Error(`seed ${this.seed}, ${this.now} ms, ${id}: ${what}\n${this.describe()}`);
    };
    if (
      output.kind === 'send' &&
      output.message.kind === 'offer' &&
      output.message.incarnation === process.membership.options.incarnation
    ) {
      const { domain } = output.message;
      insist((this.offered.get(id) ?? domain) === domain, 'offered one incarnation to two domains');
      this.offered.set(id, domain);
    }
    if (output.kind === 'installed') {
      insist(output.config.number > 1 || !this.offered.has(id), 'founded with an incarnation that it had offered');
      const { config, configChange } = output;
      insist(known?.over !== true, 'installed after its end');
      insist(
        config.nodes.some((node) => node.id === id),
        'installed a state without itself',
      );
      insist((configChange === null) === (known === undefined), 'only the first state comes without a decree');
      insist(known === undefined || known.number + 1 === config.number, 'skipped a state');
      this.known.set(id, { number: config.number, over: false });
      this.checkState(config, insist);
      const before = this.chains.get(config.id)?.get(config.number - 1);
      if (configChange !== null && before !== undefined) {
        insist(configChange.changes.length > 0, 'a decree that changes nothing');
        insist(keepsQuorum(before, configChange), 'those who stay are no quorum');
        insist(
          isDeepStrictEqual(applyConfigChange(before, configChange), config),
          'a state that does not follow from the one before',
        );
      }
    }
    if (output.kind === 'excluded' || output.kind === 'left' || output.kind === 'restart') {
      this.known.set(id, { number: known?.number ?? 0, over: true });
    }
  }

  private checkState(config: Config, insist: (condition: boolean, what: string) => void): void {
    const chain = this.chains.get(config.id) ?? new Map<number, Config>();
    this.chains.set(config.id, chain);
    const agreed = chain.get(config.number);
    insist(agreed === undefined || isDeepStrictEqual(agreed, config), `two states numbered ${config.number}`);
    chain.set(config.number, config);
  }

  /** Runs something at a time. */
  at(at: number, run: () => void): void {
    schedule(this.agenda, at, run);
  }
}

/** Names a, b, c and so on. */
export function p2pMessages(count: number): string[] {
  return Array.from({ length: count }, (_, i) => (i < 26 ? String.fromCharCode(97 + i) : `n${i}`));
}
