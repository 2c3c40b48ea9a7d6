/** Three simulated nodes for a test of a tool. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import type { Observable } from 'rxjs';
import { type TestDomain, testDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';

/** The domain, and what its nodes have opened. */
export interface Trio<T> extends Readonly<Record<'a' | 'b' | 'c', T>> {
  readonly shop: TestDomain<T>;
  /** Lets time pass until a promise has settled. */
  readonly now: <V>(promise: PromiseLike<V>) => Promise<V>;
  /** Lets time pass until a promise has rejected with an error of this name. */
  readonly fails: (promise: PromiseLike<unknown>, name: string, message?: RegExp) => Promise<Error>;
}

/** Starts nodes a, b and c, which stop when the test ends. */
export async function trio<T>(
  t: ExecutionContext,
  spawn: (system: Ref<unknown>, name: string) => T,
  options: Partial<TestDomainOptions<T>> = {},
): Promise<Trio<T>> {
  const shop = await testDomain({ ...options, spawn });
  t.teardown(() => shop.stop());
  const [a, b, c] = shop.nodes.map(({ actors }) => actors) as [T, T, T];
  const fails: Trio<T>['fails'] = (promise, name, message = /./) =>
    t.throwsAsync(shop.until(promise), { name, message });
  return { shop, a, b, c, now: (promise) => shop.until(promise), fails };
}

/** A list that grows by what an observable emits. */
export function collect<T>(source: Observable<T>): T[] {
  const all: T[] = [];
  source.subscribe((value) => all.push(value));
  return all;
}

/** The results of `f` for 0, 1, 2 and so on. */
export function times<T>(length: number, f: (n: number) => T): T[] {
  return Array.from({ length }, (_, n) => f(n));
}
