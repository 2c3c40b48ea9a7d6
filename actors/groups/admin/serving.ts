/** Carries out an operator's request at a node: finds the action, asks `authorize`, writes the log, and runs it. */
import { inspect } from 'node:util';
import { spellMarks } from '../../../lib/direction-marks.js';
import type { ObserverIdentity } from '../../../lib/state/options.js';
import { decodeValue, encodeValue } from '../../storage/codec/values.js';
import type { OperatorAction } from '../types/operating.js';
import { InvalidOption, MulticastFailed } from '../errors/errors.js';
import { mayEnter, objectionToOperator } from '../host/callbacks/authorizing.js';
import type { Host } from '../host/host.js';
import { type Action, type AdminActions, type AdminAnswer, type AdminRequest, RequestFailed } from './requests.js';

/** `authorize` must also grant the simpler actions that show or do the same. It may refuse those by their names. */
const impliedActions: ReadonlyMap<string, readonly string[]> = new Map([
  ['browse.index', ['actor.keys', 'actor.get']],
  ['browse.keys', ['actor.keys', 'actor.get']],
  ['browse.object', ['actor.get', 'failed.list']],
  ['actor.rows', ['actor.get']],
  ['objects.page', ['actor.keys', 'actor.get', 'actor.rows']],
  ['objects.import', ['actor.send']],
  ['objects.census', ['actor.keys', 'actor.get']],
  ['objects.migrate', ['actor.keys', 'actor.get', 'actor.send']],
  ['actor.remove', ['actor.send']],
  ['shards.refusal', ['shards.list']],
]);

type Actions = Readonly<Record<string, OperatorAction>>;

/** Actions that every node has, for the group of a request. That group need not exist. */
export type NodeActions = (group: string) => { readonly [A in Action]?: OperatorAction<AdminActions[A]['args']> };

/** The actions that a node's program offers to operators. */
class Offers {
  /** By group. If several offers have the same action, the oldest one serves it. */
  readonly byGroup = new Map<string, Set<{ readonly actions: Actions }>>();
}

/** Offers actions until the result is called. Throws {@link InvalidOption}. */
export function offer(host: Host, group: string, actions: Actions): () => void {
  if (typeof group !== 'string') throw new InvalidOption(`serveOperators needs a group's name, not ${inspect(group)}`);
  for (const [name, action] of Object.entries(actions as Readonly<Record<string, OperatorAction | undefined>>)) {
    if (typeof action?.run !== 'function' || !['function', 'undefined'].includes(typeof action.changes))
      throw new InvalidOption(`the action '${name}' needs a function run, and may have a function changes`);
  }
  const groups = host.extensions.get(Offers).byGroup;
  const own = { actions };
  const all = groups.getOrInsertComputed(group, () => new Set()).add(own);
  return () => void (all.delete(own) && all.size === 0 && groups.delete(group));
}

/** Serves an encoded request. Never rejects. */
export async function serve(
  host: Host,
  own: NodeActions,
  operator: ObserverIdentity,
  bytes: Uint8Array,
): Promise<Uint8Array> {
  try {
    // an action must not run in the middle of the run loop's turn
    await Promise.resolve();
    const value = await carryOut(host, own, operator, requestIn(decodeValue(bytes, host.refs)));
    return encodeValue({ ok: true, value } satisfies AdminAnswer, host.refs);
  } catch (error) {
    const code =
      error instanceof RequestFailed ? error.code : error instanceof MulticastFailed ? 'uncertain' : 'failed';
    // the round trip mends half a surrogate pair, which no message can hold
    return encodeValue({ ok: false, code, why: Buffer.from(messageOf(error)).toString() } satisfies AdminAnswer);
  }
}

function requestIn(value: unknown): AdminRequest {
  const { group, action, args } = (value ?? {}) as Partial<AdminRequest>;
  if (typeof action === 'string' && (group === null || typeof group === 'string')) return { group, action, args };
  throw new RequestFailed('failed', 'the request is malformed');
}

function actionFor(host: Host, own: NodeActions, { group, action }: AdminRequest): OperatorAction {
  const all = group !== null && host.members.has(group) ? host.extensions.get(Offers).byGroup.get(group) : undefined;
  for (const { actions } of [{ actions: own(group ?? '') as Actions }, ...(all ?? [])])
    if (Object.hasOwn(actions, action)) return actions[action] as OperatorAction;
  throw new RequestFailed('missing', `${host.incarnation.id} offers no action '${action}' in '${String(group)}'`);
}

/**
 * The problems of a node's sharded actors. The inspector polls this every few seconds, also for visitors without its
 * token. So it is not logged, and covers only the groups that `authorize` would let the operator enter.
 */
function troublesAt(host: Host, operator: ObserverIdentity): Map<string, unknown> {
  const all = new Map<string, unknown>();
  for (const [group, offered] of host.extensions.get(Offers).byGroup) {
    const [action] = [...offered].flatMap(({ actions }) => actions['shards.troubles'] ?? []);
    if (action && mayEnter(host, operator, group)) all.set(group, action.run(null as never));
  }
  return all;
}

async function carryOut(host: Host, own: NodeActions, operator: ObserverIdentity, request: AdminRequest) {
  const { group, action, args } = request;
  if (action === 'shards.troubles') return troublesAt(host, operator);
  const { changes, run } = actionFor(host, own, request);
  for (const asked of [action, ...(impliedActions.get(action) ?? [])]) {
    const operation = { action: asked, changes: changes !== undefined };
    const why = objectionToOperator(host, operator, { operation }, group ?? undefined);
    if (why !== null) throw new RequestFailed('refused', `the nodes' authorize refuses ${asked}: ${why}`);
  }
  const fields = {
    operator: oneLine(operator.id),
    address: oneLine(operator.address),
    action,
    group: oneLine(group ?? ''),
  };
  if (changes === undefined) {
    host.log.info(`operator ${fields.operator} reads`, fields);
    return run(args as never);
  }
  // logs before the change, since the process may die during it
  host.log.warn(`operator ${fields.operator} ${oneLine(changes(args as never))}`, fields);
  try {
    return await run(args as never);
  } catch (error) {
    host.log.warn(`the change of operator ${fields.operator} has failed: ${oneLine(messageOf(error))}`, fields);
    throw error;
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : inspect(error);
}

/** An operator chooses these texts, and must not be able to forge lines of the log with them. */
function oneLine(text: string): string {
  return spellMarks(text).replace(/\p{Cc}/gu, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
