/**
 * The path of a `Request` without what its framework's routing settings have added. Only the framework's word counts: a second
 * spelling of a path might pass a middleware that guards a method.
 */

/** What Hono says about a request's route. */
export interface HonoRoute {
  /** Without a trailing slash, unless the app is strict. */
  readonly path?: string;
  /** In Hono 4, the pattern of the handler, with the prefixes of its apps. */
  readonly routePath?: string;
  /** The handler's place among the routes that have matched. */
  readonly routeIndex?: number;
}

/** What Hono's router has found: each matching handler with its route. */
type HonoMatches = readonly [readonly (readonly [readonly [handler: unknown, route: { readonly path: string }]])[]];

/** What matters of the configuration of a Next.js server. A shortened one has no `configFileName`. */
interface NextConfig {
  readonly configFileName?: string;
  readonly trailingSlash?: boolean;
  readonly skipTrailingSlashRedirect?: boolean;
}

/** Where Next.js keeps its servers, by their folders. */
const nextServers = Symbol.for('@next/router-server-methods');

/** The path from the gateway's base on, if the framework has put a prefix before that. */
export function routedPath(base: string, request: Request, { pathname }: URL, hono: HonoRoute | undefined): string {
  if (typeof hono?.path === 'string') return honoPath(base, pathname, hono.path, patternOf(hono));
  const { nextUrl } = request as { nextUrl?: { readonly pathname: string } };
  if (!nextUrl) return pathname;
  return redirectsToSlash() ? withoutSlash(nextUrl.pathname) : nextUrl.pathname;
}

/** The handler's pattern. Reading it throws if no route has matched, as in `app.notFound`. */
function patternOf(hono: HonoRoute): string {
  try {
    return hono.routePath ?? matchedPattern(hono);
  } catch {
    return '';
  }
}

/** Hono 5 tells the pattern only through `hono/route`, which this package cannot import. That reads the request's one symbol. */
function matchedPattern(hono: HonoRoute): string {
  const [symbol] = Object.getOwnPropertySymbols(Object.getPrototypeOf(hono));
  if (symbol === undefined) return '';
  const [matches] = Reflect.get(hono, symbol) as HonoMatches;
  return matches[hono.routeIndex ?? 0]?.[0][1].path ?? '';
}

function honoPath(base: string, given: string, routed: string, pattern: string): string {
  const whole = routed.endsWith('/') ? given : withoutSlash(given);
  const parts = whole.split('/');
  // without a base nothing tells where a prefix ends, and an app that routes by host names has parts of its own
  if (base === '' || !pattern.endsWith(`${base}/*`) || parts.length !== routed.split('/').length) return whole;
  const prefixes = pattern.slice(0, -`${base}/*`.length).split('/').length;
  return `/${parts.slice(prefixes).join('/')}`;
}

/** True if Next.js passes on only the spelling with a trailing slash. */
function redirectsToSlash(): boolean {
  const servers = Object.values(
    (globalThis as { [nextServers]?: Record<string, { nextConfig?: NextConfig }> })[nextServers] ?? {},
  );
  const redirects = ({ configFileName, trailingSlash, skipTrailingSlashRedirect }: NextConfig = {}): boolean =>
    configFileName !== undefined && trailingSlash === true && !skipTrailingSlashRedirect;
  return servers.length > 0 && servers.every(({ nextConfig }) => redirects(nextConfig));
}

function withoutSlash(path: string): string {
  return path.endsWith('/') ? path.slice(0, -1) : path;
}
