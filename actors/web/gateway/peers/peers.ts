/** What the gateways of a domain tell each other: who is present, and the text of streams that ride in others. */
import { type Environment, environment } from '../../../groups/api/index.js';
import { extensionsOf } from '../../../groups/api/extensions.js';
import { Board } from './board.js';
import { Mesh } from './mesh.js';
import { Rides } from './rides.js';

/** What all gateways of one system share, since a node can have only one member of a group. */
export class Peers {
  readonly board: Board;
  readonly rides: Rides;

  constructor(mesh: Mesh) {
    // the rides come first, so that a joiner hears the tag before all the entries
    this.rides = new Rides(mesh);
    this.board = new Board(mesh);
  }
}

/** Returns the same for all actors of a system. The node joins the gateways' group only when it needs to. */
export function peersOf(env: Environment): Peers {
  return extensionsOf(env).get(Peers, () => new Peers(new Mesh(environment(env.system))));
}
