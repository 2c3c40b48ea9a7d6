/**
 * The events so far, put together from records: processes, the views of each group, and its multicasts. A running
 * domain and a trace use the same form, but only a trace is complete.
 *
 * Times are in nanoseconds of the machine's monotonic clock, as in the records.
 */
import { spellCause } from '../../../../lib/inspection/causes.js';
import { domainGroup, nodeName as nameOf } from '../../checker/history.js';
import type { Seen } from '../format.js';
import { endOf, DrawnView } from './views.js';

export { nameOf };

/** A process: one incarnation of a node. */
export interface DrawnProcess {
  first: number;
  last: number;
  /** The time and the kind of its end, if known. */
  end: { readonly t: number; readonly how: 'left' | 'excluded' | 'failed' } | null;
}

/** A multicast and its deliveries. */
export class DrawnMulticast {
  /** Its order, and whether it is uniform, in words. */
  strength = 'multicast';
  /** The view in which it was sent; null while it waits for a later one. */
  view: string | null = null;
  /** The time at which it was sent or first heard. */
  sent = Infinity;
  /** By process: the time at which the process was known to have it. */
  readonly received = new Map<string, number>();
  /** By process: the time of the delivery, and in the total order its position. */
  readonly delivered = new Map<string, Pick<RecordOf<'deliver'>, 't' | 'pos'>>();
  /** The time at which all members were known to have it. */
  stable: number | null = null;
  /** The reason if it was never sent. */
  failed: string | null = null;

  constructor(
    readonly id: string,
    readonly group: string,
    /** It stands for so many multicasts, because only one of these was reported. */
    readonly standsFor: number,
    /** The process that sent it. A record may come from an observer instead. */
    readonly sender = id.slice(0, id.lastIndexOf(':')),
  ) {}

  /** The time at which it was sent, or, if unknown, first delivered. */
  get began(): number {
    return this.sent === Infinity ? Math.min(...Array.from(this.delivered.values(), ({ t }) => t)) : this.sent;
  }

  /** The latest time at which a process got it. */
  get lastArrival(): number {
    return Math.max(...Array.from(this.delivered.values(), ({ t }) => t), ...this.received.values());
  }
}

/** The members of a view take in the state of a component. */
export interface Merge {
  readonly group: string;
  /** The names of that component's members. */
  readonly names: readonly string[];
  /** By process: the time of its call of `merge`. */
  readonly at: Map<string, number>;
}

/** An event at one process that is not a multicast, or a place of one of the checker's findings. */
export interface Mark {
  readonly record: Seen;
  readonly kind: Seen['e'] | 'violation';
  readonly text: string;
  /** The number of the violation, if it is one. */
  readonly number?: number;
}

/** All events so far. */
export class PageHistory {
  readonly processes = new Map<string, DrawnProcess>();
  /** In the order in which they were first seen. */
  readonly multicasts = new Map<string, DrawnMulticast>();
  /**
   * By group, then by view id, in the order in which they were first seen. If another lineage has used the id already,
   * the key is the id and the lineage.
   */
  readonly views = new Map<string, Map<string, DrawnView>>();
  readonly merges = new Map<string, Merge>();
  marks: Mark[] = [];
  from = Infinity;
  to = -Infinity;

  /**
   * Takes in a record. The records of one process must come in their order; those of different processes may come in any.
   * `every`: one of so many multicasts is reported.
   */
  take(record: Seen, every = 1): void {
    this.from = Math.min(this.from, record.t);
    this.to = Math.max(this.to, record.t);
    // the observer from outside is not a process of the domain
    if (record.p !== '') touch(this, record.p, record.t);
    // a component has configurations of its own, but a node that they exclude lives on
    if ('side' in record && groupOf(record) === null) return;
    if (!(record.e in multicastReaders)) return readers[record.e]?.(this, record as never);
    const { g, id } = record as RecordOf<'send'>;
    const multicast = this.multicasts.getOrInsertComputed(`${g}\n${id}`, () => new DrawnMulticast(id, g, every));
    if (record.e === 'send' || record.e === 'deliver') multicast.strength = `${record.u ? 'uniform ' : ''}${record.o}`;
    multicastReaders[record.e]?.(multicast, record as never);
  }

  /** The marks that belong to this group or to none. */
  marksIn(group: string): Mark[] {
    return this.marks.filter(({ record }) => (groupOf(record) ?? group) === group);
  }

