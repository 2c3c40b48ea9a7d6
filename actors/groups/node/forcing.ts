/** Lets an operator continue the domain without a quorum: from the call of `forceOn` to its outcome. */
import { inspect } from 'node:util';
import { CannotForce } from '../errors/errors.js';
import { unwatched, type Deferred } from '../queues/deferred.js';
import { tell, type Host } from '../host/host.js';
import type { Timer } from '../host/runtime/runtime.js';

/** `forceOn` gives up after this many timeouts of the failure detector. */
const timeoutsMax = 20;

/** The call of `forceOn` that is under way at a node, if there is one. It is an extension of the node. */
class Forcing {
  call: (Deferred & { readonly timer: Timer }) | undefined;
}

/** Asks the core to continue the domain with these nodes. Resolves when this node is in its domain again. */
export function forceOn(host: Host, nodes: readonly string[]): Promise<void> {
  if (!areNames(nodes)) {
    return Promise.reject(
      new CannotForce(
        `forceOn takes an array of the names of all nodes that are to go on, as forceOn(['a', 'b']), not ${inspect(nodes)}`,
      ),
    );
  }
  if (host.life.phase !== 'running' || host.incarnation.core === undefined) {
    return Promise.reject(new CannotForce('this node is in no domain'));
  }
  const forcing = host.extensions.get(Forcing);
  if (forcing.call) return Promise.reject(new CannotForce('another call of forceOn is under way already'));
  const names = [...nodes];
  const millis = timeoutsMax * host.options.timeout;
  const timer = host.runtime.after(millis, () => {
    const why = `nothing came of it within ${millis / 1000} s: the log says what this node waits for; you can try again`;
    endForcing(host, new CannotForce(why));
  });
  const call = { ...unwatched(), timer };
  forcing.call = call;
  host.log.warn(
    `an operator asks to continue domain '${host.options.domain}' without a quorum, with ${names.join(', ')}`,
  );
  tell(host, { kind: 'force', nodes: names });
  return call.promise;
}

/** Callers in JavaScript can pass anything. */
function areNames(nodes: unknown): boolean {
  return Array.isArray(nodes) && nodes.length > 0 && nodes.every((name) => typeof name === 'string' && name !== '');
}

/** Ends the call of `forceOn` that is under way, if there is one: with success if `error` is undefined. */
export function endForcing(host: Host, error: Error | undefined): void {
  const forcing = host.extensions.get(Forcing);
  const { call } = forcing;
  if (!call) return;
  forcing.call = undefined;
  host.runtime.cancel(call.timer);
  if (error) call.reject(error);
  else call.resolve();
}
