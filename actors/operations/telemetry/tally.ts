/**
 * Counts a node's multicasts, deliveries and views, once for each batch of deliveries and not for each message.
 *
 * Durations are samples. In each group one multicast at a time is followed from the call that sends it until it is
 * delivered here and stable. Then the next one is the next sample. Both times come from this node's monotonic clock, so
 * no other machine's clock matters.
 */
import type { GroupItem } from '../../../lib/events.js';
import { groupsLeftMax } from '../../../lib/limits.js';
import type { Host } from '../../groups/host/host.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import type { Meter } from '../../groups/host/node-parts/observers.js';
import { foldedAt } from '../../groups/host/shards/shard-owners.js';
import type { OwnMulticasts } from '../../groups/queues/receipts.js';
import { metrics, type Attributes, type Metric } from './metrics.js';
import { allShardsOf } from '../../../lib/shard-names.js';

/** Takes a value for a histogram. */
export interface Observe {
  (metric: Metric, value: number, attributes: Attributes): void;
  /** Drops the histograms of a group that this node has left. */
  readonly forget?: (attributes: Attributes) => void;
}

/** A multicast that is followed. */
interface Sample {
  readonly multicasts: OwnMulticasts;
  readonly message: number;
  /** The time of the call, in milliseconds of the monotonic clock. */
  readonly at: number;
  /** The durations that have not ended yet. */
  readonly open: Set<Metric>;
}

/** The counts of one group, or of all shards of the same actors, over all incarnations of the node. */
export interface Counted {
  readonly attributes: Attributes;
  readonly counts: Record<'viewChanges' | 'multicasts' | 'deliveries' | 'droppedMessages', number>;
}

/** Counts for all readers of the node's metrics. */
export class Tally implements Meter<LocalMember> {
  /** Keys are folded names of groups. */
  readonly groups = new Map<string, Counted>();
  readonly observers = new Set<Observe>();
  /** The dropped messages of each member at the last reading. */
  readonly dropped = new WeakMap<LocalMember, number>();
  readonly #counted = new WeakMap<LocalMember, Counted>();
  readonly #samples = new WeakMap<LocalMember, Sample>();

  constructor(private readonly host: Host) {}

  items(member: LocalMember, items: readonly GroupItem[]): void {
    const counted = this.#of(member);
    for (const item of items) {
      if (item.kind === 'deliveries') {
        const { from, message, count } = item;
        counted.counts.deliveries += count;
        this.#observe(metrics.batch, count, counted);
        if (from.id === member.multicasts.node) this.#end(member, metrics.delivery, message, message + count - 1);
      } else if (item.kind === 'view') counted.counts.viewChanges += 1;
      else if (item.kind === 'progress') this.#end(member, metrics.stability, 0, item.stable);
      else if (item.kind === 'failed') this.#samples.delete(member);
    }
  }

  sent(member: LocalMember, message: number): void {
    this.#of(member).counts.multicasts += 1;
    if (this.#sampleOf(member)?.open.size) return;
    const open = new Set([metrics.delivery, metrics.stability]);
    this.#samples.set(member, { multicasts: member.multicasts, message, at: this.host.runtime.now(), open });
  }

  /** A sample from an earlier incarnation of the node does not count: it will never end. */
  #sampleOf(member: LocalMember): Sample | undefined {
    const sample = this.#samples.get(member);
    return sample?.multicasts === member.multicasts ? sample : undefined;
  }

  /** Ends a duration of the sample, if that is among these messages. */
  #end(member: LocalMember, duration: Metric, first: number, last: number): void {
    const sample = this.#sampleOf(member);
    if (sample && sample.message >= first && sample.message <= last && sample.open.delete(duration))
      this.#observe(duration, (this.host.runtime.now() - sample.at) / 1000, this.#of(member));
  }

  #of(member: LocalMember): Counted {
    return this.#counted.getOrInsertComputed(member, () => {
      const group = foldedAt(member.host, member.group);
      return this.groups.getOrInsertComputed(group, () => {
        if (this.groups.size >= this.host.members.size + groupsLeftMax) this.#forgetLeft();
        const counts = { viewChanges: 0, multicasts: 0, deliveries: 0, droppedMessages: 0 };
        return { attributes: attributesOf(this.host, group), counts };
      });
    });
  }

  #forgetLeft(): void {
    const kept = new Set([...this.host.members.keys()].flatMap((group) => [group, allShardsOf(group)]));
    for (const [group, { attributes }] of this.groups) {
      if (kept.has(group)) continue;
      this.groups.delete(group);
      for (const observer of this.observers) observer.forget?.(attributes);
    }
  }

  #observe(metric: Metric, value: number, { attributes }: Counted): void {
    for (const observe of this.observers) {
      try {
        observe(metric, value, attributes);
      } catch (error) {
        // an error in a user's histogram must not disturb the node
        this.observers.delete(observe);
        this.host.log.error(`the histograms of this node end: ${String(error)}`);
      }
    }
  }
}

/** The attributes of a group's series. */
export function attributesOf({ options }: Host, group: string): Attributes {
  return { 'nact_groups.domain': options.domain, 'nact_groups.group': group };
}
