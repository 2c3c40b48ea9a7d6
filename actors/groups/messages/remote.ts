/**
 * Lets nact's `dispatch`, `query` and `stop` reach actors of other nodes.
 *
 * A remote ref names one incarnation of a node and an actor there. nact takes it for a ref of this node's own system and asks the `find`
 * of that system for the actor. The library extends `find`, so that it returns an object with the functions that nact calls. Each call
 * becomes a message to the other node, which makes the same call to its own nact. The core delivers these messages reliably and in causal
 * order. If the other node leaves the domain, it may miss the last calls, but never one from the middle.
 *
 * A call that reaches no actor is a dead letter. The node that notices it writes a log line and sends the call nowhere else. If the call is
 * a `query`, its promise rejects, so that nobody waits for an answer that cannot come. Either the other node reports that it lacks the
 * actor, or this node sees that the domain goes on without the other node.
 */
import { Nobody, type ActorPath } from 'nact';
import type { NodeId } from '../../../lib/ids.js';
import { linkHasRoom } from '../../../lib/p2p/sending.js';
import { heldBytes } from '../../../lib/inspection/inspect.js';
import { departedMax, p2pHeldBytesMax, strangerCallsMax, strangerMillis } from '../../../lib/limits.js';
import type { Config } from '../../../lib/membership/configuration.js';
import { decodeValue, encodeValue } from '../../storage/codec/values.js';
import { NotDecodable, NotEncodable, NotLocal, Unreachable } from '../errors/errors.js';
import { remoteType } from '../host/registry.js';
import { tell, type Host } from '../host/host.js';
import type { RemoteEvent } from '../host/incarnation/incarnation-state.js';
import { pathOf, refWith, type NactActor, type NactRef } from '../host/nact/nact-internals.js';
import { delayMax } from '../host/runtime/runtime.js';
import { finished } from './payload.js';
import { RemoteCalls } from './remote-calls.js';

/** The place on its node that a remote ref leads to: an actor, the asker of a query, or the whole system. */
export type RemoteTarget =
  | { readonly kind: 'actor'; readonly parts: readonly string[] }
  | { readonly kind: 'temp'; readonly id: number }
  | { readonly kind: 'system' };

/** A ref to an actor of another node. Its fields are those that nact expects of a ref to an actor of this node. */
export class RemoteRef {
  readonly type = remoteType;
  readonly system: { readonly name: string };
  readonly path: ActorPath;
  readonly name: string;

  constructor(
    host: Host,
    readonly node: NodeId,
    readonly place: RemoteTarget,
  ) {
    const parts = place.kind === 'actor' ? place.parts : place.kind === 'temp' ? [`query-${place.id}`] : [];
    this.system = { name: host.system.name };
    this.path = pathOf(host.system, node, parts);
    this.name = parts.at(-1) ?? node;
  }
}

/** A message from one node to another about their actors. Its encoded form begins with a version. */
type RemoteCall =
  /** `query` is the number of the temporary ref that waits for an answer, or 0 if nobody waits. */
  | readonly [kind: 'dispatch', target: NactRef, message: Uint8Array, sender: unknown, query: number]
  | readonly [kind: 'stop', target: NactRef]
  /** For the connections of sharded actors. */
  | readonly [kind: 'layer', name: string, frame: unknown]
  /** Reports that the target of a query does not exist. */
  | readonly [kind: 'dead', query: number, why: string];

const version = 1;
/** The number of the last query. nact numbers its own temporary refs with 32 bits, so ours start above them. */
let lastQuery = 2 ** 32;

function encodeCall(host: Host, call: RemoteCall): Uint8Array {
  return encodeValue([version, ...call], host.refs);
}

/** Throws {@link NotDecodable}. */
function decodeCall(host: Host, payload: Uint8Array): RemoteCall {
  const value = decodeValue(payload, host.refs);
  if (!Array.isArray(value)) throw new NotDecodable('the call is not a list');
  const [spoken, kind, first, second, sender, query] = value as unknown[];
  if (spoken !== version) throw new NotDecodable(`version ${String(spoken)}, not ${version}`);
  if (kind === 'dead' && typeof first === 'number' && typeof second === 'string') return [kind, first, second];
  if (kind === 'layer' && Array.isArray(second)) return [kind, String(first), second];
  if (typeof first !== 'object' || first === null || !host.refs.isRef(first))
    throw new NotDecodable('the call has no target');
  if (kind === 'stop') return [kind, first as NactRef];
  if (kind !== 'dispatch' || !(second instanceof Uint8Array) || typeof query !== 'number')
    throw new NotDecodable('the call is malformed');
  return [kind, first as NactRef, second, sender, query];
}

