/**
 * Monitors a domain from one vantage point: turns views, deliveries and packets into records while a page is open.
 *
 * With no page open it keeps only the latest views. So a page that is opened after an incident still shows how it
 * happened.
 */
import type { GroupItem } from '../../../lib/events.js';
import { viewRecordOf } from '../../../lib/group/output.js';
import type { NodeId } from '../../../lib/ids.js';
import { spellCause } from '../../../lib/inspection/causes.js';
import type { Config, GroupState } from '../../../lib/membership/configuration.js';
import { placedShard } from '../../../lib/membership/shards.js';
import { ownersIn } from './folding.js';
import { PacketTap } from './packet-tap.js';
import type { Seen, ViewSeen } from './format.js';
import { type Activity, Traffic } from './rates.js';
import type { Sampling } from './sampling.js';
import { TroublePoll } from './trouble-poll.js';
import type { Vantage } from './vantage.js';

/** Views that are kept for each group. */
const viewsMax = 20;
/** Most groups that are shown and whose views are kept. The rest is only counted. */
export const groupsMax = 200;
/** The same for shards, which have room of their own, so that they crowd no other group out. */
const shardViewsMax = 4;
const shardsMax = 8192;

/** The clock of the records: monotonic nanoseconds, as in traces. */
export const clock = (): number => Number(process.hrtime.bigint());

type ViewRecord = Extract<Seen, { e: 'view' }>;
type Agreed = GroupState | Config;

/** The state of monitoring a domain from one vantage point. */
export class Monitor {
  /** Null while no page is open. */
  packetTap: PacketTap | null = null;
  readonly views = new Map<string, ViewSeen[]>();
  readonly shardViews = new Map<string, ViewSeen[]>();
  readonly troubles: TroublePoll;
  domain: Config | undefined;
  /** Ends the observation. */
  readonly stop: () => void;
  #suspected: readonly NodeId[] = [];

