/**
 * Checks traces against every property. All properties are predicates over the traces, those of dead processes
 * included. Where Chockler, Keidar, Vitenberg, "Group communication specifications: a comprehensive study", ACM CSUR
 * 33(4), 2001, has a name for a property, the checker uses it.
 */
import { copiesIn } from './copies.js';
import { finding, properties, violate, type Property, type Violation, type Findings } from './finding.js';
import type { Traced } from '../../../lib/trace/format.js';
import { gather } from './gather.js';
import { type History, only, viewsIn } from './history.js';
import { bound, drain, type GaugeLimits } from './properties/bounds.js';
import { causal } from './properties/causality.js';
import {
  noCreation,
  noDuplication,
  selfDelivery,
  sendingView,
  uniform,
  virtualSynchrony,
} from './properties/delivery.js';
import { durable, oneHistory } from './properties/durable.js';
import { keys } from './properties/keys.js';
import { lease } from './properties/lease.js';
import { p2pMessages } from './properties/point-to-point.js';
import { liveDelivery, liveView } from './properties/liveness.js';
import { barrier, fifo } from './properties/order.js';
import { once } from './properties/once.js';
import { rpc } from './properties/rpc.js';
import { send } from './properties/send.js';
import { timer } from './properties/timer.js';
import { state } from './properties/state.js';
import { total, totalPositions, type Contamination } from './properties/total.js';
import { version } from './properties/version.js';
import * as views from './properties/views.js';
import { followPasts } from './past.js';
import { agreedIn, ofDomain, ofComponents } from './partitions/paths.js';
import { partitionableIn } from './partitions/replicas.js';
import { mergeAgreement, mergeAll, mergeOnce } from './properties/merges.js';
import { components, transitional } from './properties/components.js';

/** What the caller knows about the run. */
export interface CheckOptions {
  /** True if the run ended healed and idle. Then LIVE-VIEW, LIVE-DEL and DRAIN are checked too. */
  readonly quiesced?: boolean | undefined;
  /**
   * The ids of the processes that live at the end of such a run. Default: every process with a trace that has neither
   * left nor been excluded.
   */
  readonly alive?: readonly string[] | undefined;
  /**
   * The time by which the last views must be installed, in nanoseconds on a clock that all traces share (a
   * simulator's).
   */
  readonly liveBy?: number | undefined;
  /** True if all traces have one clock, as those of one machine do. Then LEASE is checked too. */
  readonly oneClock?: boolean | undefined;
  /**
   * Properties whose antecedent must have held at least once. A run that never puts one of them to the test violates
   * it.
   */
  readonly expect?: readonly string[] | undefined;
  /** The largest values that the gauges may show, for BOUND. */
  readonly limits?: GaugeLimits | undefined;
}

/**
 * The result of a check.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: () => undefined });
 * const { ok, records, violations }: Report = shop.check();
 * console.log(ok ? `${records} records, and nothing wrong` : violations);
 * ```
 */
export interface Report {
  /** True if there is no violation. */
  readonly ok: boolean;
  readonly violations: readonly Violation[];
  /** The losses of shards and sends that the guarantees allow. Each has the reason, and the records that it covers. */
  readonly excused: readonly Violation[];
  /** How many violations of each property the report leaves out. It keeps the first twenty. */
  readonly omitted: Readonly<Record<Property, number>>;
  /** How often each property's antecedent held: 0 means that nothing was checked. */
  readonly antecedents: Readonly<Record<Property, number>>;
  /**
   * Plain total multicasts that a process delivered at another position than the others, before it died or was
   * excluded. They are no violations.
   */
  readonly contaminated: readonly Contamination[];
  /** Members of views that have no trace. The checker cannot check what they sent, answered or gave. */
  readonly untraced: readonly string[];
  readonly records: number;
  readonly processes: number;
}

/**
 * Checks the records of any number of traces. The records of one process must be in the order in which it wrote them;
 * otherwise the order does not matter. Time and memory are linear in the records, for causality also in the members,
 * and for point-to-point messages also in the groups. Each component of a partition and each merge takes another pass
 * over the records of its group.
 */
