/** What a node holds about a network partition. Plain data: the functions are in `partitions/`. */
import type { Effect } from '../events.js';
import type { ConfigNumber, Incarnation, Millis } from '../ids.js';
import { componentsName } from '../membership/domain-ids.js';
import { tagOf } from '../wire/packet.js';
import type { Split } from '../wire/component-messages.js';

/** The end of a component, while it is under way. */
export interface Closing {
  readonly why: string;
  /** When this node stops waiting for the others. */
  until: Millis;
  /** How far each node is, this one included. */
  readonly stages: Map<Incarnation, number>;
}

/** This node's membership in a component. */
export interface Component<Core> {
  /** Runs the partitionable groups, while the node's own core waits for a quorum. */
  readonly core: Core;
  readonly since: Millis;
  /** How the component began; null if this node has looked for it or bootstrapped it. */
  readonly split: Split | null;
  /** When this node repeats its messages about the component. */
  tellAt: Millis;
  closing: Closing | null;
}

/** A node's part in partitions. */
export class PartitionState<Core> {
  /** The packets of components carry this in place of the hash of the domain's name. */
  readonly tag: number;
  component: Component<Core> | null = null;
  /** Since when the core that runs the partitionable groups has lacked a quorum. */
  lackingSince: Millis | null = null;
  /** Since when the node's own core has had a quorum again, while the node is in a component. */
  quorateSince: Millis | null = null;
  /** Another node's word that this one is in a new component. */
  invitation: Split | null = null;
  /** By lineage tag: the last configuration that this node knew before it split off. Insertion order is age. */
  readonly splitOff = new Map<number, ConfigNumber>();
  /** How many cores this node has made for components. */
  cores = 0;
  /** The end of this incarnation, which waits for the end of the component, and then until `endAt`. */
  end: Effect | null = null;
  endAt: Millis = -Infinity;
  /** When this node has to look at the partition again. */
  due: Millis = Infinity;

  constructor(domain: string) {
    this.tag = tagOf(componentsName(domain));
  }
}
