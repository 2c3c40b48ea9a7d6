/**
 * The messages of `nact-groups force`, between an operator and a node. An operator is an observer who may force the
 * domain on without a quorum.
 *
 * The operator polls all nodes for their *situation*: whether they wait, and what a `force` would give up. An *order*
 * goes to one incarnation of one node, and quotes the time and digest of a situation, like a compare-and-swap. So it
 * holds only for what the operator has seen, only for a short time, and only once. See `node/force-orders.ts` for the
 * node's end, and `operator.ts` for the operator's.
 *
 * The admin RPC cannot replace this: a node outside a domain shows no configuration in which a client could find it.
 */
import { membersShownMax, nodesMax, waitsShownMax } from '../limits.js';
import { forms } from '../membership/forms.js';
import { type Of, list, nullable, oneOf, struct, uint } from '../wire/schema.js';

/** An order holds for this long after the situation that it quotes, in milliseconds: several rounds of questions. */
export const orderHoldsFor = 3000;

/** What an observer or an operator says of itself. */
export const identityFields = { name: forms.name, metadata: forms.metadata };
/** A wait, as `explain` tells of it. */
export const waitFields = { what: forms.reason, who: list(forms.id, nodesMax), millis: uint() };

const order = struct({ at: uint(), digest: uint(0xffff_ffff) });

/** An order to force the domain on. It repeats `at` and `digest` of a situation. */
export type ForceOrder = Of<typeof order>;

/** An operator's message. `proof` is as in an observer's question. Without `order` it only asks for the situation. */
export const instruction = struct({ ...identityFields, proof: uint(), order: nullable(order) });

const groupNames = list(forms.groupName, membersShownMax);

/** A node's answer to an operator. */
export const situation = struct({
  id: forms.id,
  /**
   * - `going`: in a domain that has a quorum.
   * - `incomplete`: the same, but the domain waits for more nodes before groups may form.
   * - `logs`: in a domain that has a quorum, with a durable group that waits for a log.
   * - `holders`: the same, with a group that waits for cut-off nodes that have its state.
   * - `wedged`: in a domain without a quorum.
   * - `outside`: in no domain.
   */
  place: oneOf('going', 'incomplete', 'logs', 'holders', 'wedged', 'outside'),
  /** The names of the nodes that would go on. */
  nodes: list(forms.name, nodesMax),
  /** The nodes, folders or logs that would be given up. */
  missing: list(forms.id, nodesMax),
  /** The groups whose state only the missing nodes have. */
  lost: groupNames,
  /** What `explain` says. `groups`: those that wait so; none if the node itself does. */
  waits: list(struct({ ...waitFields, groups: groupNames }), waitsShownMax),
  /** The addresses of the domain's nodes, so that the operator reaches those too that its seeds do not name. */
  addresses: list(forms.reason, nodesMax),
  /** The time of this answer, by the node's own clock. */
  at: uint(),
  /** Changes when a `force` would give up something else. */
  digest: uint(0xffff_ffff),
  /** What became of the order that this answers; null if there was none. `refusal` is empty unless it has failed. */
  outcome: nullable(struct({ refusal: forms.reason })),
});

/** How things stand at a node. */
export type Situation = Of<typeof situation>;
