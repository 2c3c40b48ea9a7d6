/** Functions that users call with a system: to wait for its domain, to leave it, and to look at it. */
import type { Ref } from 'nact';
import { filter, map, type Observable } from 'rxjs';
import { statistics } from '../../../lib/inspection/inspect.js';
import { packetVersion } from '../../../lib/wire/packet.js';
import type { Config } from '../../../lib/membership/configuration.js';
import type { DomainGroup, DomainView, Leftover } from '../types/domain.js';
import { claimsFrom } from '../host/options/claims.js';
import type { Host } from '../host/host.js';
import { checkedFlag, checkKeys, optional } from '../host/options/options.js';
import { hostOf } from '../host/registry.js';
import { RemoteCalls } from '../messages/remote-calls.js';
import { domainKeys, type DomainKeys } from '../node/domain-keys.js';
import { forceOn } from '../node/forcing.js';
import { finishAndLeave, graceMillis } from '../node/finishing.js';

/**
 * Resolves when the system is in its domain. Rejects if the system cannot join: with {@link DomainRefused}, or with the
 * error that kept the transport or the directory from opening. Without a pending call, that error is an uncaught exception:
 * see the option `onFailure` of `groups`.
 *
 * @example
 * ```ts
 * await ready(system); // its domain has let it in
 * ```
 */
export function ready(system: Ref<never>): Promise<void> {
  return hostOf(system).life.awaitReady();
}

/**
 * Options of {@link leaveDomain}.
 *
 * @example
 * ```ts
 * const patiently: LeaveDomainOptions = { grace: 25_000 };
 * process.once('SIGTERM', () => void leaveDomain(system, patiently));
 * ```
 */
export interface LeaveDomainOptions {
  /**
   * How long leaders, holders of locks, jobs and open calls may take to end, in milliseconds. Default 5000. The node does not
   * wait for streams, loops over `keys()`, locks that others hold, or unsharded tools that are not ready.
   */
  readonly grace?: number | undefined;
  /** After so many milliseconds the node waits for nothing any more, not even to hand over a last copy. Default: no limit. */
  readonly timeout?: number | undefined;
  /** If true, the call resolves with what the node could not hand over. Default false. */
  readonly report?: boolean | undefined;
}

/** Leaves the domain gracefully, and resolves with the groups whose last copy it could not hand over. */
export function leaveDomain(
  system: Ref<never>,
  options: LeaveDomainOptions & { readonly report: true },
): Promise<Leftover[]>;
/** Leaves the domain gracefully, with other times. The goodbye takes up to 3 s beyond them. */
export function leaveDomain(system: Ref<never>, options: LeaveDomainOptions): Promise<void>;
/**
 * Leaves the domain gracefully. The signals of leaders, locks and jobs abort, and the node waits for that work to end.
 * Then its groups deliver what is under way, its members apply it, and its streams complete. The promise resolves when
 * that is done, as a rule after 8 s at most.
 *
 * The node stays longer while it hands over a state that no other process has, until that stands still for 20 s. The log
 * names each state in memory that ends with the node, and `report: true` tells the caller.
 *
 * A node that does not get the consent of the others in time leaves without it. A member is then ended with a warning
 * if its function is still running or messages still wait for it. nact's `stop` of the system leaves the domain in the
 * same way, but waits for no work.
 *
 * @example
 * ```ts
 * process.once('SIGTERM', () => void leaveDomain(system));
 * ```
 */
export function leaveDomain(system: Ref<never>): Promise<void>;
export function leaveDomain(system: Ref<never>, options?: LeaveDomainOptions): Promise<unknown> {
  const host = hostOf(system);
  // `systems.map(leaveDomain)` passes a number
  const given = typeof options === 'object' ? { ...options } : {};
  checkKeys('leaveDomain', given, ['grace', 'timeout', 'report']);
  const { grace = graceMillis, timeout = Infinity, report = false } = given;
  const isMillis = (value: unknown): boolean => typeof value === 'number' && value >= 0;
  for (const [option, value] of Object.entries({ grace, timeout }))
    optional(option, value, isMillis, 'a number of milliseconds, 0 or more');
  checkedFlag('report', report);
  void finishAndLeave(host, Math.min(grace, timeout), timeout);
  return report ? host.life.left.promise.then(() => host.life.departure.leftovers) : host.life.left.promise;
}

/**
 * The domain of a system, as {@link domain} returns it.
 *
 * @example
 * ```ts
 * const { self, views, groups, statistics } = domain(system);
 * views.subscribe(({ nodes }) => console.log(`${self} is one of ${nodes.length} nodes`));
 * console.log(groups.map(({ name, members }) => `${name}: ${members.length}`), statistics()['suspicions']);
 * ```
 */
