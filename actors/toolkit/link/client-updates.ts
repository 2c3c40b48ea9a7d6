/**
 * Sends results (replies and notices) from the oldest replica to the clients, the processes without a replica. A node
 * drops messages to an actor beyond a limit, so each client has a window of unacknowledged bytes.
 */
import { dispatch, type Ref } from 'nact';
import { MessageTooLarge } from '../../groups/api/index.js';
import { type ToolClient, type ClientUpdate, weightOf } from './sessions.js';

/** The most bytes, by `weightOf`, that a client may leave unacknowledged. */
const windowWeight = 4 * 1024 * 1024;

/** What one replica has sent to the clients. It differs between replicas, so it is no part of the replicated state. */
export class ClientWindows {
  /** How many results each client was sent, and their weight. */
  readonly #written = new WeakMap<ToolClient, readonly [count: number, weight: number]>();

  /** The results that a client gets next. From then on they count as sent. */
  updateFor(session: string, client: ToolClient | undefined): ClientUpdate {
    if (!client) return [session, 0, null];
    const { confirmed, confirmedWeight, notes: results } = client;
    const [count = 0, before = 0] = this.#written.get(client) ?? [];
    const from = Math.max(0, count - confirmed);
    let [to, weight] = [from, Math.max(before, confirmedWeight)];
    while (to < results.length && weight - confirmedWeight < windowWeight) weight += weightOf(results[to++]);
    this.#written.set(client, [confirmed + to, weight]);
    return [session, confirmed + from, results.slice(from, to)];
  }
}

/** Sends an update, in parts if it is large. A result that no message can hold ends the client's session. */
export function post(ref: Ref<ClientUpdate>, update: ClientUpdate, time: number): void {
  const [session, first, results] = update;
  if (results === null) return dispatch(ref, update);
  try {
    if (results.length > 0) dispatch(ref, [session, first, results, time]);
  } catch (error) {
    if (!(error instanceof MessageTooLarge) || results.length === 1) return post(ref, [session, first, null], time);
    const half = results.length >> 1;
    post(ref, [session, first, results.slice(0, half)], time);
    post(ref, [session, first + half, results.slice(half)], time);
  }
}
