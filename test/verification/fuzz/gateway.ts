/** What a gateway and its client parse themselves. A gateway may throw nothing but a `Problem`. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert/strict';
import { eventReader, type ServerEvent } from '../../../actors/web/client/events.js';
import { Serials } from '../../../actors/web/client/serials.js';
import { limitsIn } from '../../../actors/web/gateway/budget.js';
import type { Exchange } from '../../../actors/web/gateway/exchange.js';
import {
  checkedArray,
  hasKeyInBody,
  idempotencyKeyIn,
  keyedArrayOf,
  parsed,
  pathsOf,
  valuesIn,
} from '../../../actors/web/gateway/input.js';
import { serveFetch } from '../../../actors/web/gateway/mounts/fetch.js';
import { checkSite } from '../../../actors/web/gateway/origins.js';
import { Problem } from '../../../actors/web/gateway/problem.js';
import { opened } from '../../../actors/web/gateway/queries/cursors.js';
import { argumentsIn, pathIn } from '../../../actors/web/gateway/streams/paths.js';
import { entryIn } from '../../../actors/web/gateway/streams/presence.js';
import { wordIn } from '../../../actors/web/gateway/streams/streams.js';
import { Cursors } from '../../../actors/objects/client/event-cursors.js';
import { isClosed, merged, serialIn } from '../../../actors/objects/model/serial.js';
import type { Target } from './fuzz.js';

const depthMax = 4;
const limits = limitsIn({ depthMax, bodyBytesMax: 24, subscriptionsMax: 3 });
const listed = 'https://shop.example';

function bytesOf(...texts: readonly string[]): Uint8Array[] {
  return texts.map((text) => new TextEncoder().encode(text));
}

function wordsOf(...words: readonly string[]): number[][] {
  return bytesOf(...words).map((word) => [...word]);
}

/** The result of a parser, or undefined if it refuses with a short problem that blames the client. */
function unlessRefused<Result>(parse: () => Result): Result | undefined {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    ok(error.status >= 400 && error.status < 500 && JSON.stringify(error).length < 2048, error.message);
    return undefined;
  }
}

/** Throws unless a value is as harmless as a method may expect. */
function checkHarmless(value: unknown, depth: number): void {
  if (typeof value === 'string') strictEqual(Buffer.from(value).toString(), value);
  if (typeof value !== 'object' || value === null) return;
  ok(depth <= depthMax && !Object.hasOwn(value, '__proto__') && typeof value.constructor !== 'object');
  for (const part of Object.entries(value).flat()) checkHarmless(part, depth + 1);
}

/** The scan before the parser refuses just those lists of paths that are too long. */
function checkPaths(input: Uint8Array, items: unknown[] | undefined): void {
  const fits = input.length <= limits.bodyBytesMax || (items?.length ?? 0) <= limits.subscriptionsMax;
  const isGood = fits && items?.every((each) => typeof each === 'string');
  deepStrictEqual(
    unlessRefused(() => pathsOf(input, limits)),
    isGood ? items : undefined,
  );
}

/** A key in the body takes no room from the arguments, and lends them none. */
function checkKeyed(input: Uint8Array, items: unknown[] | undefined): void {
  const rest = Buffer.from(input)
    .toString('latin1')
    .replace(/"([^"\\]|\\.)*"./s, '');
  const isGood = typeof items?.[0] === 'string' && rest.length <= limits.bodyBytesMax;
  deepStrictEqual(
    unlessRefused(() => keyedArrayOf(input, limits)),
    isGood ? items : undefined,
  );
}

const bodies: Target = {
  name: 'bodies',
  shows: "bodies of a gateway's requests: what passes is a shallow array of whole texts that reaches no prototype",
  bytesMax: 2048,
  words: wordsOf(
    '"__proto__":',
    '"constructor":',
    '"toString":',
    '[[',
    ']]',
    '{}',
    'null',
    '\\ud83d',
    '\ufeff',
    '1e999',
  ),
  seeds: () =>
    bytesOf(
      '[10,"é😀",{"a":[null,{"b":true}]}]',
      '\ufeff[{"constructor":"x","\\ud83d\\ude00":"\\ud83d\\ude00"}]',
      '["a/[{,\\"","b/\\\\","rooms/long enough"]',
      '[{"__proto_^":{},"constructos":{}}]',
    ),
  run(input) {
    const args = unlessRefused(() => checkedArray(parsed(input), depthMax));
    checkPaths(input, args);
    checkKeyed(input, args);
    if (args === undefined) return;
    ok(Array.isArray(args));
    checkHarmless(args, 1);
  },
};

