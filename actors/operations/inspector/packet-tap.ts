/**
 * The inspector's packet tap. From multicast packets alone it works out how much of each sender's stream every member
 * has received, how many multicasts are sent, and what happens to the sampled ones.
 *
 * It starts in the middle of a stream and misses lost packets. So its stability matrix is a lower bound.
 */
import type { Deliveries } from '../../../lib/events.js';
import type { GroupId, NodeId, Rank, Seqno, ViewId } from '../../../lib/ids.js';
import type { Matrix } from '../../../lib/inspection/inspect.js';
import { setRecent, zeros } from '../../../lib/lists.js';
import { eachMulticast, overhear, type Overheard, type OverheardRecords } from '../../../lib/inspection/overhear.js';
import type { Config, GroupState } from '../../../lib/membership/configuration.js';
import type { Seen } from './format.js';
import { Traffic } from './rates.js';
import type { Sampling } from './sampling.js';

/** Sampled multicasts that are followed until all members have them. At the limit the oldest is dropped. */
export const followedMax = 512;
/** Times at which sampled multicasts were heard. At the limit the oldest is dropped. */
const sentAtMax = 1024;
/** Largest view for which a matrix is kept: a larger matrix would be unreadable. */
const matrixMembersMax = 64;

/** One view of a group, as far as it was heard. */
class HeardView {
  readonly members: readonly NodeId[];
  /** Rows are the members' ack vectors, columns are senders, entries are sequence numbers. Empty for a large view. */
  readonly received: readonly Seqno[][];
  /** By sender: the last record that was heard, and the number of the multicast that comes next. */
  readonly streams: { last: Seqno; nextMessage: number }[] = [];
  readonly paused: boolean[];

  constructor(readonly group: GroupState) {
    const members = (this.members = group.members.map(({ node }) => node));
    this.received = members.length <= matrixMembersMax ? members.map(() => zeros(members.length)) : [];
    this.paused = members.map(() => false);
  }
}

/** A sampled multicast. */
interface Followed {
  readonly id: string;
  readonly view: HeardView;
  readonly sender: Rank;
  readonly seqno: Seqno;
  /** When it was heard. */
  readonly at: number;
  /** The members that are known to have it. */
  readonly holders: Set<Rank>;
}

/** Everything heard so far. See the top of this file. Times are those of the records. */
export class PacketTap {
  /** Keys are those of {@link multicastKey}. */
  readonly followed = new Map<string, Followed>();
  traffic = new Traffic();
  /** When each sampled multicast was first heard. Keys are those of {@link multicastKey}. */
  readonly #sentAt = new Map<string, number>();
  #views = new Map<GroupId, HeardView>();
  #config: Config | undefined;
  #sources = new Map<number, NodeId>();

  constructor(
    private readonly self: () => NodeId,
    private readonly sampling: Sampling,
    private readonly tell: (record: Seen) => void,
  ) {}