export interface Domain {
  /** The domain's name. */
  readonly name: string;
  /** This node's id: its name and incarnation. */
  readonly self: string;
  /** The agreed configurations of the domain, starting with the current one. */
  readonly views: Observable<DomainView>;
  /** The groups that the domain has at the moment of the call. */
  readonly groups: readonly DomainGroup[];
  /**
   * Lets an operator continue the domain without a quorum, when most of its nodes are lost at once and the rest are
   * `wedged`. `nodes` are the names of the nodes that go on.
   *
   * Call this at one node only. Name exactly the nodes that this node can hear, itself included. Call it only if you
   * are certain that all other nodes are gone: docs/reference/guarantees.md says what you give up. The oldest of the named nodes
   * bootstraps the domain anew with the states that it has, and the others join it as new incarnations. The log reports
   * the call as an error.
   *
   * Resolves when this node is in the domain that goes on. Rejects with {@link CannotForce}, whose message says which
   * nodes to name, and also if nothing has happened after 20 times `detector.timeout`.
   */
  forceOn(nodes: readonly string[]): Promise<void>;
  /**
   * The states that this node had when the domain went on with another history, by group. The log reports each as an
   * error. Delete an entry when you have saved what you need. A shared map leaves a `Map` of its entries here, and a
   * queue a `Map` of the data of its unfinished jobs. A durable group keeps such a state in a file instead.
   */
  readonly setAside: Map<string, unknown>;
  /** The keys with which this node encrypts and decrypts. You can change them while the node runs. */
  readonly keys: DomainKeys;
  /**
   * Counters of this node, by name. The counters of buffers (`unstable`, `queued`, `reorder`, ...) are 0 when nothing
   * is under way.
   *
   * - `packetsOut`, `bytesOut`: packets that this node has sent, and their bytes.
   * - `packetsWithoutDataOut`: packets without any part of a message or a state. `acksOut`: those of them that
   *   acknowledge.
   * - `payloadBytesOut`: bytes of all encoded messages and states.
   * - `packetsToThreads`, `packetsOffNetwork`: always 0, since threads use the transport as processes do.
   * - `framesResent`: frames that this node has sent again.
   * - `creditBytes`: bytes that this node may send before one of its own multicasts is stable.
   * - `roundTripMillis`: the round trip to the farthest node; 0 if all are within 20 ms.
   * - `suspected`: nodes that this node suspects now. `suspicions`: how often it has begun to suspect a node.
   *
   * With the option `rekey` there are also:
   *
   * - `groupKeyEpoch`: the number of the domain's view in which the current group key came into use.
   * - `groupKeysTaken`: group keys that this node has taken into use.
   * - `payloadsHeld`: packets with messages or states that had to wait for a key.
   * - `payloadsRefused`: such packets that were under no key of this node.
   * - `payloadsDropped`: such packets that were dropped because too many waited.
   *
   * For monitoring see `nact-groups/telemetry` and `nact-groups/prometheus`.
   */
  statistics(): Readonly<Record<string, number>>;
}

/**
 * Returns the domain that the system is in.
 *
 * @example
 * ```ts
 * const { views } = domain(system);
 * views.subscribe(({ number, nodes }) => console.log(number, nodes.map(({ name }) => name)));
 * ```
 */
export function domain(system: Ref<never>): Domain {
  const host = hostOf(system);
  return {
    name: host.options.domain,
    get self() {
      return host.incarnation.id;
    },
    views: host.domain.pipe(
      filter((config) => config !== undefined),
      map(domainView),
    ),
    get groups() {
      return groupsOf(host);
    },
    forceOn: (nodes) => forceOn(host, nodes),
    setAside: host.members.incidents.setAside,
    keys: domainKeys(host),
    statistics: () => statisticsOf(host),
  };
}

function domainView(config: Config): DomainView {
  return {
    number: config.number,
    version: packetVersion,
    nodes: config.nodes.map(({ name, id, address, metadata }) => ({
      ...{ name, id, address },
      metadata: claimsFrom(metadata)?.metadata ?? {},
    })),
  };
}

function groupsOf(host: Host): DomainGroup[] {
  return [...(host.domain.value?.groups.values() ?? [])].map((group) => ({
    name: group.name,
    kind: group.settings.kind,
    order: group.settings.order,
    members: group.members.map(({ node }) => node),
  }));
}

/** Counters of a node, see {@link Domain.statistics}. */
export function statisticsOf(host: Host): Record<string, number> {
  const { core } = host.incarnation;
  const remote = host.extensions.get(RemoteCalls);
  const { deadLetters } = remote;
  const queries = remote.queries.size;
  let mailbox = 0;
  let dropped = 0;
  for (const member of host.members.values()) {
    mailbox += member.mailbox.length;
    dropped += member.dropped;
  }
  return {
    ...(core ? statistics(core) : {}),
    ...host.network.transport?.statistics(),
    ...host.incarnation.rekeying?.statistics(),
    packetsToThreads: 0,
    packetsOffNetwork: 0,
    mailbox,
    dropped,
    queries,
    deadLetters,
    lagMs: host.clock.ticker.lag,
    rss: process.memoryUsage.rss(),
  };
}
