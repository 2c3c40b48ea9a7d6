/**
 * Attaches the admin RPC to a node: its server for operators, and a client with which its inspector asks other nodes.
 */
import type { Effect } from '../../lib/events.js';
import type { Incarnation } from '../../lib/ids.js';
import { type AdminRpc, adminRpcPacket, isOfOperator } from '../../lib/inspection/admin-rpc.js';
import { objectionToOperator } from '../host/callbacks/authorizing.js';
import type { Host, LocalMember } from '../host/host.js';
import type { IncarnationState } from '../host/incarnation/incarnation-state.js';
import { shardedStatusOf } from '../host/shards/sharded-status.js';
import { confirmDeletion, deleteGroup, storedGroups } from './deleting.js';
import { AdminServer } from './admin-server.js';
import { backupActions } from './backup/pinning.js';
import { Operator } from './operator.js';
import { RequestFailed } from './requests.js';
import { type NodeAction, serve } from './serving.js';
import { listFailed, settleFailed } from './failed-messages.js';
import { describeVersions, switchNow } from './versions.js';
import { repairGroup } from './repairing.js';

/** A request may hold a value as large as a message, and this much around it. */
const envelopeBytes = 2 * 1024 * 1024;

const adminServers = new WeakMap<Host, AdminServer>();
/** Other nodes know a session by the incarnation that has opened it. */
const operators = new WeakMap<IncarnationState, Operator>();

/** Takes in a message of an admin RPC. */
export function takeAdminRpc(
  host: Host,
  { source, from, adminRpc }: Omit<Effect & { kind: 'admin-rpc' }, 'kind'>,
): void {
  const { session, said } = adminRpc;
  if (!isOfOperator(said)) return operators.get(host.incarnation)?.take(source, adminRpc);
  const { incarnation } = host;
  const reply = (answer: AdminRpc['said']): void => send(host, incarnation, source, from, { session, said: answer });
  adminServerOf(host).take({ source, address: from, session, send: reply }, said);
}

/** The admin client of a node. `authorize` sees the node's name and metadata. Call this anew for each request. */
export function operatorWithin(host: Host): Operator {
  const { incarnation: incarnationState, options, runtime } = host;
  const operator =
    operators.get(incarnationState) ??
    new Operator({
      identity: { name: options.name, metadata: options.metadata },
      clock: runtime,
      config: () => incarnationState.domain ?? null,
      whyUnknown: () => new RequestFailed('silent', `${incarnationState.id} is in no domain`),
      distance: ({ id }) =>
        id === incarnationState.id ? 0 : incarnationState.core?.membership.suspects.has(id) ? 2 : 1,
      send: ({ incarnation, address }, message) => send(host, incarnationState, incarnation, address, message),
    });
  operators.set(incarnationState, operator);
  return operator;
}

function send(
  host: Host,
  incarnation: IncarnationState,
  destination: Incarnation,
  address: string,
  said: Omit<AdminRpc, 'proof'>,
): void {
  if (incarnation.core === undefined) return;
  const { version, domain, source, lineage, number } = incarnation.core.out;
  const adminRpc = { ...said, proof: 0 };
  if (destination === source) queueMicrotask(() => takeAdminRpc(host, { source, from: address, adminRpc }));
  else
    host.transport?.stream(
      address,
      adminRpcPacket({ version, domain, source, destination, lineage, number }, adminRpc),
    );
}

function adminServerOf(host: Host): AdminServer {
  const known = adminServers.get(host);
  if (known) return known;
  const own = new Map<string, NodeAction>([
    ...backupActions(host),
    ['groups.stored', () => ({ run: () => storedGroups(host) })],
    ['shards.names', () => ({ run: () => [...host.members.keys()].filter((name) => shardedStatusOf(host, name)) })],
    [
      'group.delete',
      (group) => ({ changes: () => `deletes the group '${String(group)}'`, run: () => deleteGroup(host, group ?? '') }),
    ],
    ['failed.list', (group) => ({ run: ({ offset }) => listFailed(host, group, offset) })],
    ...(['retry', 'remove'] as const).map((step): [string, NodeAction] => [
      `failed.${step}`,
      (group) => ({
        changes: ({ id }) => `asks to ${step} the failed message ${String(id)}`,
        run: ({ id }) => settleFailed(host, group, id, step),
      }),
    ]),
    ['versions.show', (group) => ({ run: () => describeVersions(memberIn(host, group)) })],
    [
      'versions.switch',
      (group) => ({ changes: () => 'switches to the newest version', run: () => switchNow(memberIn(host, group)) }),
    ],
    [
      'group.repair',
      (group) => ({
        changes: () => 'makes the replicas equal',
        run: ({ keep }) => repairGroup(memberIn(host, group), keep),
      }),
    ],
    ['group.confirm', (group) => ({ run: () => confirmDeletion(host, group ?? '') })],
  ]);
  const adminServer = new AdminServer({
    runtime: host.runtime,
    requestBytesMax: host.options.messageBytesMax + envelopeBytes,
    objection: (operator) => objectionToOperator(host, operator),
    serve: (operator, request) => serve(host, own, operator, request),
  });
  adminServers.set(host, adminServer);
  return adminServer;
}

function memberIn({ members, incarnation }: Host, group: string | null): LocalMember {
  const member = members.get(group ?? '');
  if (member) return member;
  throw new RequestFailed('missing', `${incarnation.id} has no member of '${String(group)}'`);
}
