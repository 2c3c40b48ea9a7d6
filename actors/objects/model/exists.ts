/** `exists`: tells a stored object from one that only shows its initial state. */
import { invalid } from '../../groups/errors/checks.js';
import type { MethodsOf } from './types.js';

/** The method by which an object's ref answers {@link exists}. */
export const existence = Symbol('existence');

/**
 * Whether an object is stored, as it is from its first change until `ctx.remove()`. It creates nothing. It sees every
 * confirmed call, and this process's earlier ones. In a method it is journaled, or takes a lock, like a `read`. Throws
 * `InvalidOption`.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
 * console.log(await exists(spawnObjects(system, counter, 'counters').of('tea'))); // false
 * ```
 */
export function exists(ref: MethodsOf<unknown>): Promise<boolean> {
  const answer = (ref as { [existence]?: () => Promise<boolean> } | undefined)?.[existence]?.();
  if (!answer) throw invalid('the argument of exists', 'the ref of an object that this process has spawned', ref);
  return answer;
}