const requests: Target = {
  name: 'requests',
  shows: 'queries, idempotency keys and origins, a line each: they mean what the platform takes them for',
  bytesMax: 1024,
  words: wordsOf('key=', '&', '%', '%ff', '%ed%a0%80', '+', '"', '\n', '://', '@', 'null', 'same-origin', listed),
  seeds: () =>
    bytesOf(
      'key=a%2Fb+%C3%A9&other=1&key=\n"bid-1"\nhttp://own.example:8080',
      `key=vase\nbid-2\n${listed}\ncross-site`,
      `key-in-body\n${'%C3%A9'.repeat(50)}`,
      'watch=a/b\nx\nhttps://other.example\nsame-site',
    ),
  run(input) {
    // Node.js reads a head as Latin-1
    const [query = '', header, origin, site] = Buffer.from(input).toString('latin1').split('\n');
    const values = unlessRefused(() => valuesIn(query, 'key'));
    const pairs = query.split('&').filter((pair) => pair.startsWith('key='));
    // the platform's parser differs for raw bytes beyond ASCII, which no URL has
    if (values && /^[ -~]*$/.test(query)) deepStrictEqual(values, new URLSearchParams(pairs.join('&')).getAll('key'));
    const key = unlessRefused(() => idempotencyKeyIn(header));
    if (key?.startsWith('\n'))
      ok(Array.from(key).length <= 256 && decodeURIComponent(header ?? '').includes(key.slice(1)));
    else if (key !== undefined) ok(key.length > 0 && key.length <= 255 && [key, `"${key}"`].includes(header ?? ''));

    const [host, set] = ['own.example:8080', new Map<string, string>()];
    const headers: Record<string, string | undefined> = { origin, host, 'sec-fetch-site': site };
    const exchange = {
      method: 'OPTIONS',
      header: (name: string) => headers[name],
      setHeader: set.set.bind(set),
      appendHeader: set.set.bind(set),
    };
    const passes = unlessRefused(() => (checkSite(exchange, [listed]), true));
    strictEqual(set.get('access-control-allow-origin'), origin === listed ? listed : undefined);
    if (!passes || origin === listed) return;
    ok(site ? ['same-origin', 'none'].includes(site) : origin === undefined || new URL(origin).host === host);
  },
};

const fetches: Target = {
  name: 'fetches',
  shows: 'the URLs that `api.fetch` gets: only exposed names are served, and a plain method has one spelling',
  bytesMax: 512,
  words: wordsOf('/', '..', '%2e', '%2F', '%63', '%ff', '?', '#', '&', '\\', 'watch', 'lists', 'key-in-body', 'v=2'),
  seeds: () => bytesOf('api/lists/erh%C3%B6he?key-in-body&v=2&after=a.1', 'api/watch?user', 'api/lists/clear?key=a#b'),
  run(input) {
    const url = new URL(`http://own.example/${Buffer.from(input).toString()}`);
    const served: [Exchange, string][] = [];
    const serve = (exchange: Exchange, path: string): void => void served.push([exchange, path]);
    void serveFetch(
      { base: '/api', names: new Set(['watch', 'lists']), serve, close: () => undefined },
      new Request(url),
    );
    strictEqual(served.length, /^\/api\/(watch$|lists($|\/))/.test(url.pathname) ? 1 : 0);
    for (const [exchange, path] of served) {
      if (/^\w+(\/[\w.-]+)?$/.test(path)) strictEqual(url.pathname, `/api/${path}`);
      if (hasKeyInBody(exchange.query)) ok(url.searchParams.has('key-in-body'));
      for (const name of ['v', 'after'])
        for (const value of unlessRefused(() => valuesIn(exchange.query, name)) ?? [])
          ok(url.searchParams.getAll(name).includes(value));
      strictEqual(exchange.header('host'), 'own.example');
    }
  },
};

const cursors = new Cursors('rooms', 'hall', 'epoch');

