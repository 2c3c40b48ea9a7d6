/** This process as a node of the market's domain, with all types of objects. Their rules are in objects/. */
import path from 'node:path';
import { start } from 'nact';
import { groups } from 'nact-groups';
import { provide, spawnObjects } from 'nact-groups/objects';
import { account } from './objects/account.js';
import { assistant } from './objects/assistant.js';
import { chat } from './objects/chat.js';
import { departure } from './objects/departure.js';
import { listing } from './objects/listing.js';
import { order } from './objects/order.js';
import { session } from './objects/session.js';
import { wallet } from './objects/wallet.js';
import { payments, standInPayments } from './payments.js';

const { DOMAIN = 'market', DIRECTORY = 'market-data' } = process.env;

/** The parent of all objects. The three processes share the directory. */
export const system = start(
  groups({ domain: DOMAIN, directory: path.resolve(DIRECTORY), detector: { timeout: 5000 } }),
);

provide(system, payments, standInPayments);

/** The objects, for code outside of methods. */
export const market = {
  accounts: spawnObjects(system, account, 'accounts'),
  assistants: spawnObjects(system, assistant, 'assistants', { timeLimit: 60_000 }),
  chats: spawnObjects(system, chat, 'chats'),
  departures: spawnObjects(system, departure, 'departures'),
  listings: spawnObjects(system, listing, 'listings'),
  orders: spawnObjects(system, order, 'orders'),
  sessions: spawnObjects(system, session, 'sessions'),
  wallets: spawnObjects(system, wallet, 'wallets'),
};
