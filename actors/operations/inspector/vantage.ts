/**
 * A vantage point is a place from which a domain is observed: a node of this process, or a point outside the domain
 * (`outside.ts`).
 */
import { explain } from '../../../lib/inspection/explain.js';
import type { ViewInfo } from '../../../lib/events.js';
import type { NodeId } from '../../../lib/ids.js';
import {
  type Hearing,
  type Matrix,
  departures,
  gauge,
  hearing,
  lack,
  matrixOf,
} from '../../../lib/inspection/inspect.js';
import type { Config, LeaveCause } from '../../../lib/membership/configuration.js';
import { coreOf } from '../../../lib/state/node.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { Host } from '../../groups/host/host.js';
import type { Watcher } from '../../groups/host/node-parts/observers.js';
import { sumOfReports } from '../../groups/host/reports/shard-reports.js';
import { foldedAt } from '../../groups/host/shards/shard-owners.js';
import { overviewOf, type StateReport, summaryOf } from '../../groups/host/reports/summaries.js';
import { reportOf } from '../../groups/member/composing/describing.js';
import type { Operator } from '../../groups/admin/operator.js';
import { operatorWithin } from '../../groups/admin/admin-endpoint.js';
import type { MemberWaits, OwnMember, DomainSnapshot, Rates } from './format.js';
import { isAllShards } from '../../../lib/shard-names.js';

/** Callbacks for the events at a vantage point. */
export interface Told extends Watcher {
  readonly state: (config: Config) => void;
  /** Nothing more can be seen from this place. */
  readonly ended: () => void;
}

/** A place from which a domain can be observed. */
export interface Vantage {
  /** A name for people. */
  readonly id: () => string;
  /** The node's id; empty outside the domain. */
  readonly node: () => NodeId;
  /** The domain's name. */
  readonly domain: string;
  readonly phase: () => DomainSnapshot['phase'];
  /** The delay of this process, and the unstable bytes of its members. */
  readonly load: () => Pick<Rates, 'unstableBytes' | 'lag'>;
  /** What is missing for a quorum; null if nothing is known to be missing. */
  readonly lack: () => string | null;
  /** The configuration of this node's component, if it is in one. */
  readonly component: () => Config | undefined;
  /** The views of the local members. */
  readonly installed: () => readonly ViewInfo[];
  /** When each node was last heard, oldest node first. */
  readonly hearing: () => readonly Hearing[];
  /** Why nodes left, for as long as that is remembered. */
  readonly departures: () => ReadonlyMap<NodeId, LeaveCause>;
  /** Members that wait for something, and the nodes that they wait for. */
  readonly waits: () => readonly MemberWaits[];
  /** The local member of a group, or null. */
  own(group: string): OwnMember | null;
  /** Gives the present summaries, timers and sends by group. A name may stand for all shards of some actors. */
  states(): (group: string) => StateReport;
  /** The stability matrix of a group, or null. */
  matrix(group: string): Matrix | null;
  /** Asks the nodes to read or change data. Call it anew for each request. */
  operator(): Operator;
  /**
   * Observes the domain until the result is called. Throws {@link InvalidOption} if another monitor is active here.
   */
  look(told: Told): () => void;
}

type Core = NonNullable<Host['incarnation']['core']>;

/** The vantage point of a node of this process. */
export function vantageOf(host: Host): Vantage {
  const inCore = <T>(see: (core: Core) => T, otherwise: T): T =>
    host.incarnation.core ? see(host.incarnation.core) : otherwise;
  return {
    id: () => host.incarnation.id,
    node: () => host.incarnation.id,
    domain: host.options.domain,
    phase: () => host.life.phase,
    load: () => ({ unstableBytes: inCore(unstableBytes, 0), lag: host.clock.ticker.lag }),
    lack: () => inCore(lack, null),
    component: () => host.incarnation.core?.partition.component?.core.domain ?? undefined,
    installed: () => [...host.members.values()].flatMap(({ replica }) => replica.viewInfo ?? []),
    hearing: () => inCore((core) => hearing(core, performance.now()), []),
    departures: () => inCore(departures, new Map()),
    waits: () => inCore((core) => [...host.members.keys()].map((group) => waitsOf(host, core, group)), []),
    own: (group) => ownMember(host, group),
    states: () => (group) => stateOf(host, group),
    matrix: (group) => inCore((core) => matrixOf(coreOf(core, group), group), null),
    operator: () => operatorWithin(host),
    look: (told) => lookFrom(host, told),
  };
}

function unstableBytes(core: Core): number {
  const { component } = core.partition;
  return gauge(core).unstableBytes + (component ? gauge(component.core).unstableBytes : 0);
}

function stateOf(host: Host, group: string): StateReport {
  const { members } = host;
  const own = members.get(group);
  if (own) return { tables: summaryOf(own), pending: reportOf(own), overview: overviewOf(own) };
  if (!isAllShards(group)) return { tables: [], pending: undefined };
  const reports = [...members.values()].flatMap(
    (each) => (foldedAt(host, each.group) === group && reportOf(each)) || [],
  );
  return { tables: [], pending: sumOfReports(reports, host) };
}

function waitsOf(host: Host, core: Core, group: string): MemberWaits {
  const status = host.members.get(group)?.stream.status ?? 'joining';
  return { group, node: host.incarnation.id, status, waiting: explain(coreOf(core, group), group) };
}

function ownMember({ members }: Host, group: string): OwnMember | null {
  const member = members.get(group);
  if (!member) return null;
  const { status, why, since } = member.stream;
  const { last, accepted, stable } = member.multicasts;
  return { status, why, since, queued: last - accepted, unstable: accepted - stable, mailbox: member.mailbox.length };
}

function lookFrom(host: Host, told: Told): () => void {
  if (host.observers.watcher !== undefined) {
    throw new InvalidOption(`system '${host.system.name}' has an inspector already: give it one, not two`);
  }
  host.observers.watcher = told;
  const subscription = host.domain.subscribe({ next: (config) => config && told.state(config), complete: told.ended });
  return () => {
    subscription.unsubscribe();
    if (host.observers.watcher === told) host.observers.watcher = undefined;
  };
}
