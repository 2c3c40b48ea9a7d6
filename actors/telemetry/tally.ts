/**
 * Counts a node's multicasts, deliveries and views, once for each batch of deliveries and not for each message.
 *
 * Durations are samples. In each group one multicast at a time is followed from the call that sends it until it is
 * delivered here and stable. Then the next one is the next sample. Both times come from this node's monotonic clock, so
 * no other machine's clock matters.
 */
import type { GroupItem } from '../../lib/events.js';
import { groupsLeftMax } from '../../lib/limits.js';
import { entryOf } from '../../lib/lists.js';
import type { Host, LocalMember, Meter } from '../host/host.js';
import { foldedAt } from '../host/shards/shard-owners.js';
import { allShardsOf } from '../host/shards/sharded-status.js';
import type { Outbox } from '../queues/receipts.js';
import { metrics, type Attributes, type Metric } from './metrics.js';

/** Takes a value for a histogram. */
export interface Observe {
  (metric: Metric, value: number, attributes: Attributes): void;
  /** Drops the histograms of a group that this node has left. */
  readonly forget?: (attributes: Attributes) => void;
}

/** A multicast that is followed. */
interface Sample {
  readonly outbox: Outbox;
  readonly message: number;
  /** The time of the call, in milliseconds of the monotonic clock. */
  readonly at: number;
  isDelivered: boolean;
  isStable: boolean;
}

/** The counts of one group, or of all shards of the same actors, over all incarnations of the node. */
export interface Counted {
  readonly attributes: Attributes;
  viewChanges: number;
  multicasts: number;
  deliveries: number;
}

/** What is followed at one member. */
interface Followed {
  readonly counted: Counted;
  sample: Sample | undefined;
}

/** Counts for all readers of the node's metrics. */
export class Tally implements Meter {
  /** Keys are folded names of groups. */
  readonly groups = new Map<string, Counted>();
  readonly observers = new Set<Observe>();
  readonly #followed = new WeakMap<LocalMember, Followed>();

  constructor(private readonly host: Host) {}

  items(member: LocalMember, items: readonly GroupItem[]): void {
    const followed = this.#of(member);
    const { counted } = followed;
    for (const item of items) {
      if (item.kind === 'deliveries') {
        counted.deliveries += item.count;
        this.#observe(metrics.batch, item.count, counted);
        const { sample } = followed;
        const isOwn = sample?.isDelivered === false && item.from.id === sample.outbox.node;
        if (isOwn && sample.message >= item.message && sample.message < item.message + item.count) {
          sample.isDelivered = true;
          this.#observe(metrics.delivery, this.#since(sample), counted);
        }
      } else if (item.kind === 'view') counted.viewChanges += 1;
      else if (item.kind === 'progress') this.#progress(followed, item.stable);
      else if (item.kind === 'failed') followed.sample = undefined;
    }
    const { sample } = followed;
    if (sample?.isDelivered && sample.isStable) followed.sample = undefined;
  }

  sent(member: LocalMember, message: number): void {
    const followed = this.#of(member);
    const { counted } = followed;
    counted.multicasts += 1;
    // drop a sample from an earlier incarnation of the node: it will never end
    if (followed.sample?.outbox === member.outbox) return;
    const { outbox } = member;
    followed.sample = { outbox, message, at: this.host.runtime.now(), isDelivered: false, isStable: false };
  }

  #progress({ counted, sample }: Followed, stable: number): void {
    if (!sample || sample.isStable || stable < sample.message) return;
    sample.isStable = true;
    this.#observe(metrics.stability, this.#since(sample), counted);
  }

  #of(member: LocalMember): Followed {
    const known = this.#followed.get(member);
    if (known) return known;
    const group = foldedAt(member.host, member.group);
    const counted = entryOf(this.groups, group, () => {
      if (this.groups.size >= this.host.members.size + groupsLeftMax) this.#forgetLeft();
      return { attributes: attributesOf(this.host, group), viewChanges: 0, multicasts: 0, deliveries: 0 };
    });
    const followed = { counted, sample: undefined };
    this.#followed.set(member, followed);
    return followed;
  }

  #forgetLeft(): void {
    const kept = new Set([...this.host.members.keys()].flatMap((group) => [group, allShardsOf(group)]));
    for (const [group, { attributes }] of this.groups) {
      if (kept.has(group)) continue;
      this.groups.delete(group);
      for (const observer of this.observers) observer.forget?.(attributes);
    }
  }

  #since({ at }: Sample): number {
    return (this.host.runtime.now() - at) / 1000;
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