  /** Starts to observe. */
  constructor(
    readonly from: Vantage,
    readonly tell: (record: Seen) => void,
    ended: () => void,
  ) {
    this.troubles = new TroublePoll(from);
    this.stop = from.look({
      isListening: () => this.packetTap !== null,
      packet: (bytes) => this.#tune()?.hear(bytes, clock()),
      items: (group, items) => items.forEach((item) => this.#seeItem(group, item)),
      state: (config) => this.#seeDomain(config),
      merging: (record) => tell({ ...this.#here(), ...record }),
      ended,
    });
  }

  /** Starts to listen to packets if a page is open (`sampling` is given), otherwise stops. */
  listen(sampling: Sampling | null): void {
    this.packetTap = sampling && new PacketTap(this.from.node, sampling, this.tell);
    this.#tune();
  }

  /** The activity since the last call; null at the first call. */
  activity(now: number): Activity | null {
    const activity = this.packetTap?.traffic.activity(now, this.from.load(), ownersIn(this.domain?.groups));
    if (this.packetTap) this.packetTap.traffic = new Traffic(now);
    return activity ?? null;
  }

  /** The present views as records: the beginning of the page's diagram. */
  currentViews(t: number): Seen[] {
    const { from, domain } = this;
    const own = from.installed().map((view) => ({ t, p: from.node(), ...viewRecordOf(view) }));
    const all = [...(domain?.groups.values() ?? [])];
    const shards = all.filter(({ name }) => placedShard(domain?.groups, name)).slice(0, shardsMax);
    const groups = [...all.filter(({ name }) => !placedShard(domain?.groups, name)).slice(0, groupsMax), ...shards];
    const others = groups.filter(({ name }) => from.own(name) === null);
    return [...own, ...others.map((group) => this.#agreed(domain as Config, group))];
  }

  /** Reports the nodes that are newly suspected. */
  seeSuspects(): void {
    const before = this.#suspected;
    this.#suspected = this.from.hearing().flatMap(({ id, suspected }) => (suspected ? id : []));
    for (const who of this.#suspected) if (!before.includes(who)) this.tell({ ...this.#here(), e: 'suspect', who });
  }

  /** The time and the place of a record. */
  #here(): { t: number; p: NodeId } {
    return { t: clock(), p: this.from.node() };
  }

  /** Gives the packet tap the configuration in force: in a partition, that of this node's component. */
  #tune(): PacketTap | null {
    const config = this.packetTap && (this.from.component() ?? this.domain);
    if (config) this.packetTap?.follow(config);
    return this.packetTap;
  }

  #seeDomain(config: Config): void {
    const { from, domain: before } = this;
    this.domain = config;
    const same = before?.id === config.id ? before : undefined;
    for (const views of [this.views, this.shardViews])
      for (const name of views.keys()) {
        // after the domain was bootstrapped anew, a group of the same name is another group
        if ((before !== same || !config.groups.has(name)) && from.own(name) === null) views.delete(name);
      }
    for (const group of config.groups.values()) {
      const earlier = same?.groups.get(group.name);
      if (earlier?.view === group.view || from.own(group.name) !== null) continue;
      this.#keepView(this.#agreed(config, group, earlier), earlier ? undefined : 'seen for the first time');
    }
    if (!this.#tune()) return;
    // the configuration itself is a view of the group `$domain`
    const joined = config.nodes.filter(({ joined }) => joined === config.number).map(({ id }) => id);
    this.tell({ ...this.#agreed(config, config, same), prev: before ? String(before.number) : null, joined });
  }

  /** Takes an item for the actor of a local member. A view comes with its causes. */
  #seeItem(group: string, item: GroupItem): void {
    if (item.kind === 'view') this.#keepView({ ...this.#here(), ...viewRecordOf(item.view) });
    else if (item.kind === 'deliveries') this.packetTap?.deliver(group, item, clock());
    else if (this.packetTap && item.kind === 'status' && item.status === 'changing') {
      const view = this.from.installed().find((each) => each.group === group);
      this.tell({ ...this.#here(), e: 'blocked', g: group, v: String(view?.id ?? 0) });
    }
  }

  /** Tells the open pages of a view, and keeps it for the list of views. */
  #keepView(record: ViewRecord, cause = spellCause(record)): void {
    if (this.packetTap) this.tell(record);
    const { g: group, v: id, m: members, primary } = record;
    const view: ViewSeen = { id, members, cause, at: Date.now(), ...(!primary && { primary }) };
    if (this.packetTap) this.packetTap.traffic.views += 1;
    const [all, sizeMax, lengthMax] =
      this.shardViews.has(group) || placedShard(this.domain?.groups, group)
        ? [this.shardViews, shardsMax, shardViewsMax]
        : [this.views, groupsMax, viewsMax];
    const views = all.get(group);
    if (views || all.size < sizeMax) all.set(group, [view, ...(views ?? [])].slice(0, lengthMax));
  }

  /** The view of a group that has no member in this process, or of the domain. `earlier` is the one that was seen last. */
  #agreed({ id: dom }: Config, now: Agreed, earlier?: Agreed): ViewRecord {
    const { g, k, m } = viewOf(now);
    // members of the first view that is seen may have joined long ago
    const before = viewOf(earlier ?? now);
    const joined = m.filter((id) => !before.m.includes(id));
    const gone = before.m.filter((id) => !m.includes(id));
    const left = gone.map((id) => [id, this.from.departures().get(id) ?? 'left'] as const);
    const prev = earlier ? String(before.k) : null;
    return { ...this.#here(), e: 'view', g, v: String(k), k, m, primary: true, prev, joined, left, dom };
  }
}

function viewOf(state: Agreed): { g: string; k: number; m: NodeId[] } {
  if ('nodes' in state) return { g: '$domain', k: state.number, m: state.nodes.map(({ id }) => id) };
  return { g: state.name, k: state.view, m: state.members.map(({ node }) => node) };
}
