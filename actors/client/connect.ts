/** `connect`: gives a gateway's names, keys and methods the form of objects. */
import { Gateways } from './requests.js';
import { Stream } from './stream.js';
import type { CallOptions, ClientOptions, GatewayClient } from './types.js';

/**
 * Makes a client of one gateway, or of any of several. It connects when it is first used. Throws `TypeError`.
 *
 * @example
 * ```ts
 * const api = gateway(system, { authenticate: 'public', expose: { stock: expose(stock, { watch: (all) => all }) } });
 * // in the page, which imports only the type of api
 * connect<typeof api>('/api').stock.watch((all) => console.log(all['tea']));
 * ```
 */
export function connect<Gateway>(url: string | readonly string[], options: ClientOptions = {}): GatewayClient<Gateway> {
  const gateways = new Gateways(checkedUrls(url), checkedOptions(options));
  const stream = new Stream(gateways);

  const remoteOf = (name: string, key: string | undefined, given: CallOptions = {}): object => {
    const query = key === undefined ? '' : `?key=${encodeURIComponent(key)}`;
    const watch = (next?: (value: unknown) => void, error?: (error: unknown) => void): unknown => {
      const store = stream.storeOf(key === undefined ? name : `${name}/${key}`);
      if (!next) return store.live;
      const { signal } = given;
      const stop = signal?.aborted ? () => undefined : store.observe({ next, ...(error && { error }) });
      signal?.addEventListener('abort', stop);
      return () => (signal?.removeEventListener('abort', stop), stop());
    };
    const own = { watch, read: () => gateways.ask(name + query, undefined, given) };
    const methodOf =
      (method: string) =>
      (...args: unknown[]) =>
        gateways.ask(`${name}/${encodeURIComponent(method)}${query}`, args, given);
    if (key !== undefined) return withAnyName(own, methodOf);
    return { ...own, of: (each: unknown, its?: CallOptions) => remoteOf(name, checkedKey(each), its) };
  };
  const close = (): void => (gateways.close(), stream.close());
  return withAnyName({ status: stream.status.live, close }, (name) =>
    remoteOf(name, undefined),
  ) as GatewayClient<Gateway>;
}

/** Promises and JSON must find nothing in such an object. */
function withAnyName(own: object, make: (name: string) => unknown): object {
  const get = (_: object, name: string | symbol): unknown =>
    typeof name === 'symbol' || name in own || name === 'then' || name === 'toJSON'
      ? Reflect.get(own, name)
      : make(name);
  return new Proxy(own, { get });
}

function checkedKey(key: unknown): string {
  if (typeof key !== 'string') throw new TypeError(`a key must be a string, not ${String(key)}`);
  return key;
}

function checkedUrls(given: string | readonly string[]): string[] {
  const page = (globalThis as { location?: { href: string } }).location?.href;
  const urls = [given].flat().map((url) => {
    try {
      const { protocol, href } = new URL(url, page);
      if (url && /^https?:$/.test(protocol)) return href.replace(/\/+$/, '');
    } catch {
      // the next line says what is wanted
    }
    throw new TypeError(`connect needs a URL such as 'http://localhost:8080/api', not '${url}'`);
  });
  if (urls.length === 0) throw new TypeError('connect needs at least one URL');
  return urls;
}

function checkedOptions(options: ClientOptions): ClientOptions {
  const [known, { timeout = 60_000 }] = [['headers', 'credentials', 'timeout'], options];
  for (const name of Object.keys(options))
    if (!known.includes(name)) throw new TypeError(`connect has no option '${name}'; it has ${known.join(', ')}`);
  if (typeof timeout !== 'number' || !(timeout > 0))
    throw new TypeError(`timeout must be a number of milliseconds above 0, not ${String(timeout)}`);
  return options;
}
