/** Checks the name and the props with which a member of a group is spawned, and fills in their defaults. */
import { inspect } from 'node:util';
import type { GroupOrder, GroupSettings } from '../../../lib/membership/configuration.js';
import type { CommonProps, Earlier, MemberProps, ReplicatedProps } from '../types/props.js';
import { InvalidOption } from '../errors/errors.js';
import type { Version } from '../host/callbacks/versioning.js';
import type { Host } from '../host/host.js';
import type { Versioning } from '../host/member-parts/behavior.js';
import type { asShard } from '../host/node-parts/shard-route.js';
import { keepsOnDisk } from '../host/options/durability.js';
import { checkKeys, checkedFlag, isFunction, optional } from '../host/options/options.js';

/** The props of a replicated or a plain member. */
export type AnyProps = CommonProps<unknown, unknown> &
  Omit<ReplicatedProps<unknown, unknown>, keyof CommonProps<unknown, unknown> | keyof Loose> &
  Loose;

/** Props that differ between the two kinds of members, or whose types only the user knows. */
interface Loose {
  readonly [asShard]?: Omit<Versioning, 'behaviors'> & {
    readonly versions: readonly Version<AnyProps>[];
    readonly hasCoordinator: boolean;
    readonly hasStore: boolean;
  };
  readonly onDirect?: (state: unknown, msg: unknown, ctx: unknown) => unknown;
  readonly restore?: (snapshot: unknown, earlier: Earlier<unknown, unknown>) => unknown;
}

const groupOrders: readonly GroupOrder[] = ['fifo', 'causal', 'total'];

/** A group's name is also that of its actor, so these are the names that nact allows. */
const groupName = /^[\w$.+!*'(),-]+$/;

/** The props of both kinds of members. The type checker refuses a prop of the other kind. */
const propNames = Object.keys({
  initialState: 1,
  initialStateFunc: 1,
  order: 1,
  onView: 1,
  onCrash: 1,
  afterStop: 1,
  shutdownAfter: 1,
  queueLengthMax: 1,
  whileWedged: 1,
  codec: 1,
  accept: 1,
  onDirect: 1,
  immutable: 1,
  snapshot: 1,
  summary: 1,
  deadline: 1,
  isEmpty: 1,
  setAside: 1,
  waitForHolders: 1,
  restore: 1,
  onTransfer: 1,
  digests: 1,
  durable: 1,
  snapshotEvery: 1,
  whenCut: 1,
  merge: 1,
  digest: 1,
  version: 1,
  previous: 1,
  switchWhen: 1,
  compare: 1,
} satisfies Record<keyof ReplicatedProps<unknown, unknown> | keyof MemberProps<unknown, unknown>, 1>);

/** Throws {@link InvalidOption} for a wrong name, or a prop of the wrong type. */
export function checkProps(group: string, props: AnyProps): void {
  checkKeys(`the actor of '${group}'`, props, propNames);
  const order = props.order ?? 'total';
  if (!groupOrders.includes(order))
    throw new InvalidOption(`order must be one of ${groupOrders.join(', ')}, not ${String(order)}`);
  const { digests = 0, whileWedged } = props;
  if (whileWedged !== undefined && whileWedged !== 'refuse' && whileWedged !== 'queue')
    throw new InvalidOption(`whileWedged must be 'refuse' or 'queue', not ${String(whileWedged)}`);
  if (!Number.isSafeInteger(digests) || digests < 0 || (digests > 0 && order !== 'total')) {
    throw new InvalidOption(
      `digests must be a whole number of positions, in a group in total order, not ${digests} in order '${order}'`,
    );
  }
  if (typeof group !== 'string' || group === '')
    throw new InvalidOption("a member of a group needs a name: the group's");
  if (!groupName.test(group))
    throw new InvalidOption(`${inspect(group)} cannot name a group: use only a-z, A-Z, 0-9 and $-_.+!*'(),`);
  if (props.waitForHolders !== undefined) checkedFlag('waitForHolders', props.waitForHolders);
  for (const name of ['isEmpty', 'setAside', 'deadline'] as const)
    optional(name, props[name], isFunction, 'a function of the state');
  optional('summary', props.summary, isFunction, 'a function that returns tables');
}

/** True if the group keeps a write-ahead log. By default that takes a directory, and one state in one total order. */
export function isDurable({ options }: Host, kind: GroupSettings['kind'], props: AnyProps): boolean {
  const { durable, order = 'total', whenCut } = props;
  const suitsDisk = kind === 'replicated' && order === 'total' && whenCut !== 'both';
  return keepsOnDisk(durable, { hasDirectory: options.directory !== undefined, suitsDisk });
}

/** Throws {@link InvalidOption} if `durable` or `snapshotEvery` is invalid, or does not suit this group or node. */
export function checkDurable(host: Host, kind: GroupSettings['kind'], group: string, props: AnyProps): void {
  const { durable = isDurable(host, kind, props), snapshotEvery, order = 'total' } = props;
  if (typeof durable !== 'boolean') throw new InvalidOption(`durable must be true or false, not ${inspect(durable)}`);
  if (snapshotEvery !== undefined && !(Number.isSafeInteger(snapshotEvery) && snapshotEvery > 0))
    throw new InvalidOption(`snapshotEvery must be a whole number of messages from 1, not ${inspect(snapshotEvery)}`);
  if (snapshotEvery !== undefined && props.durable === undefined && !durable)
    throw new InvalidOption(
      `snapshotEvery needs a durable actor, and '${group}' keeps nothing on disk: that takes a directory, ` +
        "spawnReplicated, order: 'total' and whenCut: 'majority'",
    );
  if (!durable) return;
  if (kind !== 'replicated') throw new InvalidOption(`'${group}' can be durable only with spawnReplicated`);
  if (order !== 'total') throw new InvalidOption(`a durable group needs the order 'total', not '${order}'`);
  if (host.options.directory === undefined)
    throw new InvalidOption(
      `'${group}' is durable, so its node needs a directory: groups({ domain, directory: '/srv/shop/data' })`,
    );
}

/** How many multicasts of the member may wait to be sent. */
export function queueLengthMaxOf({ options }: Host, { queueLengthMax }: AnyProps): number {
  const limit = queueLengthMax ?? options.queueLengthMax;
  if (Number(limit) >= 0) return Math.min(limit, options.queueLengthMax);
  throw new InvalidOption(`queueLengthMax must be a number of multicasts, not ${inspect(limit)}`);
}
