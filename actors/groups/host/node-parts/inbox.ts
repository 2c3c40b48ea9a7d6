/** The input of the core: packets from the transport, and multicasts and other calls of this node's members. */
import type { NodeEvent } from '../../../../lib/events.js';

/** The events that the core has not seen yet. The transport actor takes them all in each turn. */
export class Inbox {
  #events: NodeEvent[] = [];

  /** The events in their order. A sender may append its multicast to the last one: see messages/batching.ts. */
  get events(): readonly NodeEvent[] {
    return this.#events;
  }

  /** Adds an event. The caller sees to it that the run loop takes a turn. */
  put(event: NodeEvent): void {
    this.#events.push(event);
  }

  /** Empties the inbox, and returns what it held. */
  takeAll(): NodeEvent[] {
    const events = this.#events;
    this.#events = [];
    return events;
  }
}
