/** Actors and helpers that the tests of `ctx.send` and `ctx.after` share. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import {
  explain,
  type GroupRef,
  read,
  type ReplicatedContext,
  type ReplicatedProps,
  spawnReplicated,
} from '../../../../actors/index.js';
import { testDomain, type TestDomain, type TestDomainOptions } from '../../../../actors/testkit/index.js';

/** A message that an actor has got, with its place and time. */
export interface Got {
  readonly message: unknown;
  readonly position: number;
  readonly time: number;
}

/** An actor that keeps all its messages. */
export type Recorder = GroupRef<unknown, Got[]>;

/** The context of a {@link Recorder}. */
export type Ctx = ReplicatedContext<unknown>;

/** Spawns a {@link Recorder}, which also calls `act` with each message. */
export function recorder(
  system: Ref<never>,
  name: string,
  act?: (message: never, ctx: ReplicatedContext<unknown>) => unknown,
  props: ReplicatedProps<Got[], unknown> = {},
): Recorder {
  const keep = (got: Got[], message: unknown, ctx: ReplicatedContext<unknown>): Got[] | Promise<Got[]> => {
    const done = () => (got.push({ message, position: ctx.position, time: ctx.time }), got);
    const acting = act?.(message as never, ctx);
    return acting instanceof Promise ? acting.then(done) : done();
  };
  return spawnReplicated(system, keep, name, { initialState: [], durable: false, ...props });
}

/** Starts a domain that ends with the test. */
export async function started<Actors>(
  t: ExecutionContext,
  options: TestDomainOptions<Actors>,
): Promise<TestDomain<Actors>> {
  const domain = await testDomain(options);
  t.teardown(() => domain.stop());
  return domain;
}

/** What a recorder has got so far. */
export function gotBy(domain: TestDomain<unknown>, ref: Recorder): Promise<Got[]> {
  return domain.until(read(ref, (got) => [...got]));
}

/** The messages that a recorder has got so far. */
export async function messagesOf(domain: TestDomain<unknown>, ref: Recorder): Promise<unknown[]> {
  return (await gotBy(domain, ref)).map(({ message }) => message);
}

/** Waits until a source has applied what its node has sent, and its targets have confirmed all. */
export async function drained(domain: TestDomain<unknown>, source: Recorder): Promise<void> {
  await domain.until(read(source, () => undefined));
  await domain.until(() => explain(source).sends === undefined);
}

/** The numbers from 1. */
export function upTo(last: number): number[] {
  return Array.from({ length: last }, (_, i) => i + 1);
}
