/** Two packed types for tests of sends through splits. Each actor numbers what it sends, and keeps what it gets. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { multicast, read } from '../../../../actors/index.js';
import {
  type KeyedContext,
  type SpawnedSharded,
  type ShardedProps,
  spawnSharded,
} from '../../../../actors/sharding/index.js';
import { testDomain, type TestDomain } from '../../../../actors/testkit/index.js';
import { keysUpTo, placementOf } from '../../sharding/kit.js';

/** The names of the types. */
export type Type = 'left' | 'right';
/** `rounds` times, a few milliseconds apart, an actor sends its next number to all keys of a type. */
type Message = { readonly to: Type; readonly rounds: number } | { readonly from: string; readonly number: number };

interface State {
  readonly sent: number;
  readonly got: Readonly<Record<string, readonly number[]>>;
}

/** The types at one node. */
export type Types = Record<Type, SpawnedSharded<Message, State>>;
/** The props that a test may choose. */
export type Props = ShardedProps<State>;

/** The keys of both types. */
export const keys = keysUpTo(6);

/** Spawns both types. */
export function spawnTypes(system: Ref<never>, propsOf: (type: Type) => Props): Types {
  const f = ({ sent, got }: State, message: Message, ctx: KeyedContext<Message>): State => {
    if ('from' in message)
      return { sent, got: { ...got, [message.from]: [...(got[message.from] ?? []), message.number] } };
    for (const key of keys) ctx.send(types[message.to].of(key), { from: ctx.key, number: sent });
    if (message.rounds > 1) ctx.after(7, { ...message, rounds: message.rounds - 1 });
    return { sent: sent + 1, got };
  };
  const common = { initialState: { sent: 0, got: {} }, shards: 4, packed: true, immutable: true, compare: false };
  const spawn = (type: Type) => spawnSharded(system, f, type, { durable: false, ...common, ...propsOf(type) });
  const types: Types = { left: spawn('left'), right: spawn('right') };
  return types;
}

/** Lets `left` split while it sends and `right` while it receives, and crashes holders so many milliseconds later. */
export async function crashInSplit(
  t: ExecutionContext,
  durable: boolean,
  millis: number,
  victims: string,
): Promise<void> {
  const domain = await started(t, () => ({ durable }), millis + 1);
  await pour(domain, 'right', 8);
  const splits = Promise.allSettled(Object.values(domain.node('d').actors).map((type) => type.split(0)));
  await domain.advance(millis);
  if (durable) domain.losePower(...victims.split(''));
  else domain.crash(victims);
  if (victims.length > 1) for (const node of victims) domain.start(node);
  await domain.until(splits);
  await expectAll(t, domain, 'right', 8, `${victims} at ${millis} ms`);
  domain.stop();
}

/** The nodes a to c hold both types by default, and d holds none. */
export async function started(
  t: ExecutionContext,
  propsOf: (type: Type, node: string) => Props,
  seed = 1,
): Promise<TestDomain<Types>> {
  const spawn = (system: Ref<never>, node: string) =>
    spawnTypes(system, (type) => ({ replica: node !== 'd', ...propsOf(type, node) }));
  const domain = await testDomain({ nodes: 4, spawn, seed, groups: { directory: '/data' } });
  t.teardown(() => domain.stop());
  await domain.until(() => Object.values(domain.node('d').actors).every((type) => placementOf(type)?.isSettled));
  return domain;
}

/** Lets all keys of `left` begin to send. */
export async function pour(domain: TestDomain<Types>, to: Type, rounds: number): Promise<void> {
  const { left } = domain.node('d').actors;
  await domain.until(Promise.all(keys.map((key) => multicast(left.of(key), { to, rounds }).delivered)));
}

/** What each key of a type has got. */
export function gotBy(domain: TestDomain<Types>, type: Type): Promise<State['got'][]> {
  const actors = domain.node('d').actors[type];
  return domain.until(Promise.all(keys.map((key) => read(actors.of(key), ({ got }) => got))));
}

/** Checks that each key has got so many numbers from each, once and in order, and that the trace is sound. */
export async function expectAll(
  t: ExecutionContext,
  domain: TestDomain<Types>,
  type: Type,
  length: number,
  what?: string,
): Promise<void> {
  await domain.expectConverged();
  await domain.advance(1000);
  await domain.expectConverged();
  const whole = Object.fromEntries(keys.map((key) => [key, Array.from({ length }, (_, i) => i)]));
  for (const got of await gotBy(domain, type)) t.deepEqual(got, whole, what);
}
