/** A ref that is decoded before its type is spawned has no methods. A run that calls one waits for the type (rule NM2). */
import type { FullEnvironment } from '../../groups/api/index.js';
import { callFor } from '../model/call-as.js';
import { isMethodName } from '../model/define-object.js';
import { existence } from '../model/exists.js';
import { scopeOfCalls } from './stub.js';

/**
 * Gives such refs stand-ins for their methods, inside of runs. The ref may be one to plain keyed actors, and code may test
 * it for any property. So only the names that some definition has get a stand-in.
 */
export function awaitTypesOfRefs(env: FullEnvironment): void {
  env.onEarlyRef((property, actors, isProvided) => {
    const isCall =
      typeof property === 'string' ? isMethodName(property) : property === callFor || property === existence;
    const run = isCall && !env.isApplying() ? scopeOfCalls()?.run : undefined;
    if (!run) return undefined;
    const why = `a ref's type '${actors}' is not spawned in this system, or with other shards: spawn it when the process starts`;
    return () => {
      throw run.abortFor({ why, isProvided });
    };
  });
}
