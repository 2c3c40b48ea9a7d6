/**
 * The inspector's server: the page, and a stream of events for each open page. It answers GET and HEAD, and sets no
 * cookie. Users' data has one address of its own, which takes only POST with a token: see `asking.ts`.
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
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http';
import { isIP, type AddressInfo, type Socket } from 'node:net';
import { messageOf } from '../../transport/errors.js';
import { InvalidOption } from '../types/errors.js';
import { type Data, replyTo } from './asking.js';
import { pageFile } from './files.js';
import { openStream, type ServerContents, viewersMax, type Site } from './streams.js';
import { isForSocket, openSocket, spellFrame } from './web-socket.js';

/** Where to listen. */
export interface ServerOptions {
  /** 0 means any free port. */
  readonly port: number;
  readonly host: string;
  /** Names by which browsers may call the server, besides `localhost`. */
  readonly names: readonly string[];
}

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

/** A running server. */
export interface Listening {
  readonly url: string;
  /** Closes the server and the streams of all pages. */
  readonly close: () => void;
}

/**
 * Starts the server. Rejects with {@link InvalidOption} if it cannot listen there. The server does not keep the process
 * alive.
 */
export async function listenAt(options: ServerOptions, shown: ServerContents): Promise<Listening> {
  const { port, host } = options;
  const site: Site & ServerOptions = { ...options, ...shown, streams: new Set() };
  const server = createServer((request, response) => {
    try {
      answer(site, request, response);
    } catch (error) {
      response.writeHead(500).end(`${messageOf(error)}\n`);
    }
  });
  server.on('upgrade', (request, socket: Socket) => {
    // the server no longer handles errors of this socket, and an unhandled one would end the process
    socket.on('error', () => socket.destroy());
    try {
      upgrade(site, request, socket);
    } catch {
      socket.destroy();
    }
  });
  server.maxConnections = 4 * viewersMax;
  server.requestTimeout = requestMillisMax;
  server.on('connection', (socket) => socket.unref());
  await once(server.listen(port, host), 'listening').catch((error: NodeJS.ErrnoException) => {
    const advice = error.code === 'EADDRINUSE' ? ': another program uses this port; port 0 takes a free one' : '';
    throw new InvalidOption(`the inspector cannot listen on ${host}, port ${port} (${error.message})${advice}`);
  });
  // a failure to accept one connection must not end the process
  server.unref().on('error', () => undefined);
  const close = (): void => {
    for (const stream of site.streams) stream.destroy();
    server.close().closeAllConnections();
  };
  return { url: urlOf(server, host), close };
}

function urlOf(server: Server, host: string): string {
  const { port, family } = server.address() as AddressInfo;
  const everywhere = host === '0.0.0.0' || host === '::';
  const shown = everywhere ? 'localhost' : family === 'IPv6' ? `[${host}]` : host;
  return `http://${shown}:${port}/`;
}

function answer(site: Site & ServerOptions, request: IncomingMessage, response: ServerResponse): void {
  for (const [name, value] of Object.entries(securityHeaders)) response.setHeader(name, value);
  if (!isOwnName(site, request.headers.host)) {
    const remedy = 'Open it by its address, or add the name to its option `names`.';
    return refuse(response, 421, `The inspector does not know this host name. ${remedy}`);
  }
  const url = new URL(request.url ?? '/', 'http://inspector');
  if (url.pathname === '/ask' && site.data) return answerAsking(site.data, request, response);
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD');
    return refuse(response, 405, 'This address answers only GET and HEAD.');
  }
  if (url.pathname === '/events') return sendEvents(site, url, request, response);
  if (url.pathname === '/files') return send(response, 'application/json', JSON.stringify([...site.files.keys()]));
  if (url.pathname === '/file') {
    const file = site.files.get(url.searchParams.get('name') ?? '');
    if (!file) return refuse(response, 404, 'There is no trace of this name.');
    return send(response, 'text/plain; charset=utf-8', file());
  }
  const file = pageFile(url.pathname);
  if (file === null) return refuse(response, 404, 'This page does not exist.');
  send(response, file.type, file.body);
}

/** A page of another site is refused even if it has the token. */
function answerAsking(data: Data, request: IncomingMessage, response: ServerResponse): void {
  if (request.method !== 'POST') {
    response.setHeader('allow', 'POST');
    return refuse(response, 405, 'This address answers only POST.');
  }
  // the browser's own verdict also holds behind a proxy that changes the Host header
  const site = request.headers['sec-fetch-site'];
  if (site === undefined ? !isOwnPage(request) : site !== 'same-origin')
    return refuse(response, 403, 'Only pages of this inspector may ask it. A proxy must pass on the Host header.');
  void replyTo(request, data).then(({ status, text }) => {
    if (status === 200) response.writeHead(status, { 'content-type': 'application/json' }).end(text);
    else refuse(response, status, text);
  });
}

/** True if the Host header names this server: see the top of this file. */
export function isOwnName({ host, names }: Pick<ServerOptions, 'host' | 'names'>, header: string | undefined): boolean {
  const found = /^(?:\[([\da-f:.]+)\]|([^:[\]]+))(?::\d{1,5})?$/i.exec(header ?? '');
  const name = (found?.[1] ?? found?.[2] ?? '').toLowerCase();
  return name === 'localhost' || isIP(name) > 0 || [host, ...names].some((own) => own.toLowerCase() === name);
}

function refuse(response: ServerResponse, status: number, why: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${why}\n`);
}

function send(response: ServerResponse, type: string, body: string | Buffer): void {
  response.setHeader('content-type', type).end(body);
}

/** Sends the events as server-sent events. */
function sendEvents(site: Site, url: URL, request: IncomingMessage, response: ServerResponse): void {
  if (site.streams.size >= viewersMax) return refuse(response, 503, tooMany);
  if (request.method === 'HEAD') return refuse(response, 405, 'A stream of events answers only GET.');
  response.writeHead(200, { 'content-type': 'text/event-stream' });
  response.write('retry: 1000\n\n');
  openStream(site, url, response, (event, data) => `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);
}

const tooMany = `${viewersMax} pages are open already; close one first.`;

/** Answers a request to change the protocol. Anything but a WebSocket for events is answered like a normal request. */
function upgrade(site: Site & ServerOptions, request: IncomingMessage, socket: Socket): void {
  const url = new URL(request.url ?? '/', 'http://inspector');
  const response = (): ServerResponse => {
    const made = new ServerResponse(request);
    made.assignSocket(socket);
    made.setHeader('connection', 'close');
    return made.on('finish', () => socket.end());
  };
  if (!isForSocket(request) || url.pathname !== '/events' || !isOwnName(site, request.headers.host)) {
    return answer(site, request, response());
  }
  if (!isOwnPage(request)) return refuse(response(), 403, 'Only pages of this inspector can open its stream.');
  if (site.streams.size >= viewersMax) return refuse(response(), 503, tooMany);
  openSocket(request, socket);
  openStream(site, url, socket, (event, data) => spellFrame(JSON.stringify([event, data])));
}

/**
 * True if the request comes from a page of this server, or not from a page at all. Browsers let any page open a
 * WebSocket to any server, but name the page's origin.
 */
function isOwnPage({ headers: { origin, host } }: IncomingMessage): boolean {
  return origin === undefined || (URL.canParse(origin) && new URL(origin).host === host);
}
