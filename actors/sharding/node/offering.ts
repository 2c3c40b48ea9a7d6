/**
 * Tells the placement what this node's program offers, and reads what all hosts have in common: see
 * placement/agreeing.ts.
 */
import { isDeepStrictEqual } from 'node:util';
import { multicast } from '../../groups/api/members.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import type { Agreement } from '../layer.js';
import type { PlacementMessage, PlacementState, ShardHost } from '../placement/state.js';
import { knownPlacement, type Sharding } from './sharding.js';

/** The layer's offer, if the placement lacks it. */
export function unreportedOffer({ host, settings }: Sharding, { hosts }: PlacementState): ShardHost['offer'] {
  const offer = settings.layer?.offer?.();
  return isDeepStrictEqual(offer, hosts.get(host.incarnation.id)?.offer) ? undefined : offer;
}

/** Makes `LayerPort.agreement`. Each write calls that, so it caches its result. */
export function agreementReader(sharding: Sharding): () => Agreement | undefined {
  let last: Agreement | undefined;
  let lastOffer: ShardHost['offer'];
  return () => {
    const state = knownPlacement(sharding);
    if (!state?.agreed || !sharding.settings.isHost) return undefined;
    const { agreed, hosts } = state;
    const isGathering = state.gatheredAt !== undefined;
    const own = sharding.settings.layer?.offer?.();
    if (last?.agreed === agreed && last.isGathering === isGathering && lastOffer === own) return last;
    const offers = new Map([...hosts].flatMap(([node, { offer }]) => (offer ? [[node, offer] as const] : [])));
    if (offers.size < hosts.size || unreportedOffer(sharding, state)) return undefined;
    last = { agreed, offers, isGathering, recall: recaller(sharding, state) };
    lastOffer = own;
    return last;
  };
}

function recaller({ placement }: Sharding, { recalled = [] }: PlacementState): Agreement['recall'] {
  const asked = new Set<string>();
  const ask = async (name: string, value: string): Promise<void> => {
    asked.add(name);
    await multicast(outside<PlacementMessage>(placement.ref), { kind: 'recall', name, value }, { uniform: true })
      .delivered;
  };
  return (name, value) => {
    if (recalled.includes(name)) return false;
    // it fails when this node is out of the placement, and the next agreement asks again
    if (!asked.has(name)) ask(name, value).catch(() => asked.delete(name));
    return true;
  };
}
