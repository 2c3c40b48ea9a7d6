/**
 * The inspector's server: the page, and a stream of events for each open page. It answers GET and HEAD, and sets no
 * cookie. Users' data has one address of its own, which takes only POST with a token: see `asking.ts`. A stream without
 * the token has only what `without-token.ts` lets pass.
 *
 * The stream is a WebSocket. A browser opens only six HTTP/1.1 connections to a server, for all its tabs together. If
 * streams used them, the seventh tab would not load. Where a proxy does not let WebSockets through, the same events are
 * sent as server-sent events.
 *
 * Browsers let any page send requests to 127.0.0.1, and an attacker's name can be made to point there (DNS rebinding).
 * So the server answers only if the Host header is an address, `localhost` or one of the given names. No header lets
 * another origin read the answer, and only pages of this server can open a WebSocket. Scripts and styles come from this
 * server alone, and none are inline.
 */
import cluster from 'node:cluster';
import { once } from 'node:events';
import { createServer, type IncomingMessage, ServerResponse } from 'node:http';
import { isIP, type AddressInfo, type Socket } from 'node:net';
import type { Writable } from 'node:stream';
import type { WebSocketServer } from 'ws';
import { messageOf } from '../../../transport/errors.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import { type Data, hasToken, Refusal, replyTo } from './asking.js';
import { fileAt } from './files.js';
import type { Spectator } from './watching.js';
import { publicRecords, publicSnapshot } from './without-token.js';

/** Where to listen. */
export interface ServerOptions {
  /** 0 means any free port. */
  readonly port: number;
  readonly host: string;
  /** Names by which browsers may call the server, besides `localhost`. */
  readonly names: readonly string[];
}

/** The contents of the server. */
interface ServerContents {
  /** Called when a page opens; the result is called when it closes. */
  readonly open: (page: Spectator) => () => void;
  /** Trace files as text, by name. */
  readonly files: ReadonlyMap<string, () => string>;
  /** Maps, queues and locks, if it shows a domain. */
  readonly data?: Data;
}

/** What all requests to one server share. `streams` are the connections of the open pages. */
type Site = ServerOptions & ServerContents & { readonly streams: Set<Writable>; readonly sockets: WebSocketServer };

/** What a page asks to see. `isTrusted` is true if it has shown the token. */
type Visitor = Pick<Spectator, 'node' | 'group'> & { readonly isTrusted: boolean };

/** Most pages open at a time: more than anybody has tabs for one program. */
export const viewersMax = 100;
/** Most bytes that may wait for one page. */
const waitingBytesMax = 1024 * 1024;
/** A page that reads nothing for this long is disconnected, in milliseconds. */
const stuckMillisMax = 15_000;
/** Most time for a request to arrive, in milliseconds; then its connection is closed. */
const requestMillisMax = 15_000;

const securityHeaders: Readonly<Record<string, string>> = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'cache-control': 'no-store',
};

/**
 * Starts the server. Rejects with {@link InvalidOption} if it cannot listen there. The server does not keep the process
 * alive. `close` also closes the streams of all pages.
 */
export async function listenAt(options: ServerOptions, shown: ServerContents) {
  const { port, host } = options;
  const { WebSocketServer } = await import('ws');
  // a page sends nothing but the closing frame
  const sockets = new WebSocketServer({ noServer: true, maxPayload: 1024 });
  const site: Site = { ...options, ...shown, streams: new Set(), sockets };
  const server = createServer((request, response) => answer(site, request, response, false));
  // a request for any other protocol than a WebSocket for events is answered like a normal one
  server.on('upgrade', (request, socket: Socket) => {
    // the server no longer handles errors of this socket, and an unhandled one would end the process
    socket.on('error', () => socket.destroy());
    const response = new ServerResponse(request).setHeader('connection', 'close').on('finish', () => socket.end());
    response.assignSocket(socket);
    answer(site, request, response, request.headers.upgrade?.toLowerCase() === 'websocket');
  });
  server.maxConnections = 4 * viewersMax;
  server.requestTimeout = requestMillisMax;
  server.on('connection', (socket) => socket.unref());
  // `exclusive`: otherwise the workers of a cluster would share one port. The first of them gets a given one
  await once(server.listen({ port, host, exclusive: true }), 'listening').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EADDRINUSE' && cluster.isWorker)
      return once(server.listen({ port: 0, host, exclusive: true }), 'listening');
    const advice = error.code === 'EADDRINUSE' ? ': another program uses this port; port 0 takes a free one' : '';
    throw new InvalidOption(`the inspector cannot listen on ${host}, port ${port} (${error.message})${advice}`);
  });
  // a failure to accept one connection must not end the process
  server.unref().on('error', () => undefined);
  const close = (): void => {
    for (const stream of site.streams) stream.destroy();
    server.close().closeAllConnections();
  };
  const bound = server.address() as AddressInfo;
  const name = host === '0.0.0.0' || host === '::' ? 'localhost' : bound.family === 'IPv6' ? `[${host}]` : host;
  return { url: `http://${name}:${bound.port}/`, close };
}

