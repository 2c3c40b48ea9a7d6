/** With the node's option `reload`, a new gateway has the edited rules. The open pages of earlier ones must come to it. */
import type { Environment } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';

/** The streams of a gateway. */
interface Renewable {
  renew(): void;
}

/** The streams of all gateways that one node has had, oldest first. */
class GatewayStreams {
  readonly all: Renewable[] = [];
}

/** Notes a new gateway. The result renews the streams of its system's earlier ones. Undefined without `reload`. */
export function succeed(env: Environment, streams: Renewable): (() => void) | undefined {
  if (!env.reload) return undefined;
  const { all } = extensionsOf(env).get(GatewayStreams);
  const earlier = [...all];
  all.push(streams);
  return () => earlier.forEach((each) => each.renew());
}
