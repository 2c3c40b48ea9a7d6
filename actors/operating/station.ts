/**
 * Attaches the admin RPC to a node: its server for operators, and a client with which its inspector asks other nodes.
 */
import type { Effect } from '../../lib/events.js';
import type { Incarnation } from '../../lib/ids.js';
import { type Errand, errandPacket, isOfOperator } from '../../lib/looking/errands.js';
import { objectionToOperator } from '../host/authorizing.js';
import type { Host } from '../host/host.js';
import type { Life } from '../host/life.js';
import { confirmDeletion, deleteGroup, storedGroups } from './deleting.js';
import { Desk } from './desk.js';
import { Operator } from './operator.js';
import { RequestFailed } from './requests.js';
import { type NodeAction, serve } from './serving.js';

/** A request may hold a value as large as a message, and this much around it. */
const envelopeBytes = 2 * 1024 * 1024;

const desks = new WeakMap<Host, Desk>();
/** Other nodes know a session by the life that has opened it. */
const operators = new WeakMap<Life, Operator>();

/** Takes in a message of an errand. */
export function takeErrand(host: Host, { source, from, errand }: Omit<Effect & { kind: 'errand' }, 'kind'>): void {
  const { session, said } = errand;
  if (!isOfOperator(said)) return operators.get(host.life)?.take(source, errand);
  const { life } = host;
  const reply = (answer: Errand['said']): void => send(host, life, source, from, { session, said: answer });
  deskOf(host).take({ source, address: from, session, send: reply }, said);
}

/** An operator within a node. `authorize` judges it by the node's name and metadata. Call this anew for each request. */
export function operatorWithin(host: Host): Operator {
  const { life, options, runtime } = host;
  const operator =
    operators.get(life) ??
    new Operator({
      identity: { name: options.name, metadata: options.metadata },
      clock: runtime,
      state: () => life.domain ?? null,
      whyUnknown: () => new RequestFailed('silent', `${life.id} is in no domain`),
      distance: ({ id }) => (id === life.id ? 0 : life.core?.membership.suspects.has(id) ? 2 : 1),
      send: ({ incarnation, address }, message) => send(host, life, incarnation, address, message),
    });
  operators.set(life, operator);
  return operator;
}

function send(host: Host, life: Life, destination: Incarnation, address: string, said: Omit<Errand, 'proof'>): void {
  if (life.core === undefined) return;
  const { version, domain, source, founding, number } = life.core.out;
  const errand = { ...said, proof: 0 };
  if (destination === source) queueMicrotask(() => takeErrand(host, { source, from: address, errand }));
  else
    host.transport?.stream(address, errandPacket({ version, domain, source, destination, founding, number }, errand));
}

function deskOf(host: Host): Desk {
  const known = desks.get(host);
  if (known) return known;
  const own = new Map<string, NodeAction>([
    ['groups.stored', () => ({ run: () => storedGroups(host) })],
    [
      'group.delete',
      (group) => ({ changes: () => `deletes the group '${String(group)}'`, run: () => deleteGroup(host, group ?? '') }),
    ],
    ['group.confirm', (group) => ({ run: () => confirmDeletion(host, group ?? '') })],
  ]);
  const desk = new Desk({
    runtime: host.runtime,
    requestBytesMax: host.options.messageBytesMax + envelopeBytes,
    objection: (operator) => objectionToOperator(host, operator),
    serve: (operator, request) => serve(host, own, operator, request),
  });
  desks.set(host, desk);
  return desk;
}
