/** Keeps the pages of other sites out: a browser would send them its user's cookies. */
import { invalid } from '../../groups/errors/checks.js';
import type { Exchange } from './exchange.js';
import { Problem, quoted } from './problem.js';

/** `URL.origin` is `null` for the schemes of apps. */
function originOf({ protocol, host }: URL): string {
  return `${protocol}//${host}`;
}

/** Throws `InvalidOption` unless each is an origin as browsers write it. */
export function checkOrigins(origins: unknown): void {
  const isOrigin = (each: unknown) =>
    typeof each === 'string' && URL.canParse(each) && !each.includes('*') && each === originOf(new URL(each));
  if (!Array.isArray(origins) || !origins.every(isOrigin))
    throw invalid('origins', "an array such as ['https://shop.example'], without paths or wildcards", origins);
}

/** Throws a {@link Problem} for a page of a site that is not listed. For a listed one it sets the headers of CORS. */
export function checkSite(
  exchange: Pick<Exchange, 'method' | 'header' | 'setHeader' | 'appendHeader'>,
  origins: readonly string[],
): void {
  const origin = exchange.header('origin');
  if (origin !== undefined && origins.includes(origin)) {
    exchange.setHeader('access-control-allow-origin', origin);
    exchange.setHeader('access-control-allow-credentials', 'true');
    if (exchange.method !== 'OPTIONS') return exchange.appendHeader('access-control-expose-headers', 'retry-after');
    exchange.setHeader('access-control-allow-headers', exchange.header('access-control-request-headers') ?? '');
    return exchange.setHeader('access-control-max-age', '7200');
  }
  const site = exchange.header('sec-fetch-site');
  // browsers send Sec-Fetch-Site only by HTTPS and to localhost, and other programs send neither header
  const isOwn = site
    ? site === 'same-origin' || site === 'none'
    : origin === undefined || (URL.canParse(origin) && new URL(origin).host === exchange.header('host'));
  if (isOwn) return;
  const remedy = 'list it in origins, or let the proxy pass the header Host on';
  throw new Problem('other-site', `a page of ${quoted(origin ?? 'another site')} may not use this: ${remedy}`);
}
