/** The messages that a member has taken from its callers, and has not given to the core yet. */
import type { GroupItem, NodeEvent } from '../../../../lib/events.js';
import type { NodeId } from '../../../../lib/ids.js';
import type { Queue } from '../../../../lib/queue.js';
import type { OwnMulticasts, ReadMark } from '../../queues/receipts.js';
import type { IncarnationState } from '../incarnation/incarnation-state.js';

/** What waits at one member before it is multicast. */
export class Sending {
  /** Set while calls are held back because a target of `ctx.send` is slow. Only messages/backpressure.ts changes it. */
  gate: Gate | undefined;
  /** Set with the first request from outside the group. Only messages/admission.ts changes it. */
  admission: RequestAdmission | undefined;
  #held: NodeEvent[] = [];

  /** Multicasts and flushes that wait until the member has joined its group, or joined it again. */
  get held(): readonly NodeEvent[] {
    return this.#held;
  }

  /** Keeps an event until the member is in its group. */
  hold(event: NodeEvent): void {
    this.#held.push(event);
  }

  /** Removes all held events, and returns them. */
  takeHeld(): NodeEvent[] {
    return this.#held.splice(0);
  }

  /** Puts these events in place of the held ones. A new membership gives its multicasts new numbers. */
  replaceHeld(events: NodeEvent[]): void {
    this.#held = events;
  }
}

/** A call that backpressure holds back, because a target of `ctx.send` is slow. */
export interface HeldCall {
  readonly bytes: number;
  /** For a request from outside the group: the number that its client gave it. */
  readonly number?: number;
  readonly isDispatch?: boolean | undefined;
  /** Ends the wait of a caller that has no timeout. The call keeps its place. */
  readonly expire?: ((error: Error) => void) | undefined;
  readonly run: () => void;
  readonly fail: (error: Error) => void;
}

/** The calls that a member holds back: see messages/backpressure.ts. They outlast a membership. */
export interface Gate {
  /** A queue for each caller: the node id of a client, or '' for the member's own ref. */
  readonly lanes: Map<string, Queue<HeldCall>>;
  /** The bytes of the held calls through the member's own ref. */
  ownBytes: number;
  /** The number of calls through the member's own ref that have gone out. */
  admitted: number;
  /** True while a timer checks that `admitted` still rises. */
  isWatched?: boolean;
  /** The number of calls to release next, once the multicasts of `multicasts` before `mark` are applied. */
  window: number;
  multicasts: OwnMulticasts;
  mark: ReadMark;
  /** Set once the backpressure has come from a downstream group. The member then pauses between windows. */
  pace?: 'ready' | 'pausing';
}

/** A request that another node has sent to this member. */
export interface RequestItem extends Extract<GroupItem, { kind: 'request' }> {
  /** The incarnation of this node in which the request arrived. */
  readonly incarnation: IncarnationState;
}

/** The requests from other nodes to this member. It lets them in or refuses them one at a time: see messages/admission.ts. */
export interface RequestAdmission {
  /** True once the member drains its sends before it leaves. It then takes only the requests of its own node. */
  isClosed?: true;
  /** By client: how many of its probes for a replica that stays have found this member leaving or not ready. */
  askedToStay?: Map<string, number>;
  readonly waiting: Queue<RequestItem>;
  /** The bytes of the waiting requests. */
  waitingBytes: number;
  /** True while `accept` decides about a request. */
  busy: boolean;
  /** By client, the last request that was let in or refused for good. */
  readonly handled: Map<NodeId, number>;
}
