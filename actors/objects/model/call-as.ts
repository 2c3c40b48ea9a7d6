/** `callAs`: calls for a user, and calls that any process may repeat. */
import { checkFunction, checkName, checkOptions, invalid, invalidData } from '../../groups/errors/checks.js';
import type { Caller, MethodsOf, Results } from './types.js';

/** The method by which an object's ref makes a call for the caller of `callAs`. */
export const callFor = Symbol('callFor');

/** A ref that makes calls for a {@link Caller}. */
export interface Callable {
  [callFor](method: string, args: readonly unknown[], caller: Caller): Promise<unknown>;
}

/**
 * An object's methods, called for a user or with an idempotency key. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
 * const tea = spawnObjects(system, counter, 'counters').of('tea');
 * await callAs(tea, { user: { id: 'ann' }, idempotencyKey: 'order 17' }).add(5); // once, however often it is repeated
 * ```
 */
export function callAs<Methods>(ref: MethodsOf<Methods>, caller: Caller): Results<Methods> {
  const callable = ref as Partial<Callable> | undefined;
  if (!callable?.[callFor])
    throw invalid('the first argument of callAs', 'the ref of an object that this process has spawned', ref);
  checkOptions('callAs', caller, [
    'user',
    'idempotencyKey',
    'fingerprint',
    'isRepetition',
    'onlyRecalls',
    'serial',
    'onProgress',
    'progressAfter',
  ]);
  if (caller.user !== undefined && typeof caller.user?.id !== 'string')
    throw invalidData('user', 'an object whose id is a string', caller.user);
  if (caller.idempotencyKey !== undefined || caller.onlyRecalls) checkName('idempotencyKey', caller.idempotencyKey);
  for (const name of ['fingerprint', 'serial', 'progressAfter'] as const)
    if (caller[name] !== undefined && typeof caller[name] !== 'string')
      throw invalidData(name, 'a string', caller[name]);
  if (caller.onProgress !== undefined) checkFunction('onProgress', caller.onProgress);
  const get = (_: object, name: string | symbol) =>
    typeof name === 'string' && name !== 'then'
      ? (...args: unknown[]) => (callable as Callable)[callFor](name, args, caller)
      : undefined;
  return new Proxy({}, { get }) as Results<Methods>;
}
