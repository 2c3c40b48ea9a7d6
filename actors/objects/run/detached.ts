/** `detached`: code that a method sets off, but that is no part of it. */
import { checkFunction } from '../../groups/errors/checks.js';
import { scopes } from './run.js';

/**
 * Calls `action` as no part of the method that is running, with all callbacks that it creates. Use it in what a module
 * shares among methods, such as a batcher or a lazy connection. Its calls of objects are ordinary calls: no journal has
 * them, and they go on when that method has failed.
 *
 * @example
 * ```ts
 * const tallies = spawnObjects(system, defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } }), 'tallies');
 * const onMessage = () => detached(() => tallies.of('all').add());
 * ```
 */
export function detached<Result>(action: () => Result): Result {
  checkFunction('the argument of detached', action);
  return scopes.run(undefined, action);
}