/** Answers a request, or says why not. `isSocket` is true if it asks for a WebSocket. */
function answer(site: Site, request: IncomingMessage, response: ServerResponse, isSocket: boolean): void {
  for (const [name, value] of Object.entries(securityHeaders)) response.setHeader(name, value);
  route(site, request, response, isSocket).catch((error: unknown) => {
    if (response.headersSent) return void response.destroy();
    const status = error instanceof Refusal ? error.status : 500;
    response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${messageOf(error)}\n`);
  });
}

async function route(site: Site, request: IncomingMessage, response: ServerResponse, isSocket: boolean): Promise<void> {
  if (!isOwnName(site, request.headers.host)) {
    const remedy = 'Open it by its address, or add the name to its option `names`.';
    throw new Refusal(421, `The inspector does not know this host name. ${remedy}`);
  }
  const url = new URL(request.url ?? '/', 'http://inspector');
  const data = url.pathname === '/ask' ? site.data : undefined;
  const methods = data ? ['POST'] : ['GET', 'HEAD'];
  if (!methods.includes(request.method ?? '')) {
    response.setHeader('allow', methods.join(', '));
    throw new Refusal(405, `This address answers only ${methods.join(' and ')}.`);
  }
  if (url.pathname === '/events') return openStream(site, url, response, isSocket);
  // a page of another site is refused even if it has the token. The browser's own verdict also holds behind a proxy
  // that changes the Host header
  const verdict = request.headers['sec-fetch-site'];
  if (data && (verdict === undefined ? !isOwnPage(request) : verdict !== 'same-origin'))
    throw new Refusal(403, 'Only pages of this inspector may ask it. A proxy must pass on the Host header.');
  const [type, body] = data ? ['application/json', await replyTo(request, data)] : fileAt(url, site.files);
  response.setHeader('content-type', type).end(body);
}

/** Begins the stream of events to a page: through a WebSocket, or as server-sent events. */
function openStream(site: Site, url: URL, response: ServerResponse, isSocket: boolean): void {
  const { req: request } = response;
  if (isSocket && !isOwnPage(request)) throw new Refusal(403, 'Only pages of this inspector can open its stream.');
  if (site.streams.size >= viewersMax) throw new Refusal(503, `${viewersMax} pages are open already; close one first.`);
  if (request.method === 'HEAD') throw new Refusal(405, 'A stream of events answers only GET.');
  const isTrusted = site.data !== undefined && hasToken(request, site.data.token);
  const visitor = { node: url.searchParams.get('node'), group: url.searchParams.get('group'), isTrusted };
  if (isSocket) {
    return site.sockets.handleUpgrade(request, request.socket, Buffer.alloc(0), (socket) => {
      socket.on('error', () => socket.terminate());
      // a peer that has closed only its half would keep its seat
      request.socket.on('end', () => socket.terminate());
      feed(site, visitor, request.socket, (event, data) => socket.send(JSON.stringify([event, data])));
    });
  }
  response.writeHead(200, { 'content-type': 'text/event-stream' }).write('retry: 1000\n\n');
  feed(site, visitor, response, (event, data) => response.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`));
}

/** Sends all events to a page from now on, as far as it takes them. `write` puts an event into the stream. */
function feed(
  site: Site,
  { node, group, isTrusted }: Visitor,
  stream: Writable,
  write: (event: string, data: unknown) => void,
) {
  let takenAt = performance.now();
  stream.on('drain', () => (takenAt = performance.now()));
  const send = (event: string, data: unknown): boolean => {
    if (stream.writableLength > waitingBytesMax) {
      if (performance.now() - takenAt > stuckMillisMax) stream.destroy();
      return false;
    }
    if (!stream.writableNeedDrain) takenAt = performance.now();
    write(event, data);
    return true;
  };
  const closed = site.open({
    node,
    group,
    snapshot: (snapshot) => send('snapshot', isTrusted ? snapshot : publicSnapshot(snapshot)),
    rates: ({ rates }) => send('rates', rates),
    records: (records) => send('records', isTrusted ? records : publicRecords(records)),
  });
  site.streams.add(stream);
  stream.on('close', () => site.streams.delete(stream));
  stream.on('close', closed);
}

/** True if the Host header names this server: see the top of this file. */
export function isOwnName({ host, names }: Pick<ServerOptions, 'host' | 'names'>, header: string | undefined): boolean {
  const found = /^(?:\[([\da-f:.]+)\]|([^:[\]]+))(?::\d{1,5})?$/i.exec(header ?? '');
  const name = (found?.[1] ?? found?.[2] ?? '').toLowerCase();
  return name === 'localhost' || isIP(name) > 0 || [host, ...names].some((own) => own.toLowerCase() === name);
}

/**
 * True if the request comes from a page of this server, or not from a page at all. Browsers let any page open a
 * WebSocket to any server, but name the page's origin.
 */
function isOwnPage({ headers: { origin, host } }: IncomingMessage): boolean {
  return origin === undefined || (URL.canParse(origin) && new URL(origin).host === host);
}
