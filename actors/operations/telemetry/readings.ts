/**
 * Reads a node's counters and gauges. After an exclusion a node restarts as a new incarnation with new counters. Here
 * they continue from the old values, so that they stay monotonic.
 */
import { holding, lack } from '../../../lib/inspection/inspect.js';
import { statisticsOf } from '../../groups/api/domain.js';
import type { Host } from '../../groups/host/host.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { foldedAt } from '../../groups/host/shards/shard-owners.js';
import { pendingOf } from '../../groups/member/composing/describing.js';
import { queuedBytes } from '../../groups/queues/receipts.js';
import { metrics, type Attributes, type Metric } from './metrics.js';
import { attributesOf, type Counted, type Observe, Tally } from './tally.js';
import { coreOf } from '../../../lib/state/node.js';

/** One value of one series. */
export interface Reading {
  readonly metric: Metric;
  readonly value: number;
  readonly attributes: Attributes;
}

/** A member keeps the series of so many targets that have confirmed all its sends. */
const quietTargetsMax = 100;

/** Values by the keys of their metrics. */
type Values<Value = number> = { readonly [Key in keyof typeof metrics]?: Value };

/** How the readings of several shards become one. Any other metric takes the sum. */
const combiners: Values<(one: number, other: number) => number> = {
  // a member that joins has no view yet
  members: (one, other) => Math.min(one || other, other || one),
  behind: Math.max,
  timersOverdue: Math.max,
  sendsBlocked: Math.max,
};

/** Reads one node's metrics. */
export class Readings {
  readonly #tally: Tally;
  /** For each of the node's counters: its last value, and the sum of its earlier incarnations. */
  readonly #rising = new Map<string, { last: number; before: number }>();
  /** The targets that have series, the oldest first. */
  readonly #targets = new WeakMap<LocalMember, Set<string>>();
  /** The reading under way, by series. */
  readonly #series = new Map<string, Reading>();

  /** `take` receives the values for histograms as they occur. */
  constructor(
    private readonly host: Host,
    private readonly take: Observe,
  ) {
    this.#tally = host.observers.meter = host.observers.meter instanceof Tally ? host.observers.meter : new Tally(host);
    this.#tally.observers.add(take);
  }

