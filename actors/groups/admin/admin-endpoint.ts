/**
 * Attaches the admin RPC to a node: its server for operators, and a client with which its inspector asks other nodes.
 */
import type { Effect } from '../../../lib/events.js';
import { type AdminRpc, adminRpcPacket, isOfOperator } from '../../../lib/inspection/admin-rpc.js';
import type { NodeInfo } from '../../../lib/membership/configuration.js';
import { objectionToOperator } from '../host/callbacks/authorizing.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import type { IncarnationState } from '../host/incarnation/incarnation-state.js';
import { confirmDeletion, deleteGroup, shardMarks, storedGroups } from './deleting.js';
import { AdminServer } from './admin-server.js';
import { backupActions } from './backup/pinning.js';
import { type AdminChannel, Operator } from './operator.js';
import { RequestFailed } from './requests.js';
import { type NodeActions, serve } from './serving.js';
import { listFailed, settleFailed } from './failed-messages.js';
import { describeVersions, switchNow } from './versions.js';
import { repairGroup } from './repairing.js';
import { releaseHold, showHold } from './holds.js';

/** A request may hold a value as large as a message, and this many bytes of envelope. */
const envelopeBytes = 2 * 1024 * 1024;

/** Takes in a message of an admin RPC. */
export function takeAdminRpc(
  host: Host,
  { source, from, adminRpc }: Omit<Effect & { kind: 'admin-rpc' }, 'kind'>,
): void {
  const { session, said } = adminRpc;
  if (!isOfOperator(said)) return host.incarnation.extensions.find(Operator)?.take(source, adminRpc);
  const { incarnation } = host;
  const peer = { incarnation: source, address: from };
  const reply = (answer: AdminRpc['said']): void => send(host, incarnation, peer, { session, said: answer });
  const server = host.extensions.get(AdminServer, () => createServer(host));
  server.take({ source, address: from, session, send: reply }, said);
}

/** The admin client of a node. `authorize` sees the node's name and metadata. Call this anew for each request. */
export function operatorWithin(host: Host): Operator {
  const { incarnation, options, runtime } = host;
  const channel: AdminChannel = {
    identity: { name: options.name, metadata: options.metadata },
    clock: runtime,
    config: () => incarnation.domain ?? null,
    whyUnknown: () => new RequestFailed('silent', `${incarnation.id} is in no domain`),
    distance: ({ id }) => (id === incarnation.id ? 0 : incarnation.core?.membership.suspects.has(id) ? 2 : 1),
    send: (to, message) => send(host, incarnation, to, message),
  };
  // other nodes know a session by the incarnation that has opened it
  return incarnation.extensions.get(Operator, () => new Operator(channel));
}

type Peer = Pick<NodeInfo, 'incarnation' | 'address'>;

/** Sends a message of this incarnation to a node or an operator. */
function send(host: Host, { core }: IncarnationState, to: Peer, message: Omit<AdminRpc, 'proof'>): void {
  if (core === undefined) return;
  const { domain, source, lineage, number } = core.out;
  const header = { domain, source, destination: to.incarnation, lineage, number };
  const adminRpc = { ...message, proof: 0 };
  if (to.incarnation === source) queueMicrotask(() => takeAdminRpc(host, { source, from: to.address, adminRpc }));
  else host.network.transport?.stream(to.address, adminRpcPacket(header, adminRpc));
}

function createServer(host: Host): AdminServer {
  const backups = backupActions(host);
  const settling = (group: string, step: 'retry' | 'afresh' | 'remove') => ({
    changes: ({ id }: { id: string }) =>
      `asks to ${step === 'afresh' ? 'retry afresh' : step} the failed message ${id}`,
    run: ({ id }: { id: string }) => settleFailed(host, group, id, step),
  });
  const own: NodeActions = (group) => ({
    ...backups(group),
    'groups.stored': { run: (args) => [...storedGroups(host), ...(args?.withMarks ? shardMarks(host) : [])] },
    'shards.names': { run: () => [...host.members.keys()].filter((name) => host.members.get(name)?.sharded) },
    'shards.refusal': { run: () => host.members.incidents.refusals.get(group) ?? null },
    'group.delete': { changes: () => `deletes the group '${group}'`, run: () => deleteGroup(host, group) },
    'group.confirm': { run: () => confirmDeletion(host, group) },
    'group.repair': {
      changes: () => 'makes the replicas equal',
      run: ({ keep }) => repairGroup(memberIn(host, group), keep),
    },
    'failed.list': { run: ({ offset }) => listFailed(host, group, offset) },
    'failed.retry': settling(group, 'retry'),
    'failed.afresh': settling(group, 'afresh'),
    'failed.remove': settling(group, 'remove'),
    'hold.show': { run: () => showHold(memberIn(host, group)) },
    'hold.release': {
      changes: () => 'releases the work from the backup',
      run: () => releaseHold(memberIn(host, group)),
    },
    'versions.show': { run: () => describeVersions(memberIn(host, group)) },
    'versions.switch': { changes: () => 'switches to the newest version', run: () => switchNow(memberIn(host, group)) },
  });
  return new AdminServer({
    runtime: host.runtime,
    requestBytesMax: host.options.messageBytesMax + envelopeBytes,
    objection: (operator) => objectionToOperator(host, operator),
    serve: (operator, request) => serve(host, own, operator, request),
  });
}

function memberIn({ members, incarnation }: Host, group: string): LocalMember {
  const member = members.get(group);
  if (member) return member;
  throw new RequestFailed('missing', `${incarnation.id} has no member of '${group}'`);
}
