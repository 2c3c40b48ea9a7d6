/**
 * Gives an adapter its node: the user's actor system, or one that the adapters start themselves. Adapters that name the
 * same domain share one node, so that their process has one vote. That node leaves when its last adapter closes.
 */
import cluster from 'node:cluster';
import { inspect, isDeepStrictEqual } from 'node:util';
import { type Ref, start } from 'nact';
import { groups, type GroupsOptions, InvalidOption, leaveDomain } from '../../groups/api/index.js';
import { listenAfter } from './listening.js';

/** What an adapter has opened, and its node. */
export interface OnNode<T> {
  readonly opened: T;
  readonly system: Ref<never>;
  /** Gives the node back. Only the first call counts. */
  readonly release: () => Promise<void>;
}

interface SharedNode {
  readonly system: Ref<never>;
  readonly options: GroupsOptions;
  readonly leases: Set<object>;
}

/** The nodes that adapters have started, by domain. */
const nodes = new Map<string, SharedNode>();

/**
 * Opens something on the node that the first argument of an adapter names. The servers of a cluster's worker wait until
 * it is ready. If `open` throws, the node is given back, so that it does not keep the process alive.
 */
export function openOn<T extends { ready(): Promise<unknown> }>(
  where: Ref<never> | GroupsOptions,
  open: (system: Ref<never>) => T,
): OnNode<T> {
  const { system, release } = takeNode(where);
  try {
    const opened = open(system);
    listenAfter(() => opened.ready());
    return { opened, system, release };
  } catch (error) {
    void release();
    throw error;
  }
}

function takeNode(where: Ref<never> | GroupsOptions): Omit<OnNode<never>, 'opened'> {
  if (typeof where !== 'object' || where === null) {
    throw new InvalidOption(`an adapter takes { domain: 'name' } or an actor system first, not ${inspect(where)}`);
  }
  if (isRef(where)) return { system: where, release: () => Promise.resolve() };
  const { system, options, leases } = sharedNode(where);
  const release = async (): Promise<void> => {
    if (!leases.delete(release) || leases.size > 0) return;
    nodes.delete(options.domain);
    await leaveDomain(system);
  };
  leases.add(release);
  return { system, release };
}

/** The options that stores pass on to their shared map. */
export const mapOptionNames = ['maxEntries', 'maxBytes', 'whenFull', 'durable', 'whileWedged'];

/** The options with which a store keeps each key in a few processes. */
export const shardOptionNames = ['shards', 'replicas', 'spreadBy', 'waitForHolders'];

/** Throws {@link InvalidOption} unless `options` is an object with known keys. */
export function checkOptions(adapter: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null) {
    throw new InvalidOption(`${adapter} takes options such as { name: 'shop' }, not ${inspect(options)}`);
  }
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown !== undefined) throw new InvalidOption(`${adapter} has no option '${unknown}': use ${known.join(', ')}`);
}

/** A worker that its primary has disconnected has closed its servers and should exit. Nodes would keep it alive. */
function leaveAll(): void {
  for (const { system } of nodes.values()) void leaveDomain(system);
}

function isRef(where: object): where is Ref<never> {
  return 'path' in where && 'system' in where;
}

function sharedNode(options: GroupsOptions): SharedNode {
  const { domain } = options;
  const misplaced = [...mapOptionNames, ...shardOptionNames].find((key) => Object.hasOwn(options, key));
  if (misplaced !== undefined) {
    throw new InvalidOption(`'${misplaced}' is no option of the node: give it to a store in its second argument`);
  }
  const node = nodes.get(domain) ?? { system: start(groups(options)), options: { ...options }, leases: new Set() };
  if (!cluster.worker?.listeners('disconnect').includes(leaveAll)) cluster.worker?.once('disconnect', leaveAll);
  nodes.set(domain, node);
  const keys = Object.keys(options) as (keyof GroupsOptions)[];
  const other = keys.find((key) => !isDeepStrictEqual(options[key], node.options[key]));
  if (other === undefined) return node;
  // throws for an unknown key. Without their values, the options cannot fail for what only the first adapter has given
  groups({ ...Object.fromEntries(keys.map((key) => [key, undefined])), domain, name: domain });
  throw new InvalidOption(
    `an earlier adapter has joined domain '${domain}' with another '${other}': give all adapters the same options object`,
  );
}

/** Returns the value of an option. Throws {@link InvalidOption} unless it is true or false. */
export function checkedFlag(name: string, value: boolean): boolean {
  if (typeof value !== 'boolean') throw new InvalidOption(`${name} must be true or false, not ${inspect(value)}`);
  return value;
}
