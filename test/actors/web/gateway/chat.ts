/** A chat on some servers of one domain, for the tests of what pages follow live. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { z } from 'zod';
import { type ClientOptions, connect } from '../../../../actors/web/client/index.js';
import { expose, gateway, type GatewayLimits } from '../../../../actors/web/gateway/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { userOf } from './asking.js';
import { listening, startSite } from './site.js';

const room = defineObject({
  state: () => ({ lines: [] as string[] }),
  emits: {} as { text: string; to: string | undefined },
  methods: {
    say: (ctx, text: string, to?: string) => ctx.emit({ text, to }),
    write: (ctx, lines: string[]) => void (ctx.state.lines = lines),
  },
});

/** What a test may change while the servers run. */
class Hooks {
  nameOf = (id: string): string => id.toUpperCase();
  allow = (id: string, key: string): boolean => key !== 'private' || id === 'ann';
  /** A middleware. It returns true if the gateway shall not get the request. */
  intercept = (_request: IncomingMessage, _response: ServerResponse, _server: number): unknown => false;
}

function spawnChat(system: Ref<never>, name: string, limits: GatewayLimits, hooks: Hooks) {
  const rooms = spawnObjects(system, room, 'rooms', { shards: 1 });
  const exposed = {
    rooms: expose(rooms, {
      allow: ({ id }, key) => hooks.allow(id, key),
      watch: ({ lines }) => lines,
      events: ({ text, to }, { id }) => (to ?? id) === id && text,
      presence: { input: z.string(), user: ({ id }) => hooks.nameOf(id) },
      methods: { say: { input: [z.string()] } },
    }),
    whispers: expose(rooms, { allow: () => true, events: ({ to }, { id }) => to === id }),
    greetings: expose(rooms, { allow: () => true, events: ({ text }, { id }) => `${text} ${id}` }),
    kinds: expose(rooms, {
      allow: () => true,
      events: ({ text, to }): { text: string } | { to: string } => (to ? { to } : { text }),
    }),
    marked: expose(rooms, { allow: () => true, events: (event, { id }) => Object.assign(event, { [id]: 'secret' }) }),
    broken: expose(rooms, { allow: () => true, events: async () => false }),
  };
  return { rooms, api: gateway(system, { authenticate: userOf, expose: exposed, name, limits }) };
}

/** Starts so many servers. Each gateway's name is its index. */
export async function startChat(t: ExecutionContext, count = 1, limits: GatewayLimits = {}) {
  const hooks = new Hooks();
  const sites = await startSite(t, {}, ['a', 'b', 'c'].slice(0, count));
  const servers = await Promise.all(
    sites.map(async ({ system, log }, index) => {
      const { rooms, api } = spawnChat(system, String(index), limits, hooks);
      const server = createServer((request, response) => {
        if (!hooks.intercept(request, response, index)) api(request, response);
      });
      await rooms.ready();
      return { system, log, rooms, api, server, url: `${await listening(t, server)}/api` };
    }),
  );
  const first = servers[0]!;
  const clientOf = (user: string, options: ClientOptions = {}, urls = servers.map(({ url }) => url)) => {
    const client = connect<typeof first.api>(urls, { headers: { 'x-user': user }, ...options });
    t.teardown(client.close);
    return client;
  };
  const cut = (): void => servers.forEach(({ server }) => server.closeAllConnections());
  return { ...first, hall: first.rooms.of('hall'), servers, hooks, clientOf, cut };
}
