/** All that pages can see and do. Guests may look; the methods ask for a member. */
import cluster from 'node:cluster';
import { expose, gateway } from 'nact-groups/gateway';
import { z } from 'zod';
import { assistants } from './assistants.js';
import { catalogs } from './catalogs.js';
import { chats, maySee } from './chats.js';
import { listings } from './listings.js';
import { userOf } from './sign-in.js';
import { system } from './system.js';
import { nameOf } from './users.js';

const text = (lengthMax: number) => z.string().trim().min(1, 'Write something first.').max(lengthMax);
const title = text(80);
const price = z.number().int().min(1).max(1_000_000);
const errors = ['Refused'];

/** The gateway of this server. */
export const api = gateway(system, {
  name: `server ${cluster.worker?.id ?? 1}`,
  authenticate: userOf,
  expose: {
    catalogs: expose(catalogs, {
      allow: (_user, key) => key === 'all',
      watch: ({ newest }, user) => ({ newest, me: nameOf(user) }),
      methods: { sell: { input: [z.object({ title, description: text(1000), price })], errors } },
    }),
    listings: expose(listings, {
      watch: (listing) => listing,
      methods: { reprice: { input: [price], errors } },
    }),
    chats: expose(chats, {
      events: maySee,
      presence: { input: z.object({ isTyping: z.boolean() }), user: nameOf },
      methods: { recent: { input: [] }, say: { input: [text(500)], errors }, offer: { input: [price], errors } },
    }),
    assistants: expose(assistants, {
      allow: (user, key) => key === nameOf(user),
      methods: { draft: { input: [title] } },
    }),
  },
});

/** The page's client takes its types from this. */
export type Api = typeof api;
