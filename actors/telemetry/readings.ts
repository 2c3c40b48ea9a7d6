/**
 * Reads a node's counters and gauges. After an exclusion a node restarts as a new incarnation with new counters. Here
 * they continue from the old values, so that they stay monotonic.
 */
import { entryOf } from '../../lib/lists.js';
import { holding, lack } from '../../lib/inspection/inspect.js';
import { statisticsOf } from '../domain.js';
import type { Host, LocalMember } from '../host/host.js';
import { pendingOf } from '../member/composing/describing.js';
import { queuedBytes } from '../queues/receipts.js';
import { metrics, type Attributes, type Metric } from './metrics.js';
import { attributesOf, observe, type Counted, type Observe, type Tally } from './tally.js';
import { coreOf } from '../../lib/state/node.js';

/** One value of one series. */
export interface Reading {
  readonly metric: Metric;
  readonly value: number;
  readonly attributes: Attributes;
}

/** A member keeps the series of so many targets that have confirmed all its sends. */
const quietTargetsMax = 100;

/** Turns a counter that restarts into one that never falls. */
class MonotonicCounter {
  #before = 0;
  #last = 0;

  /** `value` is undefined if there is nothing to read at the moment. */
  at(value = this.#last): number {
    if (value < this.#last) this.#before += this.#last;
    this.#last = value;
    return this.#before + value;
  }
}

/** Reads one node's metrics. */
export class Readings {
  readonly #tally: Tally;
  readonly #rising = new Map<string, MonotonicCounter>();
  /** The targets that have series, the oldest first. */
  readonly #targets = new WeakMap<LocalMember, Set<string>>();
  /** Ends the counting for this reader. */
  readonly stop: () => void;

  /** `take` receives the values for histograms as they occur. */
  constructor(
    private readonly host: Host,
    take: Observe,
  ) {
    const { tally, stop } = observe(host, take);
    this.#tally = tally;
    this.stop = stop;
  }

  /** The present values of all counters and gauges. */
  now(): Reading[] {
    const groups = [...this.#tally.groups].flatMap(([group, counted]) => this.#ofGroup(group, counted));
    const members = [...this.host.members.values()].flatMap((member) => [
      ...this.#ofMember(member),
      ...this.#ofPending(member),
    ]);
    // report 0 for members that have stopped: no alert notices a series that ends
    const stopped = [...this.host.faults.keys()].map((group): Reading => {
      return { metric: metrics.members, value: 0, attributes: attributesOf(this.host, group) };
    });
    return [...this.#ofNode(), ...groups, ...members, ...stopped];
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

  #ofGroup(group: string, { attributes, viewChanges, multicasts, deliveries }: Counted): Reading[] {
    const dropped = this.host.members.get(group)?.dropped;
    return [
      { metric: metrics.viewChanges, value: viewChanges, attributes },
      { metric: metrics.multicasts, value: multicasts, attributes },
      { metric: metrics.deliveries, value: deliveries, attributes },
      { metric: metrics.droppedMessages, value: this.#risen(`dropped ${group}`, dropped), attributes },
    ];
  }

  #ofMember({ host, group, outbox, mailbox, membership }: LocalMember): Reading[] {
    const attributes = attributesOf(host, group);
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
  #ofPending(member: LocalMember): Reading[] {
    if (!member.membership.hidden && !this.#targets.has(member)) return [];
    const { timers, sends = [] } = pendingOf(member);
    const byTarget = new Map(sends.map((each) => [each.target, each]));
    const quiet = [...(this.#targets.get(member) ?? [])].filter((target) => !byTarget.has(target));
    this.#targets.set(member, new Set([...quiet.slice(-quietTargetsMax), ...byTarget.keys()]));
    const ofGroup = attributesOf(member.host, member.group);
    return [
      { metric: metrics.timers, value: timers?.count ?? 0, attributes: ofGroup },
      { metric: metrics.timersSize, value: timers?.bytes ?? 0, attributes: ofGroup },
      { metric: metrics.timersOverdue, value: Math.max(0, -(timers?.nextIn ?? 0)) / 1000, attributes: ofGroup },
      ...[...quiet, ...byTarget.keys()].flatMap((target) => {
        const { count = 0, bytes = 0, why } = byTarget.get(target) ?? {};
        const attributes = { ...ofGroup, 'nact_groups.target': target };
        return [
          { metric: metrics.sends, value: count, attributes },
          { metric: metrics.sendsSize, value: bytes, attributes },
          { metric: metrics.sendsBlocked, value: why === undefined ? 0 : 1, attributes },
        ];
      }),
    ];
  }

  #risen(key: string, value: number | undefined): number {
    return entryOf(this.#rising, key, () => new MonotonicCounter()).at(value);
  }
}