export function check(records: readonly Traced[], options: CheckOptions = {}): Report {
  const agreed = agreedIn(records);
  const found = byProperty(finding);
  const history = gather(found, ofDomain(agreed), options.quiesced === true, options.alive);
  const contaminated = checkAll(found, history, options);
  for (const run of ofComponents(agreed)) checkComponent(found, run);
  if (options.oneClock === true) lease(found.LEASE, ofDomain(records));
  checkPartitions(found, history, records);
  const untraced = untracedIn(history);
  const copies = copiesIn(history, records, untraced.length === 0);
  send(found.SEND, copies);
  timer(found.TIMER, copies);
  keys(found['KEY-HISTORY'], found['KEY-KEPT'], history, copies);
  version(found.VERSION, history, copies, contaminated);
  const findings = Object.values(found);
  const untested = findings.filter(({ held, property }) => held === 0 && options.expect?.includes(property));
  for (const each of untested) violate(each, 'was to be put to the test and never was');
  return {
    ok: findings.every(({ violations }) => violations.length === 0),
    violations: findings.flatMap(({ violations }) => violations),
    excused: findings.flatMap(({ excused }) => excused ?? []),
    omitted: byProperty((property) => found[property].omitted),
    antecedents: byProperty((property) => found[property].held),
    contaminated,
    untraced,
    records: records.length,
    processes: history.processes.size,
  };
}

/** Checks the properties that hold in a domain and in each component. Returns the contaminations. */
function checkAll(found: Findings, history: History, options: CheckOptions): Contamination[] {
  followPasts(history);
  views.selfInclusion(found['SELF-INCL'], history);
  views.viewMonotonicity(found['VIEW-MONO'], history);
  views.viewAgreement(found['VIEW-AGREE'], history);
  views.primaryUniqueness(found['PRIMARY-UNIQ'], history);
  views.primaryChain(found['PRIMARY-CHAIN'], history);
  views.primaryOnly(found['PRIMARY-ONLY'], history);
  noDuplication(found['NO-DUP'], history);
  noCreation(found['NO-CREATE'], history);
  sendingView(found['SENDING-VIEW'], history);
  virtualSynchrony(found.VSYNC, history);
  selfDelivery(found['SELF-DEL'], history);
  fifo(found.FIFO, history);
  causal(found.CAUSAL, history);
  p2pMessages(found.LETTERS, history);
  total(found.TOTAL, history);
  for (const view of viewsIn(history)) uniform(found.UNIFORM, history, view);
  barrier(found.BARRIER, history);
  state(found.STATE, history);
  once(found.ONCE, history);
  rpc(found.RPC, history);
  liveView(found['LIVE-VIEW'], history, options.liveBy);
  liveDelivery(found['LIVE-DEL'], history);
  drain(found.DRAIN, history);
  bound(found.BOUND, history, options.limits ?? {});
  durable(found.DURABLE, history);
  oneHistory(found['ONE-HISTORY'], history);
  return totalPositions(found['TOTAL-POS'], history);
}

/** Adds what the run of a component shows. The runs share their beginnings, so a violation may be known already. */
function checkComponent(findings: Findings, records: readonly Traced[]): void {
  const own = byProperty(finding);
  checkAll(own, gather(own, records, false, []), {});
  for (const { property, held, omitted, violations } of Object.values(own)) {
    const found = findings[property];
    found.held += held;
    found.omitted += omitted;
    for (const { sentence, events } of violations)
      if (!found.violations.some((known) => known.sentence === sentence)) violate(found, sentence, ...events);
  }
}

function checkPartitions(found: Findings, history: History, records: readonly Traced[]): void {
  const groups = partitionableIn(records);
  components(found.SIDES, records);
  transitional(found.TRANSITIONAL, groups);
  mergeAgreement(found['MERGE-AGREE'], history, groups);
  mergeOnce(found['MERGE-ONCE'], groups);
  mergeAll(found['MERGE-ALL'], history, groups, only('reborn', records));
}

function byProperty<T>(valueOf: (property: Property) => T): Record<Property, T> {
  return Object.fromEntries(properties.map((property) => [property, valueOf(property)])) as Record<Property, T>;
}

function untracedIn(history: History): string[] {
  const members = new Set(viewsIn(history).flatMap((view) => view.members));
  return [...members].filter((member) => !history.processes.has(member));
}
