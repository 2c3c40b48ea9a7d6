/**
 * Calls the user's `authorize`, which decides whether a node may join the domain, enter a group, or send requests to a
 * group.
 *
 * `authorize` judges claims, not proofs: a node that has the domain's key can claim any name. Only the option `groups`
 * is enforced: the other nodes keep a node out of all groups that it did not list when it joined.
 */
import type { Authorize } from '../../../../lib/membership/authorizing.js';
import { markedBy } from '../../../../lib/membership/restart/ledger.js';
import { unplaced } from '../../../../lib/membership/shards.js';
import type { ObserverIdentity } from '../../../../lib/state/options.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { ifPossible } from '../../../storage/disk/failures.js';
import type { AuthorizeRequest } from '../../types/options.js';
import { type Claims, claimsFrom } from '../options/claims.js';
import type { Host } from '../host.js';
import { lastOwnerAt, mayBeUnplaced, ownerAt } from '../shards/shard-owners.js';

/** Returns the function with which the core asks whether a node may join the domain or enter a group. */
export function authorizeFor(host: Host): Authorize {
  // a node may ask for thousands of groups, so this caches the last claims that admit it to all of them
  let unlimited: string | undefined;
  return (claim) => {
    if (claim.metadata === unlimited) return null;
    const { id, name, address } = claim;
    const claims = claimsFrom(claim.metadata);
    if (claims === null) return 'its metadata and groups are malformed';
    if (host.options.authorize === undefined && claims.groups === undefined) unlimited = claim.metadata;
    const node = { name, id, address, ...claims };
    if (claim.kind === 'join') return decide(host, { kind: 'join', node, ...(claim.force && { force: true }) });
    const { group } = claim;
    const marked = markedBy(group);
    if (marked !== undefined) return objectionToEntry(host, node, nameFor(claims, marked, lastOwnerAt(host, marked)));
    // the node may ask for a shard before the group that places the shards exists; it then asks again
    const owner = ownerAt(host, group);
    const why = objectionToEntry(host, node, nameFor(claims, group, owner));
    return why !== null && mayBeUnplaced(host, group) ? unplaced + why : why;
  };
}

function objectionToEntry(
  host: Host,
  node: AuthorizeRequest['node'],
  group: string,
  about?: Pick<AuthorizeRequest, 'operation'>,
): string | null {
  if (node.groups?.includes(group) === false) return `it said that it enters only ${node.groups.join(', ')}`;
  return decide(host, { kind: 'group', node, group, ...about });
}

/** The reason to refuse a request from a node that is not a member of the group; null to let it in. */
export function objectionTo(host: Host, group: string, client: string): string | null {
  if (host.options.authorize === undefined) return null;
  const { core, domain } = host.incarnation;
  const found = [...(domain?.nodes ?? []), ...(core?.partition.component?.core.domain?.nodes ?? [])].find(
    ({ id }) => id === client,
  );
  if (found === undefined) return 'its node is not in the domain';
  const { name, id, address } = found;
  const claims = claimsFrom(found.metadata) ?? { metadata: {}, groups: undefined };
  const node = { name, id, address, ...claims };
  return decide(host, { kind: 'request', node, group: nameFor(claims, group, ownerAt(host, group)) });
}

/** True if an observer would be let into a group. A refusal is not logged, since the observer has not tried to enter. */
export function mayEnter(host: Host, { metadata, ...observerIdentity }: ObserverIdentity, name: string): boolean {
  const claims = claimsFrom(metadata);
  const { authorize } = host.options;
  const group = nameFor(claims, name, ownerAt(host, name));
  if (claims === null || claims.groups?.includes(group) === false) return false;
  const node = { ...observerIdentity, ...claims };
  return authorize === undefined || ifPossible(() => authorize({ kind: 'group', node, group })) === true;
}

/**
 * The reason to refuse an operator; null to go on. An operator may do what it could do as a member, so an `authorize`
 * that knows no operations keeps it out of the same groups as any node.
 */
export function objectionToOperator(
  host: Host,
  { metadata, ...operator }: ObserverIdentity,
  about: Pick<AuthorizeRequest, 'operation'> = {},
  name?: string,
): string | null {
  const claims = claimsFrom(metadata);
  if (claims === null) return 'its metadata and groups are malformed';
  const node = { ...operator, ...claims };
  const why = decide(host, { kind: 'join', node, ...about });
  if (why !== null || name === undefined) return why;
  return objectionToEntry(host, node, nameFor(claims, name, lastOwnerAt(host, name)), about);
}

/**
 * The name that `authorize` sees. For a shard it is that of the sharded actors, unless the node lists the shard itself.
 */
function nameFor(claims: Claims | null, group: string, owner: string): string {
  return claims?.groups?.includes(group) ? group : owner;
}

/** Asks the user's `authorize`. Returns the reason for a refusal, or null. */
function decide(host: Host, request: AuthorizeRequest): string | null {
  const { authorize } = host.options;
  if (authorize === undefined) return null;
  const fields = { peer: request.node.id, ...('group' in request && { group: request.group }) };
  let verdict: unknown;
  try {
    verdict = authorize(request);
  } catch (error) {
    const text = `authorize threw for ${request.kind} of ${request.node.name}: ${summaryOf(error)}`;
    host.notes.note('error', 'authorize', text, fields);
    return 'authorize threw an error';
  }
  if (verdict === true) return null;
  const why = typeof verdict === 'string' && verdict !== '' ? verdict : 'authorize said no';
  const what = request.kind === 'join' ? 'the domain' : `group '${request.group}'`;
  const action =
    'force' in request ? 'force the domain on' : request.operation && `do ${request.operation.action} in ${what}`;
  const denied = action === undefined ? `is not let into ${what}` : `may not ${action}`;
  host.notes.note('warn', `authorize ${request.kind}`, `${request.node.id} ${denied}: ${why}`, fields);
  return why;
}
