/** `gateway`: checks the options, and gives a server to each mount. */
import type { IncomingMessage } from 'node:http';
import type { Ref } from 'nact';
import { environment, InvalidOption } from '../../groups/api/index.js';
import { checkName, checkOptions, invalid } from '../../groups/errors/checks.js';
import { limitsIn } from './budget.js';
import { Exposure } from './exposing.js';
import { mountInFastify } from './mounts/fastify.js';
import { serveFetch } from './mounts/fetch.js';
import { serveNode } from './mounts/node.js';
import { openApiOf } from './openapi.js';
import { checkOrigins } from './origins.js';
import { Server, type Settings } from './serving.js';
import type { Exposed } from './rules.js';
import type { PortableGateway, GatewayOptions } from './types.js';

/** What the wire and the client need for themselves. */
const reserved = ['watch', 'status', 'close', 'then'];

/**
 * Serves what `expose` lists over HTTP. Each process may have a gateway, and clients may use any. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * const api = gateway(system, { authenticate: 'public', expose: { stock: expose(stock, { watch: (all) => all['tea'] }) } });
 * createServer(api).listen(8080); // curl localhost:8080/api/stock
 * ```
 */
export function gateway<Api extends Record<string, Exposed>, Request = IncomingMessage>(
  system: Ref<never>,
  options: GatewayOptions<Api, Request>,
): PortableGateway<Api> {
  const [env, settings] = [environment(system), settingsOf(options as GatewayOptions<object, unknown>)];
  const { base = '/api' } = options;
  if (typeof base !== 'string' || !/^(\/[\w.~-]+)*$/.test(base))
    throw invalid('base', "a path such as '/api', or ''", base);
  const server = new Server(env, settings);
  const close = (): void => server.close();
  env.onStop(close);
  env.onLeave(() => void close());

  const names = new Set(['watch', ...settings.exposures.keys()]);
  const mounted = { base, names, close, serve: server.serve.bind(server) };
  return Object.assign(serveNode.bind(undefined, mounted), {
    fetch: serveFetch.bind(undefined, mounted),
    fastify: async (app: unknown) => mountInFastify(mounted, app),
    close,
    openApi: openApiOf.bind(undefined, settings.exposures, base),
  });
}

function settingsOf(options: GatewayOptions<object, unknown>): Settings {
  checkOptions('gateway', options, ['authenticate', 'expose', 'base', 'origins', 'name', 'limits']);
  const { authenticate, expose, origins = [], name, limits = {} } = options;
  if (authenticate !== 'public' && typeof authenticate !== 'function')
    throw invalid('authenticate', "a function that returns the user, or 'public' to let everybody in", authenticate);
  if (typeof expose !== 'object' || expose === null) throw invalid('expose', 'an object of names', expose);
  const exposures = new Map(Object.entries(expose) as [string, Exposure][]);
  for (const [each, exposure] of exposures) {
    if (!/^[a-z][\w-]*$/i.test(each) || reserved.includes(each))
      throw invalid('a name in expose', `a word of letters, digits, - and _, and none of ${reserved.join(', ')}`, each);
    if (!(exposure instanceof Exposure)) throw invalid(`expose.${each}`, 'a result of expose(target, rules)', exposure);
    if (authenticate !== 'public' && !exposure.rules.allow) throw lackOfAllow(each, exposure);
  }
  checkOrigins(origins);
  if (name !== undefined) checkName('name', name);
  return { authenticate, exposures, origins, name, limits: limitsIn(limits) };
}

/** Signing in says who a user is, not what the user may reach. So no name is open to all users by omission. */
function lackOfAllow(name: string, { source }: Exposure): InvalidOption {
  const rule = source.hasKeys ? '(user, key) => key === user.id' : "(user) => user.id === 'ann'";
  return new InvalidOption(
    `expose.${name} needs the rule allow, since this gateway signs users in: say who may use it, as in allow: ${rule}, ` +
      'or open it to every user with allow: () => true',
  );
}