  /** Ends the counting for this reader. */
  stop(): void {
    this.#tally.observers.delete(this.take);
    if (this.#tally.observers.size === 0 && this.host.observers.meter === this.#tally)
      this.host.observers.meter = undefined;
  }

  /** The present values of all counters and gauges. */
  now(): Reading[] {
    const { members } = this.host;
    const { faults } = this.host.members.incidents;
    const byName = Map.groupBy([...members.values()], ({ group }) => foldedAt(this.host, group));
    this.#series.clear();
    this.#readNode();
    for (const [name, counted] of this.#tally.groups) this.#readGroup(counted, byName.get(name) ?? []);
    for (const [name, all] of byName) for (const member of all) this.#readMember(member, name);
    // report 0 for members that have stopped: no alert notices a series that ends. Another node takes over a shard
    for (const group of faults.keys())
      if (foldedAt(this.host, group) === group) this.#put(attributesOf(this.host, group), { members: 0 });
    return [...this.#series.values()];
  }

  /** Adds values to the reading. Those of the same series become one. */
  #put(attributes: Attributes, values: Values): void {
    for (const [key, own] of Object.entries(values) as [keyof Values, number][]) {
      const series = [key, ...Object.values(attributes)].join('\n');
      const other = this.#series.get(series)?.value;
      const value = other === undefined ? own : (combiners[key]?.(other, own) ?? other + own);
      this.#series.set(series, { metric: metrics[key], value, attributes });
    }
  }

  #readNode(): void {
    const { incarnation, options } = this.host;
    const { ticker } = this.host.clock;
    const domain = { 'nact_groups.domain': options.domain };
    const all = statisticsOf(this.host);
    const risen = (key: string): number => this.#risen(key, all[key]);
    this.#put(domain, {
      nodes: all['nodes'] ?? 0,
      suspected: all['suspected'] ?? 0,
      wedged: incarnation.core && lack(incarnation.core) !== null ? 1 : 0,
      credit: all['creditBytes'] ?? 0,
      requests: incarnation.requests.open.size,
      lag: ticker.lag / 1000,
      suspicions: risen('suspicions'),
      retransmissions: risen('framesResent'),
      refusedConnections: risen('connectionsRefused'),
      deadLetters: risen('deadLetters'),
    });
    const sent = { packets: risen('packetsOut'), io: risen('bytesOut') };
    this.#put({ ...domain, 'network.io.direction': 'transmit' }, sent);
    this.#put({ ...domain, 'network.io.direction': 'receive' }, { packets: risen('packetsIn') });
    this.#put({ ...domain, 'nact_groups.reason': 'malformed' }, { droppedPackets: risen('droppedMalformed') });
    this.#put({ ...domain, 'nact_groups.reason': 'foreign' }, { droppedPackets: risen('droppedForeign') });
    this.#put({ ...domain, 'nact_groups.reason': 'unknown' }, { droppedPackets: risen('droppedUnknown') });
    this.#put({ ...domain, 'nact_groups.reason': 'unauthentic' }, { droppedPackets: risen('datagramsNotAuthentic') });
  }

  #readGroup({ attributes, counts }: Counted, members: readonly LocalMember[]): void {
    for (const member of members) {
      counts.droppedMessages += member.dropped - (this.#tally.dropped.get(member) ?? 0);
      this.#tally.dropped.set(member, member.dropped);
    }
    this.#put(attributes, counts);
  }

  #readMember(member: LocalMember, name: string): void {
    const { host, group, multicasts, mailbox, replica } = member;
    const attributes = attributesOf(host, name);
    const { core } = host.incarnation;
    const { unstableBytes, behind } = core ? holding(coreOf(core, group), group) : { unstableBytes: 0, behind: 0 };
    this.#put(attributes, {
      members: replica.view?.members.length ?? 0,
      behind,
      queueLength: multicasts.last - multicasts.accepted,
      queueSize: queuedBytes(multicasts),
      mailbox: mailbox.length,
      unstable: unstableBytes,
    });
    if (replica.systemState || this.#targets.has(member)) this.#readPending(member, name, attributes);
    // only the member of a placement has them
    const { sharded } = member;
    const counts = sharded?.counts();
    if (!sharded || !counts) return;
    const placement = attributesOf(host, group);
    for (const [status, shards] of Object.entries(counts))
      this.#put({ ...placement, 'nact_groups.status': status }, { shards });
    this.#readTransactions(sharded, placement);
    this.#readIndexes(sharded, placement);
    const groups = sharded.groups();
    const held = groups.filter((each) => host.members.has(each.group));
    this.#put(placement, {
      shardsHeld: held.reduce((sum, { first, last }) => sum + last - first + 1, 0),
      shardGroups: groups.length,
      shardSplits: groups.filter(({ split }) => split !== undefined).length,
    });
  }

  #readTransactions(sharded: NonNullable<LocalMember['sharded']>, attributes: Attributes): void {
    const counted = sharded.transactions();
    if (!counted) return;
    this.#put(attributes, { locks: counted.locks });
    for (const [status, transactions] of Object.entries(counted.ends))
      this.#put({ ...attributes, 'nact_groups.status': status }, { transactions });
    for (const [reason, reruns] of Object.entries(counted.reruns))
      this.#put({ ...attributes, 'nact_groups.reason': reason }, { reruns });
  }

  #readIndexes(sharded: NonNullable<LocalMember['sharded']>, attributes: Attributes): void {
    const counted = sharded.indexes();
    if (!counted) return;
    this.#put(attributes, { indexBuilds: counted.builds });
    for (const [status, indexQueries] of Object.entries(counted.queries))
      this.#put({ ...attributes, 'nact_groups.status': status }, { indexQueries });
    for (const [status, claims] of Object.entries(counted.claims))
      this.#put({ ...attributes, 'nact_groups.status': status }, { claims });
  }

  /** Only for a group that has had a timer or a send. A series goes to 0: an exporter may repeat the last value of one that ends. */
  #readPending(member: LocalMember, name: string, attributes: Attributes): void {
    // only its oldest member counts those of a shard, so that the sum over all nodes is right
    const isCounted = name === member.group || member.replica.view?.rank === 0;
    const { timers, inbox, failed, sends = [] }: ReturnType<typeof pendingOf> = isCounted ? pendingOf(member) : {};
    const byTarget = new Map(sends.map((each) => [each.target, each]));
    const quiet = [...(this.#targets.get(member) ?? [])].filter((target) => !byTarget.has(target));
    this.#targets.set(member, new Set([...quiet.slice(-quietTargetsMax), ...byTarget.keys()]));
    this.#put(attributes, {
      timers: timers?.count ?? 0,
      timersSize: timers?.bytes ?? 0,
      timersOverdue: Math.max(0, -(timers?.nextIn ?? 0)) / 1000,
      failed: failed?.count ?? 0,
      ...(name !== member.group && { inbox: inbox?.count ?? 0 }),
    });
    for (const target of [...quiet, ...byTarget.keys()]) {
      const { count = 0, bytes = 0, why } = byTarget.get(target) ?? {};
      const ofTarget = { ...attributes, 'nact_groups.target': foldedAt(this.host, target) };
      this.#put(ofTarget, { sends: count, sendsSize: bytes, sendsBlocked: why === undefined ? 0 : 1 });
    }
  }

  /** Turns a counter that restarts into one that never falls. `value` is undefined if there is nothing to read now. */
  #risen(key: string, value: number | undefined): number {
    const counter = this.#rising.getOrInsertComputed(key, () => ({ last: 0, before: 0 }));
    if (value !== undefined && value < counter.last) counter.before += counter.last;
    counter.last = value ?? counter.last;
    return counter.before + counter.last;
  }
}