  /** Follows the domain, or this node's component. Configuration changes begin views and end groups. */
  follow(config: Config): void {
    if (this.#config === config) return;
    // another lineage or component uses the same ids for other groups and views
    const before = this.#config?.id === config.id ? this.#views : undefined;
    this.#config = config;
    this.#sources = new Map(config.nodes.map(({ incarnation, id }) => [incarnation, id]));
    this.#views = new Map();
    for (const group of config.groups.values()) {
      const known = before?.get(group.id);
      this.#views.set(group.id, known?.group.view === group.view ? known : new HeardView(group));
    }
    // the multicasts of a view end with it
    for (const [key, { view }] of this.followed) if (this.#views.get(view.group.id) !== view) this.followed.delete(key);
  }

  /** Takes in a packet that has arrived at `t`. */
  hear(packet: Uint8Array, t: number): void {
    this.traffic.packets += 1;
    const sizeOf = (group: GroupId, id: ViewId): number | undefined => this.#view(group, id)?.members.length;
    overhear(packet, sizeOf, (heard) => this.#hearSection(heard, t));
  }

  /** Takes in deliveries to a member of this node. */
  deliver(group: string, { from, message, count, position, order, uniform, view }: Deliveries, t: number): void {
    this.traffic.deliveries += count;
    const { every } = this.sampling;
    for (let at = Math.ceil(message / every) * every; at < message + count; at += every) {
      const id = `${from.id}:${at}`;
      const sentAt = this.#sentAt.get(multicastKey(group, id));
      // skip a multicast that was sent in a burst or before a page was open
      if (sentAt === undefined) continue;
      this.traffic.latencies.push(t - sentAt);
      const place = { g: group, id, v: String(view.id), ...(position > 0 && { pos: position + at - message }) };
      this.tell({ t, p: this.self(), e: 'deliver', ...place, o: order, u: uniform, h: '' });
    }
  }

  /** The stability matrix of a group, as heard; null if none is kept. */
  matrix(name: string): Matrix | null {
    for (const { group, members, received, paused } of this.#views.values())
      if (group.name === name && received[0]) return structuredClone({ view: group.view, members, received, paused });
    return null;
  }

  /** Only a present view: frames of the previous one still arrive for a moment. */
  #view(group: GroupId, id: ViewId): HeardView | undefined {
    const view = this.#views.get(group);
    return view?.group.view === id ? view : undefined;
  }

  #hearSection({ group, view: id, source, records, received, isWatermark, paused }: Overheard, t: number): void {
    const view = this.#view(group, id);
    const receiver = view?.members.indexOf(this.#sources.get(source) as NodeId) ?? -1;
    if (!view || receiver < 0) return;
    view.paused[receiver] = paused;
    if (records !== null && records.rank < view.members.length) {
      this.#hearRecords(view, records, t);
      if (records.rank === receiver) this.#note(view, receiver, records.rank, records.first + records.count - 1, t);
    }
    for (const each of isWatermark ? view.received.keys() : [receiver]) {
      for (const { rank, count } of received) if (rank < view.members.length) this.#note(view, each, rank, count, t);
    }
    this.#settle(t);
  }

  /** Counts the records that are new. Repeated ones were counted before; those in a gap are estimated. */
  #hearRecords(view: HeardView, records: OverheardRecords, t: number): void {
    const { rank, first, firstMessage, count } = records;
    const stream = (view.streams[rank] ??= { last: 0, nextMessage: 0 });
    const { last: heard, nextMessage } = stream;
    if (first + count - 1 <= heard) return;
    stream.last = first + count - 1;
    stream.nextMessage = Math.max(nextMessage, firstMessage);
    // a group within one process sends only samples over the network
    const gap = nextMessage === 0 ? 0 : Math.max(0, first - heard - 1);
    let multicasts = Math.max(0, Math.min(gap, firstMessage - nextMessage));
    if (gap > 0) this.traffic.bytes += Math.round((gap * records.bytes.length) / count);
    const [sender, g] = [view.members[rank] as NodeId, view.group.name];
    eachMulticast(records, ({ message, seqno, order, uniform, bytes }) => {
      if (seqno <= heard) return;
      stream.nextMessage = message + 1;
      multicasts += 1;
      this.traffic.bytes += bytes;
      if (!this.sampling.chooses(message)) return;
      const id = `${sender}:${message}`;
      const key = multicastKey(g, id);
      if (this.followed.has(key)) return;
      this.tell({ t, p: sender, e: 'send', g, id, o: order, u: uniform, v: String(view.group.view), h: '' });
      setRecent(this.followed, key, { id, view, sender: rank, seqno, at: t, holders: new Set([rank]) }, followedMax);
      setRecent(this.#sentAt, key, t, sentAtMax);
    });
    if (multicasts > 0) this.traffic.add(g, sender, multicasts);
    // this node itself has all records that came without a gap
    if (first <= heard + 1) this.#note(view, view.members.indexOf(this.self()), rank, stream.last, t);
  }

  /** Notes that the member `receiver`, if there is one, has received the stream of `sender` up to `seqno`. */
  #note(view: HeardView, receiver: Rank, sender: Rank, seqno: Seqno, t: number): void {
    const row = view.received[receiver];
    if (!row || seqno <= (row[sender] as number)) return;
    row[sender] = seqno;
    for (const each of this.followed.values()) {
      if (each.view !== view || each.sender !== sender || each.seqno > seqno || each.holders.has(receiver)) continue;
      each.holders.add(receiver);
      this.tell({ t, p: view.members[receiver] as NodeId, e: 'received', g: view.group.name, id: each.id });
    }
  }

  /** Reports the multicasts that all members have, and stops following them. */
  #settle(t: number): void {
    for (const [key, { id, view, holders, at }] of this.followed) {
      if (holders.size < view.members.length) continue;
      this.followed.delete(key);
      this.traffic.stabilities.push(t - at);
      this.tell({ t, p: this.self(), e: 'stable', g: view.group.name, id });
    }
  }
}

/** The key of a multicast. Each sender counts its messages separately in each group. */
function multicastKey(group: string, id: string): string {
  return `${group}\n${id}`;
}
