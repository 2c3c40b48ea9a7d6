/** `main.js SERVER` serves the app on a free port of loopback, and prints its URL. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import * as http2 from 'node:http2';
import type { AddressInfo, Server } from 'node:net';
import type { FastifyInstance } from 'fastify';
import type { Context } from 'hono';
import { startApp } from './app.js';

type Handler = (request: Request, context: unknown) => Promise<Response>;
declare const Bun: { serve(options: typeof address & { fetch: Handler }): { port: number } };
declare const Deno: { serve(options: typeof address, fetch: Handler): { addr: { port: number } } };

const address = { hostname: '127.0.0.1', port: 0 };
const forNode = () => startApp((request: IncomingMessage) => request.headers['x-user']);
const forFetch = () => startApp((request: Request) => request.headers.get('x-user'));

async function portOf(server: Server): Promise<number> {
  await once(server.listen(address.port, address.hostname), 'listening');
  return (server.address() as AddressInfo).port;
}

async function inFastify(options: object): Promise<number> {
  const app: FastifyInstance = (await import('fastify')).default(options);
  // as slow as a store of sessions
  app.addHook('onSend', () => new Promise<void>((resolve) => setTimeout(resolve, 1)));
  await app.register(forNode().fastify);
  return Number(new URL(await app.listen({ host: address.hostname, port: address.port })).port);
}

const servers: Record<string, () => number | Promise<number>> = {
  http: () => portOf(createServer(forNode())),
  http2: () => portOf(http2.createServer(forNode())),
  express: async () => portOf(createServer((await import('express')).default().use(forNode()))),
  fastify: () => inFastify({}),
  fastify2: () => inFastify({ http2: true }),
  async hono() {
    const { Hono } = await import('hono');
    const { createAdaptorServer } = await import('@hono/node-server');
    const api = startApp((_: Request, c: Context) => c.req.header('x-user'));
    return portOf(createAdaptorServer(new Hono().all('/api/*', (c) => api.fetch(c.req.raw, c))));
  },
  bun: () => Bun.serve({ ...address, fetch: forFetch().fetch }).port,
  deno: () => Deno.serve(address, forFetch().fetch).addr.port,
};

console.log(`http://${address.hostname}:${await servers[process.argv[2] ?? '']!()}`);
