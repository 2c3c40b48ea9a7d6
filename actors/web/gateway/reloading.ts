/** With the node's option `reload`, a new gateway has the edited rules. The open pages of earlier ones must come to it. */
import type { Environment } from '../../groups/api/index.js';

/** The streams of a gateway. */
interface Renewable {
  renew(): void;
}

const bySystem = new WeakMap<object, Renewable[]>();

/** Notes a new gateway. The result renews the streams of its system's earlier ones. Undefined without `reload`. */
export function succeed({ reload, system }: Environment, streams: Renewable): (() => void) | undefined {
  if (!reload) return undefined;
  const earlier = bySystem.get(system) ?? [];
  bySystem.set(system, [...earlier, streams]);
  return () => earlier.forEach((each) => each.renew());
}
