/** Objects whose method `act` runs what a test gives it, in one shard. The node `z` only calls. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import type { Observable } from 'rxjs';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { environment } from '../../../actors/index.js';
import {
  CallFailed,
  defineObject,
  type ObjectContext,
  type ObjectProps,
  type SpawnedObjects,
  spawnObjects,
} from '../../../actors/objects/index.js';
import type { Shared } from '../../../actors/objects/replica/records/shard.js';
import type { ShardState } from '../../../actors/sharding/shard/state.js';
import { testDomain, type TestDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';
import { thawedShard } from './cold/thaw.js';

type Context = ObjectContext<unknown[], unknown>;

type Methods = {
  add(ctx: Context, item: unknown): number;
  list(ctx: Context): unknown[];
  act(ctx: Context, script: number): unknown;
};

/** Objects that each keep a list. `add` also emits its item. */
export type Lists = SpawnedObjects<unknown[], Methods>;

/** What a script has of the process that runs it. `self` is the method's `this`. */
interface Here {
  readonly self: Methods;
  readonly lists: Lists;
  readonly node: string;
  readonly system: Ref<never>;
  readonly sleep: (millis: number) => Promise<void>;
}

type Script = (ctx: Context, here: Here) => unknown;

const scripts: Script[] = [];

/** The argument with which `act` runs this function. */
export function script(f: Script): number {
  return scripts.push(f) - 1;
}

/** Never settles. */
export const never = new Promise<never>(() => undefined);

/** Three holders and a caller. The default is one holder. */
export const nodes = ['a', 'b', 'c', 'z'];

/** The props of all {@link Lists} in this process, unless a test gives others. */
export const defaultProps: ObjectProps = { shards: 1 };

/** What objects in tests need of a release. */
const thisLibrary = { defineObject, environment, spawnObjects };

/** Spawns {@link Lists}. */
export function spawnLists(
  system: Ref<never>,
  node: string,
  props: ObjectProps = {},
  name = 'lists',
  library = thisLibrary,
): Lists {
  const sleep = (millis: number) => new Promise<void>((resolve) => library.environment(system).after(millis, resolve));
  const methods: Methods = {
    add: (ctx, item) => (ctx.emit(item), ctx.state.push(item)),
    list: (ctx) => ctx.state,
    act(ctx, number) {
      return scripts[number]?.(ctx, { self: this, lists, node, system, sleep });
    },
  };
  const list = library.defineObject<unknown[], Methods, unknown>({ state: () => [], methods });
  const lists: Lists = library.spawnObjects(system, list, name, { ...defaultProps, replica: node !== 'z', ...props });
  return lists;
}

/** Starts a domain that ends with the test. */
export async function domainOf<Actors>(
  t: ExecutionContext,
  options: TestDomainOptions<Actors>,
): Promise<TestDomain<Actors>> {
  const domain = await testDomain(options);
  t.teardown(() => domain.stop());
  return domain;
}

/** Starts a domain with {@link Lists}. The functions of the result call from `z`. */
export async function started(
  t: ExecutionContext,
  props: ObjectProps = {},
  options: Partial<TestDomainOptions<Lists>> = {},
) {
  const domain = await domainOf(t, {
    nodes: ['a', 'z'],
    spawn: (system, node) => spawnLists(system, node, props),
    ...(props.durable && { groups: { directory: 'data' } }),
    ...options,
  });
  const lists = domain.node('z').actors;
  const act = (key: string, f: Script): Promise<unknown> => lists.of(key).act(script(f));
  const coordinator = (await domain.until(act('k', (_, { node }) => node))) as string;
  return {
    domain,
    lists,
    act,
    /** The first coordinator, and the other holders. */
    coordinator,
    cohorts: domain.nodes.map(({ name }) => name).filter((name) => name !== 'z' && name !== coordinator) as [
      string,
      string,
    ],
    list: (key: string): Promise<unknown[]> => domain.until(lists.of(key).list()),
    /** A holder's replica of the shard. */
    replica: (node = coordinator) =>
      thawedShard(hostOf(domain.node(node).system).members.get('lists+0of1')?.replica.state) as ShardState & {
        shared: Shared;
      },
    /** Expects a {@link CallFailed}. */
    fails: async (call: Promise<unknown>, code: CallFailed['code'], message: RegExp, mayHaveTakenEffect = false) => {
      const error = await t.throwsAsync(domain.until(call), { instanceOf: CallFailed, code, message });
      t.is(error.mayHaveTakenEffect, mayHaveTakenEffect);
      return error;
    },
  };
}

/** A list that gets what an observable gives, and then 'complete' or the name of its error. */
export function seen(source: Observable<unknown>): unknown[] {
  const all: unknown[] = [];
  source.subscribe({
    next: (each) => all.push(each),
    error: ({ name }: Error) => all.push(name),
    complete: () => all.push('complete'),
  });
  return all;
}

/** The results of calls. One that fails gives its code, or else its message. */
export function outcomes(calls: readonly Promise<unknown>[]): Promise<unknown[]> {
  return Promise.all(calls.map((call) => call.catch(({ code, message }: Partial<CallFailed>) => code ?? message)));
}

/** The numbers from 1. */
export function upTo(length: number): number[] {
  return Array.from({ length }, (_, i) => i + 1);
}

/** Throws an error with this message. */
export function fail(message = 'no'): never {
  throw new Error(message);
}
