/** What the gateways of a domain tell each other: who is present, and the text of streams that ride in others. */
import { type Environment, environment } from '../../../groups/api/index.js';
import { Board } from './board.js';
import { Mesh } from './mesh.js';
import { Rides } from './rides.js';

/** What all gateways of one system share. */
export interface Peers {
  readonly board: Board;
  readonly rides: Rides;
}

/** A node can have only one member of a group. */
const bySystem = new WeakMap<object, Peers>();

/** Returns the same for all actors of a system. The node joins the gateways' group only when it needs to. */
export function peersOf({ system }: Environment): Peers {
  const known = bySystem.get(system);
  if (known) return known;
  const mesh = new Mesh(environment(system));
  // the rides come first, so that a joiner hears the tag before all the entries
  const peers = { rides: new Rides(mesh), board: new Board(mesh) };
  bySystem.set(system, peers);
  return peers;
}
