/** All that pages can see and do. Guests may look; the methods ask for a member. */
import cluster from 'node:cluster';
import { expose, gateway } from 'nact-groups/gateway';
import { z } from 'zod';
import { assistants } from './assistants.js';
import { chats, maySee } from './chats.js';
import { listings } from './listings.js';
import { orders } from './orders.js';
import { sessions } from './sessions.js';
import { userOf } from './sign-in.js';
import { system } from './system.js';
import { nameOf } from './users.js';
import { wallets } from './wallets.js';

const text = (lengthMax: number) => z.string().trim().min(1, 'Write something first.').max(lengthMax);
const title = text(80);
const price = z.number().int().min(1).max(1_000_000);
const uuid = z.uuid();
const errors = ['Refused'];

/** The gateway of this server. */
export const api = gateway(system, {
  name: `server ${cluster.worker?.id ?? 1}`,
  authenticate: userOf,
  expose: {
    // a page cannot read its cookie, so it asks who it is
    names: expose(sessions, { allow: (_user, key) => key === 'mine', watch: (_session, user) => nameOf(user) }),
    listings: expose(listings, {
      allow: (_user, key) => uuid.safeParse(key).success,
      watch: (listing) => listing,
      methods: {
        open: { input: [z.object({ title, description: text(1000), price })], errors },
        reprice: { input: [price], errors },
      },
      queries: { forSale: { index: 'forSale', range: () => ({ all: true, reverse: true }), limitMax: 24 } },
    }),
    orders: expose(orders, {
      watch: (order, { id }) => (order?.buyer === id || order?.seller === id ? order : null),
      methods: { place: { input: [price], errors } },
      queries: {
        bought: { index: 'byBuyer', range: (user) => ({ prefix: [user.id], reverse: true }) },
        sold: { index: 'bySeller', range: (user) => ({ prefix: [user.id], reverse: true }) },
      },
    }),
    wallets: expose(wallets, { allow: (user, key) => key === nameOf(user), watch: ({ dollars }) => dollars }),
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
