/** The site of sites.ts with Fastify. */
import { createRequire } from 'node:module';
import cookies from '@fastify/cookie';
import session from '@fastify/session';
import Fastify from 'fastify';
import { FastifySessionStore } from '../../../../actors/web/adapters/fastify-session.js';
import { handlers, type OpenSite, visitOf } from './sites.js';

const secret = 'a secret of at least 32 characters';
const { version } = createRequire(import.meta.url)('@fastify/session/package.json') as { version: string };
/** Before version 11 the plugin leaves the old session in the store when it regenerates. */
export const canRegenerate = parseInt(version) >= 11;

/** Starts the site with Fastify. */
export const fastifySite: OpenSite = async (t, node, options) => {
  const store = new FastifySessionStore(node, { ...options, name: 'sessions' });
  const app = Fastify().register(cookies);
  await app.register(session, { store, secret, cookie: { secure: false }, saveUninitialized: false });
  app.get<{ Params: { handler: string } }>('/:handler', async (request) => {
    await handlers[Number(request.params.handler)]?.(visitOf(request, (method) => request.session[method]()));
    return '';
  });
  return {
    store,
    async request(cookie, handle) {
      const response = await app.inject({ url: `/${handlers.push(handle) - 1}`, headers: { cookie } });
      t.is(response.body, '');
      return response.cookies.map(({ name, value }) => `${name}=${encodeURIComponent(value)}`)[0] ?? cookie;
    },
  };
};