/** Returns what `find` gives nact for a remote ref: an object with the functions that nact calls on an actor. */
export function reach(host: Host, ref: RemoteRef): { dispatch(message: unknown): void; [other: string]: unknown } {
  const refuse = (): never => {
    throw new NotLocal(String(ref.path));
  };
  return {
    dispatch: (message: unknown, sender?: unknown) =>
      send(host, ref, 'dispatch', dispatchTo(host, ref, message, sender, 0)),
    query: (message: unknown, timeout: number) => query(host, ref, message, timeout),
    stop: () => send(host, ref, 'stop', encodeCall(host, ['stop', ref])),
    // nact reads both of these when it spawns an actor below a parent
    assertNotStopped: refuse,
    get system() {
      return refuse();
    },
  };
}

/** Encodes a `dispatch`. Throws {@link NotEncodable}, {@link MessageTooLarge}. */
function dispatchTo(host: Host, target: RemoteRef, message: unknown, sender: unknown, query: number): Uint8Array {
  const encoded = encodeValue(message, host.refs);
  const from = sender instanceof Nobody ? undefined : sender;
  try {
    return finished(host, encodeCall(host, ['dispatch', target, encoded, from, query]));
  } catch (error) {
    if (!(error instanceof NotEncodable)) throw error;
    throw new NotEncodable(error.path.replace(/^message\[\d+\]/, 'sender'), error.why);
  }
}

function send(host: Host, ref: RemoteRef, what: string, payload: Uint8Array): void {
  const why = post(host, { kind: 'remote', to: ref.node, payload });
  if (why !== undefined) deadLetter(host, what, String(ref.path), why);
}

/**
 * nact's `query`, for an actor of another node.
 *
 * Throws {@link NotEncodable}, {@link MessageTooLarge}, and whatever the function throws that makes the message. Rejects with
 * {@link Unreachable}, or with nact's error when the time is up.
 */
function query(host: Host, ref: RemoteRef, message: unknown, timeout: number): Promise<unknown> {
  const id = ++lastQuery;
  const temporary = temporaryRef(host, id);
  const asked: unknown = typeof message === 'function' ? (message as (ref: NactRef) => unknown)(temporary) : message;
  const payload = dispatchTo(host, ref, asked, temporary, id);
  const target = String(ref.path);
  const why = post(host, { kind: 'remote', to: ref.node, payload });
  if (why !== undefined) return Promise.reject(new Unreachable(target, why, false));
  return new Promise((resolve, reject) => {
    const end = <T>(settle: (value: T) => void, value: T): void => {
      host.runtime.cancel(timer);
      host.extensions.get(RemoteCalls).queries.delete(id);
      host.system.removeTempReference({ id });
      settle(value);
    };
    const timer = host.runtime.after(Math.min(timeout, delayMax), () => end(reject, new Error('Query Timeout')));
    host.extensions.get(RemoteCalls).queries.set(id, { node: ref.node, target, reject: (error) => end(reject, error) });
    host.system.addTempReference(temporary as { id: number }, { resolve: (answer) => end(resolve, answer) });
  });
}

/** A temporary ref, as nact makes one for each query. A message to it answers the query. */
export function temporaryRef(host: Host, id: number): NactRef {
  return refWith(host.system, { type: 'temp', id });
}

/**
 * Hands a call to the core. If this node has not heard of the other node yet, the call waits until that node is in the domain. Returns the
 * reason if the call is already known to reach nobody.
 */
function post(host: Host, event: RemoteEvent): string | undefined {
  const { incarnation } = host;
  const { core, domain, departed, strangers } = incarnation;
  const { to } = event;
  if (!core || !domain) return 'this node is not in its domain';
  if (departed.has(to)) return `${to} is not in the domain any more`;
  const stranger = strangers.get(to);
  if (!stranger && domain.nodes.some(({ id }) => id === to)) {
    if (heldBytes(core, to) + incarnation.posted > p2pHeldBytesMax)
      return 'too many bytes already wait to be sent to its node';
    incarnation.posted += event.payload.length;
    tell(host, event);
    return undefined;
  }
  if (!stranger) {
    const timer = host.runtime.after(strangerMillis, () => giveUp(host, incarnation, to));
    strangers.set(to, { calls: [event], timer });
  } else if (stranger.calls.length < strangerCallsMax) stranger.calls.push(event);
  else return 'its node is not in the domain, and too many calls already wait for it';
  return undefined;
}

/** Drops the calls that wait for a node, because it did not join the domain in time. */
function giveUp(host: Host, incarnation: Host['incarnation'], node: NodeId): void {
  const count = incarnation.strangers.get(node)?.calls.length ?? 0;
  incarnation.strangers.delete(node);
  if (host.incarnation !== incarnation || count === 0) return;
  const why = 'it is not in the domain';
  deadLetter(host, `${count} calls`, node, why);
  rejectQueries(host, node, why, false);
}