  /** Finds a multicast by its id, in this group first. The process number may be missing, as in `ada:42`. */
  findMulticast(group: string, id: string): DrawnMulticast | null {
    const known = this.multicasts.get(`${group}\n${id}`);
    if (known) return known;
    const isWanted = (each: DrawnMulticast): boolean =>
      each.id === id || `${nameOf(each.sender)}${each.id.slice(each.sender.length)}` === id;
    const found = [...this.multicasts.values()].filter(isWanted);
    return found.find((each) => each.group === group) ?? found[0] ?? null;
  }

  /**
   * Forgets everything that ended before `t`, except views that are still current. A running domain keeps its last
   * minutes.
   */
  forget(t: number): void {
    for (const [key, multicast] of this.multicasts) if (multicast.began < t) this.multicasts.delete(key);
    this.marks = this.marks.filter(({ record }) => record.t >= t);
    for (const [key, { at }] of this.merges) if (Math.max(...at.values()) < t) this.merges.delete(key);
    const apart = new Set<string>();
    for (const [group, views] of this.views) {
      const all = this.viewsOf(group);
      for (const [key, view] of views) {
        if (view.known < t && endOf(all, view) < t) views.delete(key);
        else if (!view.isPrimary) for (const id of view.members) apart.add(id);
      }
    }
    for (const [id, { end }] of this.processes)
      if (end !== null && end.t < t && !apart.has(id)) this.processes.delete(id);
    this.from = Math.max(this.from, t);
  }

  /** The groups with any events, those with the most multicasts first. */
  groups(): string[] {
    const counts = new Map(Array.from(this.views.keys(), (name) => [name, 0]));
    for (const { group } of this.multicasts.values()) counts.set(group, (counts.get(group) ?? 0) + 1);
    counts.delete(domainGroup);
    return [...counts].sort(([a, n], [b, m]) => m - n || (a < b ? -1 : 1)).map(([name]) => name);
  }

  /** The members of a view that are not known to have a multicast. */
  lacking(multicast: DrawnMulticast): string[] {
    if (multicast.stable !== null) return [];
    const view = this.viewOf(multicast);
    return (view?.members ?? []).filter(
      (id) => id !== multicast.sender && !multicast.received.has(id) && !multicast.delivered.has(id),
    );
  }

  /**
   * True if the view of the multicast has ended. By virtual synchrony all members that went on to the next view then have
   * it.
   */
  isSettled(multicast: DrawnMulticast): boolean {
    const own = this.viewOf(multicast);
    return own !== undefined && endOf(this.viewsOf(own.group), own) < Infinity;
  }

  /** The view in which a multicast was sent. Other components may have views with the same id. */
  viewOf(multicast: DrawnMulticast): DrawnView | undefined {
    const { group, view, sender } = multicast;
    const same = this.viewsOf(group).filter(({ id, members }) => id === view && members.includes(sender));
    return same.findLast(({ known }) => known <= multicast.began) ?? same[0];
  }

  /** The views of a group: lineage after lineage, and by number within each. */
  viewsOf(group: string): DrawnView[] {
    const views = [...(this.views.get(group)?.values() ?? [])].sort((a, b) => a.known - b.known);
    const lineages = [...new Set(views.map(({ lineage }) => lineage))];
    return views.sort((a, b) => lineages.indexOf(a.lineage) - lineages.indexOf(b.lineage) || a.number - b.number);
  }
}

type RecordOf<Kind extends Seen['e']> = Extract<Seen, { e: Kind }>;
/** What each kind of record changes. A kind without a reader is not shown. */
type Readers<Changed> = { readonly [Kind in Seen['e']]?: (changed: Changed, record: RecordOf<Kind>) => void };

const multicastReaders: Readers<DrawnMulticast> = {
  send(multicast, { t, v }) {
    multicast.view ??= v;
    multicast.sent = Math.min(multicast.sent, t);
  },
  // it was queued until then
  xmit: (multicast, { t, v }) => Object.assign(multicast, { view: v, sent: t }),
  sendfail: (multicast, { why }) => (multicast.failed = why),
  deliver: takeDelivery,
  transitional: takeDelivery,
  received: ({ received }, { t, p }) => received.getOrInsertComputed(p, () => t),
  stable: (multicast, { t }) => (multicast.stable = Math.min(multicast.stable ?? Infinity, t)),
};

