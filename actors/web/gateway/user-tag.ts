/** Tells a client whose request it has made, so that it notices when another user signs in. */
import { hash } from 'node:crypto';
import type { User } from '../../objects/index.js';
import type { Exchange } from './exchange.js';

const header = 'gateway-user';

/** The user of a public gateway. */
export const everybody: User = Object.freeze({ id: '' });

/** Stands for a user at every gateway. An id may be private, and need not fit into a header. */
export function tagOf({ id }: User): string {
  return id === '' ? 'public' : hash('sha256', `${header} ${id}`, 'base64url').slice(0, 16);
}

/** Also says whether the request had a cookie, which a page cannot see. */
export function tellTag(exchange: Exchange, tag: string): void {
  exchange.setHeader(header, exchange.header('cookie') ? `${tag}; cookie` : tag);
  if (exchange.header('origin') !== undefined) exchange.appendHeader('access-control-expose-headers', header);
}
