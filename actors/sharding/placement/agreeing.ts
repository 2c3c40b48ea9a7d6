/**
 * What the hosts' programs have in common. Each host offers a value for some names. A name is agreed from when all hosts
 * offer it until none does. Its value stays as long as any host offers that.
 */
import type { PlacementState } from './state.js';

/** Call it when a host has come or gone, or has changed its offer. It replaces `agreed`, and never changes it in place. */
export function agree(state: PlacementState): void {
  const offers = Array.from(state.hosts.values(), ({ offer }) => offer);
  if (offers.length === 0 || !offers.every((offer) => offer !== undefined)) return;
  const agreed = new Map<string, string>();
  for (const name of new Set(offers.flatMap((offer) => [...offer.keys()]))) {
    const values = offers.flatMap((offer) => offer.get(name) ?? []);
    const before = state.agreed?.get(name);
    if (before === undefined && values.length < offers.length) continue;
    // the youngest host is the likeliest to stay
    agreed.set(name, values.find((value) => value === before) ?? (values.at(-1) as string));
  }
  state.agreed = agreed;
}

/**
 * Makes a value that a shard has stored the agreed one, after a restart of all hosts. Only the first request for a name
 * counts, so that shards that differ cannot make it flap.
 */
export function recall(state: PlacementState, name: string, value: string): void {
  const { hosts, agreed, recalled = [] } = state;
  if (recalled.includes(name) || ![...hosts.values()].some(({ offer }) => offer?.get(name) === value)) return;
  state.recalled = [...recalled, name];
  state.agreed = new Map(agreed).set(name, value);
}
