/** What a node holds about a cut of the network. Plain data: the functions are in `sides/`. */
import type { Effect } from '../events.js';
import type { DecreeNumber, Incarnation, Millis } from '../ids.js';
import { sidesName } from '../membership/domain-ids.js';
import { tagOf } from '../wire/packet.js';
import type { Parting } from '../wire/side-messages.js';

/** The end of a side, while it is under way. */
export interface Closing {
  readonly why: string;
  /** When this node stops waiting for the others. */
  until: Millis;
  /** How far each node is, this one included. */
  readonly stages: Map<Incarnation, number>;
}

/** This node's stay in a side. */
export interface Side<Core> {
  /** Runs the divisible groups, while the node's own core waits for a quorum. */
  readonly core: Core;
  readonly since: Millis;
  /** How the side began; null if this node has looked for it or founded it. */
  readonly parting: Parting | null;
  /** When this node repeats its messages about the side. */
  tellAt: Millis;
  closing: Closing | null;
}

/** A node's part in cuts. */
export interface Cut<Core> {
  /** Stands in the packets of sides, in place of the domain's hash. */
  readonly tag: number;
  side: Side<Core> | null;
  /** Since when the core that runs the divisible groups has lacked a quorum. */
  lackingSince: Millis | null;
  /** Since when the node's own core has had a quorum again, while the node is in a side. */
  quorateSince: Millis | null;
  /** Another node's word that this one is in a new side. */
  invitation: Parting | null;
  /** The last state that this node knew of each founding that it has parted from, by tag. Insertion order is age. */
  readonly parted: Map<number, DecreeNumber>;
  /** How many cores this node has made for sides. */
  cores: number;
  /** The end of this life, which waits for the end of the side, and then until `endAt`. */
  end: Effect | null;
  endAt: Millis;
  /** When this node has to look at the cut again. */
  due: Millis;
}

/** A node that has not been cut off. */
export function createCut<Core>(domain: string): Cut<Core> {
  return {
    tag: tagOf(sidesName(domain)),
    side: null,
    lackingSince: null,
    quorateSince: null,
    invitation: null,
    parted: new Map(),
    cores: 0,
    end: null,
    endAt: -Infinity,
    due: Infinity,
  };
}
