/** Lets an operator continue the domain without a quorum: from the call of `forceOn` to its outcome. */
import { inspect } from 'node:util';
import { CannotForce } from '../errors/errors.js';
import { unwatched } from '../queues/deferred.js';
import { tell, type Host } from '../host/host.js';

/** `forceOn` gives up after this many timeouts of the failure detector. */
const timeoutsMax = 20;

/** Asks the core to continue the domain with these nodes. Resolves when this node is in its domain again. */
export function forceOn(host: Host, nodes: readonly string[]): Promise<void> {
  if (!areNames(nodes)) {
    return Promise.reject(
      new CannotForce(
        `forceOn takes an array of the names of all nodes that are to go on, as forceOn(['a', 'b']), not ${inspect(nodes)}`,
      ),
    );
  }
  if (host.phase !== 'running' || host.incarnation.core === undefined) {
    return Promise.reject(new CannotForce('this node is in no domain'));
  }
  if (host.forcing) return Promise.reject(new CannotForce('another call of forceOn is under way already'));
  const names = [...nodes];
  const millis = timeoutsMax * host.options.timeout;
  const timer = host.runtime.after(millis, () => {
    const why = `nothing came of it within ${millis / 1000} s: the log says what this node waits for; you can try again`;
    endForcing(host, new CannotForce(why));
  });
  const forcing = { ...unwatched(), timer };
  host.forcing = forcing;
  host.log.warn(
    `an operator asks to continue domain '${host.options.domain}' without a quorum, with ${names.join(', ')}`,
  );
  tell(host, { kind: 'force', nodes: names });
  return forcing.promise;
}

/** Callers in JavaScript can pass anything. */
function areNames(nodes: unknown): boolean {
  return Array.isArray(nodes) && nodes.length > 0 && nodes.every((name) => typeof name === 'string' && name !== '');
}

/** Ends the call of `forceOn` that is under way, if there is one: with success if `error` is undefined. */
export function endForcing(host: Host, error: Error | undefined): void {
  const { forcing } = host;
  if (!forcing) return;
  host.forcing = undefined;
  host.runtime.cancel(forcing.timer);
  if (error) forcing.reject(error);
  else forcing.resolve();
}
