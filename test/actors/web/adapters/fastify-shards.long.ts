/** The checks of both session stores, for @fastify/session with shards. Each process has all sessions. */
import { canRegenerate, fastifySite } from './fastify-site.js';
import { testSessions } from './sites.js';

testSessions('Fastify', fastifySite, canRegenerate, { shards: 4, replicas: 2 });
