/** Actors and helpers that the tests of sharded actors share. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { multicast, read } from '../../../actors/index.js';
import {
  type KeyedContext,
  type GroupedPlacement,
  type SpawnedSharded,
  type ShardedProps,
  spawnSharded,
} from '../../../actors/sharding/index.js';
import { testDomain, type TestDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';

/** Actors that each keep their messages, and reply with the number of these. */
export type Lists = SpawnedSharded<unknown, unknown[], number>;

/** Spawns {@link Lists}, which also call `act` with each message. */
export function lists(
  system: Ref<never>,
  props: ShardedProps<unknown[]> = {},
  act?: (message: never, ctx: KeyedContext<unknown>) => unknown,
): Lists {
  const keep = (got: unknown[], message: unknown, ctx: KeyedContext<unknown, number>): unknown[] => {
    act?.(message as never, ctx);
    ctx.reply(got.push(message));
    return got;
  };
  return spawnSharded(system, keep, 'lists', { initialState: [], shards: 8, durable: false, ...props });
}

/** Starts a domain that ends with the test, and waits until its shards are at rest. */
export async function started(t: ExecutionContext, options: TestDomainOptions<Lists>): Promise<TestDomain<Lists>> {
  const domain = await testDomain(options);
  t.teardown(() => domain.stop());
  await settled(domain);
  return domain;
}

/** The placement as a node knows it now. */
export function placementOf({ placement }: Pick<Lists, 'placement'>): GroupedPlacement | undefined {
  let last: GroupedPlacement | undefined;
  placement.subscribe((each) => (last = each)).unsubscribe();
  return last;
}

/** Waits until all nodes know the same settled placement, without a node that has gone. */
export async function settled(domain: TestDomain<Lists>, hosts = domain.nodes.length): Promise<GroupedPlacement> {
  const names = domain.nodes.map(({ name }) => name);
  const isSettled = (placement: GroupedPlacement | undefined): boolean =>
    placement?.isSettled === true &&
    placement.nodes.length === hosts &&
    placement.nodes.every((name) => names.includes(name));
  await domain.until(() => domain.nodes.every(({ actors }) => isSettled(placementOf(actors))));
  return placementOf(first(domain)) as GroupedPlacement;
}

/** The actors of the oldest running node. */
export function first(domain: TestDomain<Lists>): Lists {
  return domain.nodes[0]?.actors as Lists;
}

/** So many keys. */
export function keysUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `k${i}`);
}

/** Sends a message to each key, and waits until all are confirmed. */
export async function writeAll(domain: TestDomain<Lists>, keys: readonly string[], message: unknown): Promise<void> {
  await domain.until(Promise.all(keys.map((key) => multicast(first(domain).of(key), message).delivered)));
}

/** The states of these keys, as a node reads them. */
export function readAll(domain: TestDomain<Lists>, keys: readonly string[], at = first(domain)): Promise<unknown[][]> {
  return domain.until(Promise.all(keys.map((key) => read(at.of(key), (got) => [...got]))));
}

/** How many shards each node holds. */
export function loadsOf({ nodes, shards }: GroupedPlacement): number[] {
  return nodes.map((node) => shards.filter(({ holders }) => holders.includes(node)).length);
}

/** All keys of a listing, sorted. */
export async function listed(keys: AsyncIterable<string>): Promise<string[]> {
  const all: string[] = [];
  for await (const key of keys) all.push(key);
  return all.sort();
}

/** The number of groups with a shard's name that a node orders. */
export function orderedBy({ system }: { system: Ref<never> }): number {
  const groups = [...(hostOf(system).incarnation.core?.groups.values() ?? [])];
  return groups.filter(({ name, current }) => name.includes('+') && current && current.rank === current.sequencer)
    .length;
}
