/** Lets objects, tools and the gateway keep state in their node without knowing its `Host`. It is no public API. */
import { hostOf } from '../host/registry.js';
import type { Extensions } from '../host/runtime/extensions.js';
import type { Environment } from './environment.js';

/** The extensions of the node that an environment belongs to. They are still there after its system has stopped. */
export function extensionsOf({ system }: Environment): Extensions {
  return hostOf(system).extensions;
}
