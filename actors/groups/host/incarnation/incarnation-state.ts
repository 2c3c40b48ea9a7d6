/** One incarnation of a node, from its start until it has left its domain or starts again. */
import type { NodeEvent } from '../../../../lib/events.js';
import type { NodeId } from '../../../../lib/ids.js';
import type { Forced } from '../../../../lib/membership/outputs.js';
import type { Config } from '../../../../lib/membership/configuration.js';
import type { Node } from '../../../../lib/node/node.js';
import type { Rekeying } from '../../../../transport/encryption/rekeying.js';
import type { OwnMulticasts } from '../../queues/receipts.js';
import type { Requests } from '../../queues/requests.js';
import type { Timer } from '../runtime/runtime.js';
import type { Extensions } from '../runtime/extensions.js';
import type { TraceWriter } from './trace-writer.js';

export interface IncarnationState {
  /** `name#incarnation`. */
  readonly id: NodeId;
  readonly number: number;
  /** Set if an operator has started this incarnation with `forceOn`. */
  readonly forced: Forced | undefined;
  /** Own multicasts, by the groups in which this node has a member. */
  readonly multicastsByGroup: Map<string, OwnMulticasts>;
  /**
   * The highest multicast number in any group that the node has left. Later members continue from it, so ids are unique.
   */
  lastLeft: number;
  /** The questions and requests of this node. */
  readonly requests: Requests;
  readonly trace: TraceWriter | undefined;
  /** Undefined until the transport is open. */
  core: Node | undefined;
  /** Renews the keys that encrypt users' messages, if the option `rekey` is set. Exists as long as the core. */
  rekeying: Rekeying | undefined;
  /** The domain's configuration; undefined until this incarnation has joined. */
  domain: Config | undefined;
  /** Nodes that have left the domain during this incarnation. Messages to their actors fail at once. */
  readonly departed: Set<NodeId>;
  /** Calls to nodes that this incarnation has not heard of yet. */
  readonly strangers: Map<NodeId, UnknownNode>;
  /** The bytes of calls to other nodes that wait in the inbox of the core. */
  posted: number;
  readonly extensions: Extensions;
}

/** A node that a ref names, but that is not in the domain as far as this node knows. It may be about to join. */
export interface UnknownNode {
  readonly calls: RemoteEvent[];
  readonly timer: Timer;
}

/** A call to an actor of another node, on its way to the core. */
export type RemoteEvent = Extract<NodeEvent, { kind: 'remote' }>;