function takeDelivery(multicast: DrawnMulticast, record: RecordOf<'deliver' | 'transitional'>): void {
  multicast.view ??= record.v;
  multicast.delivered.getOrInsertComputed(record.p, () => record);
}

const readers: Readers<PageHistory> = {
  view: takeView,
  carry: takeCarry,
  left: takeEnd,
  excluded: takeEnd,
  suspect: (history, record) => mark(history, record, `suspects ${nameOf(record.who)}`),
  blocked: (history, record) => mark(history, record, 'sends nothing new while the view changes'),
  'state-out': (history, record) => mark(history, record, `sends the state to ${nameOf(record.for)}`),
  'state-in': (history, record) => mark(history, record, `has received the state from ${nameOf(record.from)}`),
  diverged: (history, record) => mark(history, record, `has a different state at position ${record.pos}`),
  unmerged: (history, record) => mark(history, record, `gives up the state of a side: ${record.why}`, 'diverged'),
  merge({ merges }, { t, p, g, c, m, dom, pos }) {
    merges.getOrInsertComputed([g, c, dom, pos].join('\n'), () => ({ group: g, names: m, at: new Map() })).at.set(p, t);
  },
  contained({ views }, { t, p, g, c }) {
    for (const view of views.get(g)?.values() ?? []) if (view.carried.has(c)) view.contained.set(p, t);
  },
};

function takeEnd(history: PageHistory, record: RecordOf<'left' | 'excluded'>): void {
  if (groupOf(record) === null) touch(history, record.p, record.t).end ??= { t: record.t, how: record.e };
  else mark(history, record, record.e === 'left' ? 'has left the group' : `is out of the view: ${record.why}`, 'leave');
}

function touch(history: PageHistory, id: string, t: number): DrawnProcess {
  const process = meet(history, id, t);
  process.first = Math.min(process.first, t);
  process.last = Math.max(process.last, t);
  // another trace may have reported its end already
  if (process.end !== null && process.end.t < t) process.end = { ...process.end, t };
  return process;
}

/** Notes a process that others name, even if none of its own records were seen. */
function meet({ processes }: PageHistory, id: string, t: number): DrawnProcess {
  return processes.getOrInsertComputed(id, () => ({ first: t, last: t, end: null }));
}

function mark({ marks }: PageHistory, record: Seen, text: string, kind = record.e): void {
  marks.push({ record, kind, text });
}

/** The group of a record; null if it belongs to none, or to the domain itself. */
export function groupOf(record: Seen): string | null {
  return 'g' in record && record.g !== undefined && record.g !== domainGroup ? record.g : null;
}

function takeView(history: PageHistory, record: RecordOf<'view'>): void {
  const { t, p, g, v, k, m, joined, left, dom, primary } = record;
  const views = history.views.getOrInsertComputed(g, () => new Map<string, DrawnView>());
  let view = findView(history, record);
  if (!view) {
    // the cause of a first view that was seen from outside is unknown
    const cause = record.prev === null && joined.length + left.length === 0 ? '' : spellCause(record, nameOf);
    const gone = left.map(([id]) => id);
    view = new DrawnView(g, v, k, m, gone, dom, primary, cause);
    views.set(views.has(v) ? `${v} ${dom}` : v, view);
  }
  view.known = Math.min(view.known, t);
  if (m.includes(p) && !view.installed.has(p)) view.installed.set(p, t);
  if (g !== domainGroup) return;
  for (const id of [...joined, ...m]) meet(history, id, t);
  for (const [id, how] of left) {
    const { last } = meet(history, id, t);
    touch(history, id, last).end ??= { t: last, how };
  }
}

function findView({ views }: PageHistory, { g, v, dom }: RecordOf<'view' | 'carry'>): DrawnView | undefined {
  return [v, `${v} ${dom}`].map((key) => views.get(g)?.get(key)).find((view) => view?.lineage === dom);
}

/** A member keeps its state for a merge. That ends a component's view; the majority's goes on without the member. */
function takeCarry(history: PageHistory, record: RecordOf<'carry'>): void {
  const view = findView(history, record);
  if (view?.isPrimary !== false) return;
  view.ended = Math.min(view.ended, record.t);
  view.carried.add(record.c);
}
