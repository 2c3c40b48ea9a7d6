/** All that pages can see and do. Guests may look; the methods ask for a member. */
import cluster from 'node:cluster';
import { expose, gateway } from 'nact-groups/gateway';
import type { User } from 'nact-groups/objects';
import { z } from 'zod';
import { Refused, TooLittleMoney } from './errors.js';
import { market, system } from './market.js';
import { maySee } from './objects/chat.js';
import { userOf } from './sign-in.js';

const text = (lengthMax: number) => z.string().trim().min(1, 'Write something first.').max(lengthMax);
const title = text(80);
const price = z.number().int().min(1).max(1_000_000);
const uuid = z.uuid();
const errors = [Refused, TooLittleMoney];
const nameOf = (user: User) => user.account ?? null;
const isOwn = (user: User, key: string) => key === user.account;
const isListing = (_user: User, key: string) => uuid.safeParse(key).success;

/** The gateway of this server. */
export const api = gateway(system, {
  name: `server ${cluster.worker?.id ?? 1}`,
  authenticate: userOf,
  expose: {
    // a page cannot read its cookie, so it asks who it is
    names: expose(market.sessions, { allow: (_user, key) => key === 'mine', watch: (_session, user) => nameOf(user) }),
    accounts: expose(market.accounts, {
      allow: isOwn,
      watch: ({ payment }) => payment ?? null,
      methods: { addMoney: { input: [price], errors } },
    }),
    listings: expose(market.listings, {
      allow: isListing,
      watch: (listing) => listing,
      methods: {
        open: { input: [z.object({ title, description: text(1000), price })], errors },
        reprice: { input: [price], errors },
      },
      queries: { forSale: { index: 'forSale', range: () => ({ all: true, reverse: true }), limitMax: 24 } },
    }),
    orders: expose(market.orders, {
      // an order has the key of its listing. Anybody may place it, and only its buyer and its seller see it
      allow: isListing,
      watch: (order, { id }) => (order?.buyer === id || order?.seller === id ? order : null),
      methods: { place: { input: [price], errors } },
      queries: {
        bought: { index: 'byBuyer', range: (user) => ({ prefix: [user.id], reverse: true }) },
        sold: { index: 'bySeller', range: (user) => ({ prefix: [user.id], reverse: true }) },
      },
    }),
    wallets: expose(market.wallets, { allow: isOwn, watch: ({ dollars }) => dollars }),
    chats: expose(market.chats, {
      allow: isListing,
      events: maySee,
      presence: { input: z.object({ isTyping: z.boolean() }), user: nameOf },
      methods: {
        history: { input: [z.number().optional()] },
        say: { input: [text(500)], errors },
        offer: { input: [price], errors },
      },
    }),
    assistants: expose(market.assistants, {
      allow: isOwn,
      methods: { draft: { input: [title] } },
    }),
  },
});

/** The page's client takes its types from this. */
export type Api = typeof api;
