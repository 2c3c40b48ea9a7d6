/**
 * Reads a node's counters and gauges. After an exclusion a node restarts as a new incarnation with new counters. Here
 * they continue from the old values, so that they stay monotonic.
 */
import { entryOf, listsBy } from '../../lib/lists.js';
import { holding, lack } from '../../lib/inspection/inspect.js';
import { statisticsOf } from '../domain.js';
import type { Host, LocalMember } from '../host/host.js';
import { foldedAt } from '../host/shards/shard-owners.js';
import { allShardsOf, shardedStatuses } from '../host/shards/sharded-status.js';
import { pendingOf } from '../member/composing/describing.js';
import { queuedBytes } from '../queues/receipts.js';
import { metrics, type Attributes, type Metric } from './metrics.js';
import { attributesOf, type Counted, type Observe, Tally } from './tally.js';
import { coreOf } from '../../lib/state/node.js';

/** One value of one series. */
export interface Reading {
  readonly metric: Metric;
  readonly value: number;
  readonly attributes: Attributes;
}

/** A member keeps the series of so many targets that have confirmed all its sends. */
const quietTargetsMax = 100;

/** How the readings of several shards become one. Any other metric takes the sum. */
const combiners = new Map<Metric, (one: number, other: number) => number>([
  // a member that joins has no view yet
  [metrics.members, (one, other) => Math.min(one || other, other || one)],
  [metrics.behind, Math.max],
  [metrics.timersOverdue, Math.max],
  [metrics.sendsBlocked, Math.max],
]);

/** Makes one reading of those that have the same series. */
function combined(readings: readonly Reading[]): Reading[] {
  const series = listsBy(readings, ({ metric, attributes }) =>
    [metric.name, attributes['nact_groups.group'], attributes['nact_groups.target']].join('\n'),
  );
  return Array.from(series.values(), (same) =>
    same.reduce((one, { metric, value }) => ({
      ...one,
      value: combiners.get(metric)?.(one.value, value) ?? one.value + value,
    })),
  );
}

/** Reads one node's metrics. */
export class Readings {
  readonly #tally: Tally;
  /** For each of the node's counters: its last value, and the sum of its earlier incarnations. */
  readonly #rising = new Map<string, { last: number; before: number }>();
  /** The dropped messages at the last reading: of each member, and of all members that a series has had. */
  readonly #dropped = new WeakMap<LocalMember | Counted, number>();
  /** The targets that have series, the oldest first. */
  readonly #targets = new WeakMap<LocalMember, Set<string>>();

  /** `take` receives the values for histograms as they occur. */
  constructor(
    private readonly host: Host,
    private readonly take: Observe,
  ) {
    this.#tally = host.meter = host.meter instanceof Tally ? host.meter : new Tally(host);
    this.#tally.observers.add(take);
  }

