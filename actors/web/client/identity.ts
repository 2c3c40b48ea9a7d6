/**
 * Who is signed in. A client cannot see cookies, and cannot tell a renewed token from another user's. So a gateway names
 * the user of each request by a *tag*, and the client compares those.
 */

/** The program's headers for one request, with names in lower case. */
export type Credentials = Readonly<Record<string, string>>;

/** What a gateway has said of a request. */
export interface Identity {
  readonly tag: string;
  readonly credentials: Credentials;
  /** True if the request had a cookie that is not among its credentials. */
  readonly hasHiddenCookie: boolean;
}

/** Undefined if the answer names no user, as that of a proxy does not. */
export function identityIn(response: Response, credentials: Credentials): Identity | undefined {
  const [tag, ...marks] = response.headers.get('gateway-user')?.split('; ') ?? [];
  if (!tag) return undefined;
  return { tag, credentials, hasHiddenCookie: marks.includes('cookie') && !('cookie' in credentials) };
}

/** True if both have the same headers. */
export function areSame(one: Credentials, other: Credentials | undefined): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** True unless these credentials suggest another user. Beside a cookie, most headers say nothing about that. */
export function mayStillHold(known: Identity, now: Credentials): boolean {
  return areSame(known.credentials, now) || (known.hasHiddenCookie && !('authorization' in now));
}

/** True if a request with these credentials would have the same user. */
export function surelyHolds(known: Identity, now: Credentials | undefined): boolean {
  if (known.tag === 'public') return true;
  if (known.hasHiddenCookie || !now || !areSame(known.credentials, now)) return false;
  // a page may have got its first cookie since
  return isBrowser() ? 'authorization' in now : Object.keys(now).length > 0;
}

/** The usual proof of a user, if the program itself sends one. */
export function tokenIn(credentials: Credentials): string | undefined {
  return credentials['authorization'] ?? credentials['cookie'];
}

/** True in a page or its worker, where `fetch` adds cookies. */
export function isBrowser(): boolean {
  return 'document' in globalThis || 'importScripts' in globalThis;
}
