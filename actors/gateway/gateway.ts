/** `gateway`: checks the options, and mounts a server in `node:http`, Express and Fastify. */
import type { IncomingMessage, Server as HttpServer, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Ref } from 'nact';
import { environment } from '../index.js';
import { checkName, checkOptions, invalid } from '../common/checks.js';
import { limitsIn } from './budget.js';
import { Exposure } from './exposing.js';
import { split } from './input.js';
import { NodeExchange } from './mounts/node.js';
import { openApiOf } from './openapi.js';
import { checkOrigins } from './origins.js';
import { Problem, quoted } from './problem.js';
import { Server, type Settings } from './serving.js';
import type { Exposed } from './rules.js';
import type { Gateway, GatewayOptions } from './types.js';

/** What the wire and the client need for themselves. */
const reserved = ['watch', 'status', 'close', 'then'];

/** What the plugin needs of Fastify. */
interface Fastify {
  readonly prefix: string;
  readonly server: HttpServer;
  removeAllContentTypeParsers(): void;
  addContentTypeParser(type: string, parse: () => Promise<void>): void;
  addHook(name: 'preClose', run: () => Promise<void>): void;
  all(path: string, handle: (request: FastifyRequest, reply: FastifyReply) => void): void;
}
type FastifyRequest = { readonly raw: IncomingMessage; readonly params: { readonly method?: string } };
type FastifyReply = { readonly raw: ServerResponse; hijack(): void; getHeaders(): Record<string, string | undefined> };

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
): Gateway<Api> {
  const [env, settings] = [environment(system), settingsOf(options as GatewayOptions<object, unknown>)];
  const { base = '/api' } = options;
  if (typeof base !== 'string' || !/^(\/[\w.~-]+)*$/.test(base))
    throw invalid('base', "a path such as '/api', or ''", base);
  const server = new Server(env, settings);
  const close = (): void => server.close();
  env.onStop(close);
  env.onLeave(() => void close());

  const handle = (request: IncomingMessage, response: ServerResponse, next?: () => void): void => {
    const [whole, query] = partsOf(request);
    // Express has taken the path of the mount away
    const prefix = (request as { baseUrl?: string }).baseUrl ? '/' : `${base}/`;
    const path = whole.startsWith(prefix) ? whole.slice(prefix.length) : '';
    if (path === 'watch' || settings.exposures.has(split(path)[0]))
      return server.serve(new NodeExchange(request, response, query), path, request);
    if (next) next();
    else if (!response.headersSent)
      new NodeExchange(request, response, query).answer(
        new Problem('not-found', `nothing is exposed at ${quoted(whole)}`),
      );
  };
  const fastify = async (given: unknown): Promise<void> => {
    const app = given as Fastify;
    // the gateway reads bodies itself, within its own limits
    app.removeAllContentTypeParsers();
    app.addContentTypeParser('*', async () => undefined);
    const sockets = new Set<Socket>();
    for (const event of ['connection', 'secureConnection'])
      app.server.on(event, (socket: Socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
    app.addHook('preClose', async () => {
      close();
      // clients open connections ahead of need, and the server would wait for their first request
      for (const socket of sockets) if (socket.bytesRead === 0) socket.destroy();
    });
    const mount = (name: string, rest = ''): void =>
      app.all(`${app.prefix ? '' : base}/${name}${rest}`, (request, reply) => {
        const { raw, params } = request;
        for (const [header, value] of Object.entries(reply.getHeaders())) reply.raw.setHeader(header, value ?? '');
        reply.hijack();
        server.serve(
          new NodeExchange(raw, reply.raw, partsOf(raw)[1]),
          rest ? `${name}/${params.method ?? ''}` : name,
          request,
        );
      });
    mount('watch');
    for (const name of settings.exposures.keys()) for (const rest of ['', '/:method']) mount(name, rest);
  };
  return Object.assign(handle, { fastify, close, openApi: openApiOf.bind(undefined, settings.exposures, base) });
}

function partsOf({ url = '' }: IncomingMessage): [path: string, query: string] {
  const mark = url.indexOf('?');
  return mark < 0 ? [url, ''] : [url.slice(0, mark), url.slice(mark + 1)];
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
  }
  checkOrigins(origins);
  if (name !== undefined) checkName('name', name);
  return { authenticate, exposures, origins, name, limits: limitsIn(limits) };
}