  /** Ends the counting for this reader. */
  stop(): void {
    this.#tally.observers.delete(this.take);
    if (this.#tally.observers.size === 0 && this.host.meter === this.#tally) this.host.meter = undefined;
  }

  /** The present values of all counters and gauges. */
  now(): Reading[] {
    const { members, faults } = this.host;
    const byName = listsBy([...members.values()], ({ group }) => foldedAt(this.host, group));
    const groups = [...this.#tally.groups].flatMap(([name, counted]) => this.#ofGroup(counted, byName.get(name) ?? []));
    const own = [...byName].flatMap(([name, all]) =>
      all.flatMap((member) => [...this.#ofMember(member, name), ...this.#ofPending(member, name)]),
    );
    // report 0 for members that have stopped: no alert notices a series that ends. Another node takes over a shard
    const stopped = [...faults.keys()]
      .filter((group) => foldedAt(this.host, group) === group)
      .map((group): Reading => ({ metric: metrics.members, value: 0, attributes: attributesOf(this.host, group) }));
    const shards = [...members.values()].flatMap((member) =>
      this.#ofShards(member, byName.get(allShardsOf(member.group))?.length ?? 0),
    );
    return [...this.#ofNode(), ...groups, ...combined(own), ...stopped, ...shards];
  }

  /** Nothing unless the member is that of a placement. */
  #ofShards(member: LocalMember, held: number): Reading[] {
    const counts = shardedStatuses.get(member)?.counts();
    if (!counts) return [];
    const attributes = attributesOf(this.host, member.group);
    const byStatus = Object.entries(counts).map(([status, value]) => {
      return { metric: metrics.shards, value, attributes: { ...attributes, 'nact_groups.status': status } };
    });
    return [...byStatus, { metric: metrics.shardsHeld, value: held, attributes }];
  }

  #ofNode(): Reading[] {
    const host = this.host;
    const domain: Attributes = { 'nact_groups.domain': host.options.domain };
    const all = statisticsOf(host);
    const gauge = (metric: Metric, value: number): Reading => ({ metric, value, attributes: domain });
    const counter = (metric: Metric, key: string, attributes = domain): Reading => ({
      metric,
      value: this.#risen(key, all[key]),
      attributes,
    });
    const { core } = host.incarnation;
    return [
      gauge(metrics.nodes, all['nodes'] ?? 0),
      gauge(metrics.suspected, all['suspected'] ?? 0),
      gauge(metrics.wedged, core && lack(core) !== null ? 1 : 0),
      gauge(metrics.credit, all['creditBytes'] ?? 0),
      gauge(metrics.requests, host.incarnation.requests.open.size),
      gauge(metrics.lag, host.ticker.lag / 1000),
      counter(metrics.suspicions, 'suspicions'),
      counter(metrics.retransmissions, 'framesResent'),
      counter(metrics.packets, 'packetsOut', { ...domain, 'network.io.direction': 'transmit' }),
      counter(metrics.packets, 'packetsIn', { ...domain, 'network.io.direction': 'receive' }),
      counter(metrics.io, 'bytesOut', { ...domain, 'network.io.direction': 'transmit' }),
      counter(metrics.droppedPackets, 'droppedMalformed', { ...domain, 'nact_groups.reason': 'malformed' }),
      counter(metrics.droppedPackets, 'droppedForeign', { ...domain, 'nact_groups.reason': 'foreign' }),
      counter(metrics.droppedPackets, 'droppedUnknown', { ...domain, 'nact_groups.reason': 'unknown' }),
      counter(metrics.droppedPackets, 'datagramsNotAuthentic', { ...domain, 'nact_groups.reason': 'unauthentic' }),
      counter(metrics.refusedConnections, 'connectionsRefused'),
      counter(metrics.deadLetters, 'deadLetters'),
    ];
  }

  #ofGroup(counted: Counted, members: readonly LocalMember[]): Reading[] {
    const { attributes, viewChanges, multicasts, deliveries } = counted;
    let dropped = this.#dropped.get(counted) ?? 0;
    for (const member of members) {
      dropped += member.dropped - (this.#dropped.get(member) ?? 0);
      this.#dropped.set(member, member.dropped);
    }
    this.#dropped.set(counted, dropped);
    return [
      { metric: metrics.viewChanges, value: viewChanges, attributes },
      { metric: metrics.multicasts, value: multicasts, attributes },
      { metric: metrics.deliveries, value: deliveries, attributes },
      { metric: metrics.droppedMessages, value: dropped, attributes },
    ];
  }

  #ofMember({ host, group, outbox, mailbox, membership }: LocalMember, name: string): Reading[] {
    const attributes = attributesOf(host, name);
    const { core } = host.incarnation;
    const { unstableBytes, behind } = core ? holding(coreOf(core, group), group) : { unstableBytes: 0, behind: 0 };
    return [
      { metric: metrics.members, value: membership.view?.members.length ?? 0, attributes },
      { metric: metrics.behind, value: behind, attributes },
      { metric: metrics.queueLength, value: outbox.last - outbox.accepted, attributes },
      { metric: metrics.queueSize, value: queuedBytes(outbox), attributes },
      { metric: metrics.mailbox, value: mailbox.length, attributes },
      { metric: metrics.unstable, value: unstableBytes, attributes },
    ];
  }

  /** Only for a group that has had a timer or a send. A series goes to 0: an exporter may repeat the last value of one that ends. */
  #ofPending(member: LocalMember, name: string): Reading[] {
    if (!member.membership.systemState && !this.#targets.has(member)) return [];
    // only its oldest member counts those of a shard, so that the sum over all nodes is right
    const isCounted = name === member.group || member.membership.view?.rank === 0;
    const { timers, inbox, failed, sends = [] }: ReturnType<typeof pendingOf> = isCounted ? pendingOf(member) : {};
    const byTarget = new Map(sends.map((each) => [each.target, each]));
    const quiet = [...(this.#targets.get(member) ?? [])].filter((target) => !byTarget.has(target));
    this.#targets.set(member, new Set([...quiet.slice(-quietTargetsMax), ...byTarget.keys()]));
    const ofGroup = attributesOf(member.host, name);
    return [
      { metric: metrics.timers, value: timers?.count ?? 0, attributes: ofGroup },
      { metric: metrics.timersSize, value: timers?.bytes ?? 0, attributes: ofGroup },
      { metric: metrics.timersOverdue, value: Math.max(0, -(timers?.nextIn ?? 0)) / 1000, attributes: ofGroup },
      { metric: metrics.failed, value: failed?.count ?? 0, attributes: ofGroup },
      ...(name === member.group ? [] : [{ metric: metrics.inbox, value: inbox?.count ?? 0, attributes: ofGroup }]),
      ...[...quiet, ...byTarget.keys()].flatMap((target) => {
        const { count = 0, bytes = 0, why } = byTarget.get(target) ?? {};
        const attributes = { ...ofGroup, 'nact_groups.target': foldedAt(this.host, target) };
        return [
          { metric: metrics.sends, value: count, attributes },
          { metric: metrics.sendsSize, value: bytes, attributes },
          { metric: metrics.sendsBlocked, value: why === undefined ? 0 : 1, attributes },
        ];
      }),
    ];
  }

  /** Turns a counter that restarts into one that never falls. `value` is undefined if there is nothing to read now. */
  #risen(key: string, value: number | undefined): number {
    const counter = entryOf(this.#rising, key, () => ({ last: 0, before: 0 }));
    if (value !== undefined && value < counter.last) counter.before += counter.last;
    counter.last = value ?? counter.last;
    return counter.before + counter.last;
  }
}