const paths: Target = {
  name: 'paths',
  shows: "a stream's query and one of its paths: no argument changes what is named, and none can break out of an event",
  bytesMax: 2048,
  words: wordsOf(':events', ':presence', ':', '/', '.', '%0A', '%5B', '"__proto__":', '&', 'via=', 'end=', '9e9', '-'),
  seeds: () =>
    bytesOf(
      `via=a.b-c&ride=r1 rooms:events:${cursors.at(17)}/hall`,
      'page=p&end=r1 rooms:presence:7.%5B{"typing":[true]}%5D/a/b:events',
      'page=p orders:query:%5B"mine",{"limit":2}%5D',
    ),
  run(input) {
    const [query = '', text = ''] = Buffer.from(input).toString().split(' ');
    for (const name of ['via', 'ride', 'end', 'page']) {
      const word = unlessRefused(() => wordIn({ query }, name)) ?? '';
      ok(word.length <= 100 && encodeURIComponent(word) === word);
    }
    const found = pathIn(text);
    const keepsArgument = found.rule === 'collections' || found.rule === 'queries';
    deepStrictEqual(pathIn(found.path), keepsArgument ? found : { ...found, argument: undefined });
    unlessRefused(() => argumentsIn(found, depthMax));
    strictEqual(opened(Buffer.alloc(64), query, text), undefined);
    strictEqual(found.key, /\/(.*)/s.exec(text)?.[1]);
    const { argument = '' } = found;
    const count = cursors.countIn(argument);
    if (count !== undefined) ok(Number.isSafeInteger(count) && count >= 0 && /^[\w.-]{1,64}$/.test(argument));
    const entry = unlessRefused(() => entryIn(argument, depthMax));
    if (!entry) return;
    ok(Number.isSafeInteger(entry.version));
    checkHarmless(entry.args, 1);
  },
};

/** Each byte opens a call of a client, or closes one. The gateway must read each serial, and take no open call for closed. */
function playCalls(input: Uint8Array): void {
  const client = new Serials();
  const open: number[] = [];
  for (const byte of input) {
    if (byte % 2 === 0) {
      for (const number of open.splice((byte >> 1) % open.length, 1)) client.close(number);
      continue;
    }
    const { number, text } = client.open();
    open.push(number);
    const serial = serialIn(text);
    ok(serial?.number === number && !open.some((each) => isClosed(serial, each)), text);
  }
}

const serials: Target = {
  name: 'serials',
  shows: 'the serials of two calls, a line each: none closes itself, and together they close just what either does',
  bytesMax: 512,
  words: wordsOf('.', ':', '0', '.1', '999999999999999', '-', 'e9'),
  seeds: () => bytesOf(['9:7.4.1', '12:10.3.0'].map((rest) => `serial:${'a'.repeat(28)}:${rest}`).join('\n')),
  run(input) {
    playCalls(input);
    const [one, other] = Buffer.from(input).toString('latin1').split('\n').map(serialIn);
    if (!one || !other) return;
    ok(Number.isSafeInteger(one.number) && one.slow.length <= 20 && !isClosed(one, one.number));
    for (const number of [one, other].flatMap(({ slow, openFrom }) => [...slow, openFrom - 1, openFrom]))
      strictEqual(isClosed(merged(one, other), number), isClosed(one, number) || isClosed(other, number));
  },
};

/** The events of a whole text, read in another way than the client's. */
function eventsIn(text: string): ServerEvent[] {
  const blocks = `\n${text}`.split(/\n(?=\n)/).slice(0, -1);
  const events = blocks.map((block): ServerEvent => {
    const fields = [...block.matchAll(/\n(event|id|data): ?([^\n]*)/g)];
    return Object.fromEntries(fields.map(([, name = '', value]) => [name, value]));
  });
  return events.filter(({ data }) => data !== undefined);
}

const events: Target = {
  name: 'events',
  shows: "server-sent events to a gateway's client: any split into chunks gives the events of the whole",
  bytesMax: 2048,
  codeMin: 550,
  words: wordsOf('\n', '\n\n', '\r', 'data:', 'id: ', 'event: ', '__proto__: ', ':', '\ufeff', '\u2028', '😀'),
  seeds: () =>
    bytesOf('\x01\x00\x07\x02retry: 500\nevent: hello\ndata: {}\n\n:\n\nid: a\ndata: {"value":"é😀\u2028"}\n\ndata: 1'),
  run(input) {
    // the first bytes give the sizes of the chunks, in turn
    const [sizes, bytes] = [[...input.subarray(0, 4), 1], input.subarray(4)];
    const [read, found] = [eventReader(), [] as ServerEvent[]];
    for (let [at, turn] = [0, 0]; at < bytes.length; turn++)
      found.push(...read(bytes.subarray(at, (at += (sizes[turn % sizes.length] ?? 1) % 32))));
    deepStrictEqual(found, eventsIn(new TextDecoder().decode(bytes)));
  },
};

/** The targets of gateways and clients. */
export const gatewayTargets: readonly Target[] = [bodies, requests, fetches, paths, serials, events];
