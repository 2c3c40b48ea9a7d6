/** Tells a client whose request it has made, so that it notices when another user signs in. */
import { createHash } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import type { User } from '../objects/index.js';

const header = 'gateway-user';

/** Stands for a user at every gateway. An id may be private, and need not fit into a header. */
export function tagOf({ id }: User): string {
  return id === '' ? 'public' : createHash('sha256').update(`${header} ${id}`).digest().toString('base64url', 0, 12);
}

/** Also says whether the request had a cookie, which a page cannot see. */
export function tellTag(response: ServerResponse, tag: string): void {
  const { cookie, origin } = response.req.headers;
  response.setHeader(header, cookie ? `${tag}; cookie` : tag);
  if (origin === undefined) return;
  const others = response.getHeader('access-control-expose-headers') ?? [];
  response.setHeader('access-control-expose-headers', [others, header].flat().join(', '));
}
