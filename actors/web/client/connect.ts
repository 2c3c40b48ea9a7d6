/** `connect`: gives a gateway's names, keys and methods the form of objects. */
import { Calls } from './calls.js';
import { Gateways } from './gateways.js';
import { bodyOf } from './json.js';
import { type Place, place } from './place.js';
import { withProgress } from './progress.js';
import { Stream } from './stream.js';
import type { CallOptions, ClientOptions, GatewayClient } from './types.js';
import { forgetUser } from './user-changed.js';

/** A key that takes more of a URL travels in the body. Proxies take about 8,000 characters. */
const queryLengthMax = 7000;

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
  const calls = new Calls(gateways);
  const stream = new Stream(gateways, calls);

  const remoteOf = (name: string, key: string | undefined, given: CallOptions = {}): object => {
    const { signal } = given;
    const inUrl = key === undefined ? '' : `key=${encodeURIComponent(key)}`;
    const inBody = inUrl.length > queryLengthMax ? [key] : [];
    const pathOf = (method: string): string =>
      `${name}/${encodeURIComponent(method)}?${inBody.length > 0 ? 'key-in-body' : inUrl}&v=2`;
    const here: Place = {
      storeOf: (suffix) => stream.storeOf(key === undefined ? name + suffix : `${name}${suffix}/${key}`),
      observe(suffix, next, error) {
        const store = here.storeOf(suffix);
        if (!next) return store.live;
        const stop = signal?.aborted ? () => undefined : store.observe({ next, error });
        signal?.addEventListener('abort', stop);
        return () => (signal?.removeEventListener('abort', stop), stop());
      },
      ask: (method, args, until) => calls.ask(pathOf(method), bodyOf([...inBody, ...args]), until),
      setPresence: (argument) => here.ask(':presence', [gateways.id, argument]),
    };
    const own = {
      [place]: here,
      watch: (next?: (value: unknown) => void, error?: (error: unknown) => void): unknown =>
        here.observe('', next, error),
      read: () =>
        inBody.length > 0 ? here.ask('read', [], signal) : calls.ask(`${name}?${inUrl}&v=2`, undefined, signal),
    };
    const methodOf =
      (method: string) =>
      (...args: unknown[]) =>
        withProgress(async (push) =>
          calls.call(`${name}?${inUrl}`, pathOf(method), bodyOf([...inBody, ...args]), given, push),
        );
    if (key !== undefined) return withAnyName(own, methodOf);
    return { ...own, of: (each: unknown, its?: CallOptions) => remoteOf(name, checkedKey(each), its) };
  };
  const close = (): void => (calls.close(), stream.close());
  return withAnyName({ status: stream.status.live, close, [forgetUser]: stream.forgetUser }, (name) =>
    remoteOf(name, undefined),
  ) as GatewayClient<Gateway>;
}

/** Promises and JSON must find nothing in such an object. */
function withAnyName(own: object, make: (name: string) => unknown): object {
  const get = (_: object, name: string | symbol): unknown =>
    typeof name === 'symbol' || name in own || name === 'then' || name === 'toJSON' ? own[name as never] : make(name);
  return new Proxy(own, { get });
}

function checkedKey(key: unknown): string {
  if (typeof key !== 'string') throw new TypeError(`a key must be a string, not ${String(key)}`);
  return key;
}

function checkedUrls(given: string | readonly string[]): string[] {
  const page = (globalThis as { location?: { href: string } }).location?.href;
  const urls = [given].flat();
  return (urls.length > 0 ? urls : ['']).map((url) => {
    try {
      const { protocol, href } = new URL(url, page);
      if (url && /^https?:$/.test(protocol)) return href.replace(/\/+$/, '');
    } catch {
      // the next line says what is wanted
    }
    throw new TypeError(`connect needs a URL such as 'http://localhost/api', not '${url}'`);
  });
}

function checkedOptions(options: ClientOptions): ClientOptions {
  const known = ['headers', 'credentials', 'timeout', 'errors'];
  const { timeout = 60_000 } = options;
  for (const name of Object.keys(options))
    if (!known.includes(name)) throw new TypeError(`connect has no option '${name}'; it has ${known.join(', ')}`);
  if (typeof timeout !== 'number' || !(timeout > 0))
    throw new TypeError(`timeout must be a number of milliseconds above 0, not ${String(timeout)}`);
  if (Array.isArray(options.errors)) throw new TypeError(`errors must be an object, not a list`);
  return options;
}
