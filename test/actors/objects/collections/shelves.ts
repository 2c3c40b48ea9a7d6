/** Objects with two collections, whose method `act` runs what a test gives it. The node `z` only calls. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { environment } from '../../../../actors/index.js';
import {
  type Caller,
  callAs,
  collection,
  defineObject,
  type ObjectContext,
  type ObjectProps,
  spawnObjects,
} from '../../../../actors/objects/index.js';
import type { ShardState } from '../../../../actors/sharding/shard/state.js';
import type { TestDomainOptions } from '../../../../actors/testkit/index.js';
import { thawed } from '../cold/thaw.js';
import { domainOf } from '../scripted.js';

const collections = { a: collection(), ab: collection() };

/** What a script has of the process that runs it. */
interface Here {
  readonly node: string;
  readonly sleep: (millis: number) => Promise<void>;
  readonly call: (key: string, f: Script) => Promise<unknown>;
}

/** The body of a method. */
export type Script = (ctx: ObjectContext<number, string, typeof collections>, here: Here) => unknown;

const scripts: Script[] = [];

/** The argument with which `act` runs this function. */
export function script(f: Script): number {
  return scripts.includes(f) ? scripts.indexOf(f) : scripts.push(f) - 1;
}

function spawnShelves(system: Ref<never>, node: string, props: ObjectProps) {
  const here: Here = {
    node,
    sleep: (millis) => new Promise((resolve) => environment(system).after(millis, resolve)),
    call: (key, f) => shelves.of(key).act(script(f)),
  };
  const shelf = defineObject({
    state: () => 0,
    emits: '',
    collections,
    methods: { act: (ctx, number: number, _note?: string) => scripts[number]?.(ctx, here) },
  });
  const shelves = spawnObjects(system, shelf, 'shelves', { shards: 1, replica: node !== 'z', ...props });
  return shelves;
}

/** Starts three holders and a caller. `run` waits for what `act` only begins. */
export async function started(
  t: ExecutionContext,
  props: ObjectProps = {},
  options: Omit<TestDomainOptions<never>, 'spawn'> = {},
) {
  const domain = await domainOf(t, {
    nodes: ['a', 'b', 'c', 'z'],
    spawn: (system, node) => spawnShelves(system, node, props),
    ...options,
    groups: { ...(props.durable && { directory: 'data' }), ...options.groups },
  });
  const shelves = domain.node('z').actors;
  const act = (f: Script, key = 'k'): Promise<unknown> => shelves.of(key).act(script(f));
  const run = (f: Script, key?: string): Promise<unknown> => domain.until(act(f, key));
  /** Each call of the result is a try of one call. */
  const keyed = (f: Script, caller: Caller = {}, key = 'k'): (() => Promise<unknown>) => {
    const number = script(f);
    return () => domain.until(callAs(shelves.of(key), { idempotencyKey: `call ${number}`, ...caller }).act(number));
  };
  const coordinator = () => run((_, { node }) => node, 'other') as Promise<string>;
  const shared = () => {
    const holder = domain.nodes.find(({ name }) => name !== 'z')!;
    return thawed((hostOf(holder.system).members.get('shelves+0of1')!.replica.state as ShardState).shared)!;
  };
  const itemKeys = (): string[] => shared().items?.flatMap(({ keys }) => keys) ?? [];
  return { domain, shelves, act, run, keyed, coordinator, shared, itemKeys };
}
