/**
 * A durable shard without a holder is *closed*, not lost, while a node has its log on disk but does not open it, as when
 * it runs the wrong program. Such a node reports its logs to the placement, as a *sighting*.
 *
 * Invariant: sightings only change errors and statuses, never the assignment of shards.
 */
import { nameOf } from '../../../lib/ids.js';
import type { IdleLogs } from '../../groups/host/node-parts/shard-route.js';
import { isLost, type PlacementState, type Sighting, type Slot } from './state.js';

/** While hosts run, a sighting counts for so many milliseconds. That outlasts a supervisor's pause between restarts. */
const sightingMillis = 600_000;
/** A process that keeps failing may have a new name each time. */
const sightingsMax = 256;
const causesMax = 3;

/** Takes what a node says of its directory, in place of what it has said before. */
export function takeSighting(state: PlacementState, idle: IdleLogs): void {
  const { node } = idle;
  // the node may have become a host since it scanned its directory
  const counts = idle.isMisfit || (idle.logs.length > 0 && !state.hosts.has(node));
  const others = state.sightings?.filter((each) => each.node !== node) ?? [];
  state.sightings = (counts ? [{ ...idle }, ...others] : others).slice(0, sightingsMax);
}

/** A host searches its directory itself, so what was seen under its name counts no more. */
export function forgetSightings(state: PlacementState, host: string): void {
  state.sightings &&= state.sightings.filter(({ node }) => nameOf(node) !== nameOf(host));
}

/** Sets the expiry of new sightings, and drops those that are outdated or have expired. */
export function timeSightings(state: PlacementState, time: number): void {
  const { sightings, terms, slots, hosts } = state;
  if (!sightings || !terms) return;
  for (const each of sightings) each.until = hosts.size > 0 ? (each.until ?? time + sightingMillis) : undefined;
  state.sightings = sightings.filter(
    (each) => time < (each.until ?? Infinity) && each.logs.some(([shard, view]) => isLatest(each, view, slots[shard])),
  );
  if (state.sightings.length === 0) delete state.sightings;
}

/** When {@link timeSightings} next has work; infinity if never. */
export function sightingsDue({ sightings = [] }: PlacementState): number {
  return Math.min(...sightings.map(({ until = Infinity }) => until));
}

/**
 * False if the shard is known to have gone on after a log's last view. Views from two bootstraps of the domain cannot be
 * compared.
 */
function isLatest({ domain }: Sighting, view: number, slot: Slot | undefined): boolean {
  const [epoch = '', recorded = 0] = slot?.recorded?.point ?? [];
  return view >= recorded || !epoch.startsWith(`${domain}/`);
}

/** The sightings that close a group. Until a host has reported there are no slots, and all count. */
export function sightingsOf({ sightings = [], slots, terms }: PlacementState, slot: Slot | undefined): Sighting[] {
  if (!terms) return sightings;
  if (!terms.isDurable || !slot || !isLost(slot)) return [];
  return sightings.filter((each) =>
    each.logs.some(([shard, view]) => slots[shard] === slot && isLatest(each, view, slot)),
  );
}

/** Why the group that begins at this shard is closed, by each node's latest report; undefined if it is not. */
export function whyClosed(state: PlacementState | undefined, first: number): string | undefined {
  const causes = new Map<string, string>();
  for (const { node, why } of state ? sightingsOf(state, state.slots[first]) : [])
    causes.getOrInsertComputed(nameOf(node), () => why);
  return causes.size > 0 ? [...causes.values()].slice(0, causesMax).join('. Also, ') : undefined;
}