/** Takes on a new configuration of the domain: rejects queries to nodes that have gone, and sends the calls that waited for new nodes. */
export function followDomain(host: Host, config: Config): void {
  const { incarnation } = host;
  const { departed, strangers } = incarnation;
  const nodes = new Set(config.nodes.map(({ id }) => id));
  for (const { id } of incarnation.domain?.nodes ?? []) {
    if (nodes.has(id)) continue;
    departed.add(id);
    rejectQueries(host, id, `${id} is not in the domain any more`, true);
  }
  // an id can return: a node that missed its admission is removed, and then admitted again with the same id
  for (const id of nodes) departed.delete(id);
  for (const oldest of departed) {
    if (departed.size <= departedMax) break;
    departed.delete(oldest);
  }
  incarnation.domain = config;
  for (const [id, { calls, timer }] of strangers) {
    if (!nodes.has(id)) continue;
    host.runtime.cancel(timer);
    strangers.delete(id);
    for (const call of calls) tell(host, call);
  }
}

/** Rejects all open queries, because this incarnation of the node is over and no answer can arrive. */
export function endRemote(host: Host, why: string): void {
  for (const { timer } of host.incarnation.strangers.values()) host.runtime.cancel(timer);
  host.incarnation.strangers.clear();
  for (const { target, reject } of [...host.extensions.get(RemoteCalls).queries.values()])
    reject(new Unreachable(target, why, true));
}

function rejectQueries(host: Host, node: NodeId, why: string, maybeDone: boolean): void {
  for (const query of [...host.extensions.get(RemoteCalls).queries.values()]) {
    if (query.node === node) query.reject(new Unreachable(query.target, why, maybeDone));
  }
}

/** Posts a frame to the sharded actors of another node. False if it cannot leave now. */
export function postToLayer(host: Host, to: NodeId, name: string, frame: unknown): boolean {
  const { core, posted } = host.incarnation;
  // the rest of the room is for the largest frame, and for what else the core sends in this turn
  if (!core || heldBytes(core, to) + posted > p2pHeldBytesMax / 8) return false;
  return post(host, { kind: 'remote', to, payload: encodeCall(host, ['layer', name, frame]) }) === undefined;
}

/** As {@link postToLayer}, but the frame waits for nothing that this node has sent before. */
export function postUnordered(host: Host, to: NodeId, name: string, frame: unknown): boolean {
  const { core } = host.incarnation;
  if (!core || !linkHasRoom(core, to)) return false;
  tell(host, { kind: 'unordered', to, payload: encodeCall(host, ['layer', name, frame]) });
  return true;
}

/** Handles a call from another node. */
export function receiveRemote(host: Host, from: NodeId, payload: Uint8Array): void {
  let call: RemoteCall;
  try {
    call = decodeCall(host, payload);
  } catch (error) {
    deadLetter(host, 'call', from, `it came from there, and this node cannot read it: ${String(error)}`);
    return;
  }
  if (call[0] === 'layer') return host.shards.layers.receive(call[1], from, call[2]);
  if (call[0] === 'dead') {
    const query = host.extensions.get(RemoteCalls).queries.get(call[1]);
    if (query?.node === from) query.reject(new Unreachable(query.target, call[2], false));
    return;
  }
  const why = callHere(host, call);
  if (why === undefined) return;
  const [kind, target, , , query = 0] = call;
  deadLetter(host, `${kind} from ${from}`, spelled(host, target), why, target.type === 'temp' ? 'debug' : 'warn');
  if (query > 0) post(host, { kind: 'remote', to: from, payload: encodeCall(host, ['dead', query, why]) });
}

/** The path of a local actor as other nodes write it. */
function spelled(host: Host, ref: NactRef): string {
  return `${host.incarnation.id}://${ref.type === 'temp' ? `query-${String(ref.id)}` : (ref.path?.parts.join('/') ?? '')}`;
}

/** Makes a call to a local actor, query or system. Returns the reason if that fails. */
function callHere(host: Host, call: Exclude<RemoteCall, { 0: 'dead' | 'layer' }>): string | undefined {
  const [kind, ref, message, sender, query = 0] = call;
  const isLocal = ref.system.name === host.system.name && ['actor', 'temp', 'system'].includes(ref.type);
  const target = (isLocal ? host.system.find(ref) : undefined) as (NactActor & { query?: unknown }) | undefined;
  if (!target?.[kind] || (query > 0 && !target.query)) return 'no such actor here (any more)';
  if (kind === 'stop') {
    host.log.info(`${String(ref.path)} is stopped by another node`);
    return void target.stop();
  }
  try {
    return void target.dispatch(decodeValue(message, host.refs), sender);
  } catch (error) {
    return String(error);
  }
}

/**
 * Counts a dead letter. Logs only the first, second, fourth, eighth and so on to each target, so that a program that keeps sending to a
 * dead actor does not flood the log.
 */
export function deadLetter(
  host: Host,
  what: string,
  target: string,
  why: string,
  level: 'warn' | 'debug' = 'warn',
): void {
  const count = host.extensions.get(RemoteCalls).countDeadLetter(target);
  if ((count & (count - 1)) !== 0) return;
  const times = count === 1 ? '' : ` (${count} so far)`;
  host.log.log(level, `dead letter: ${what} to ${target}${times}: ${why}`);
}
