/** Mounts a gateway in `node:http`, `node:http2` and Express. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest } from 'node:http2';
import type { Socket } from 'node:net';
import type { BodyReader, Exchange, Outcome, StreamOptions } from '../exchange.js';
import { type Answer, answerOf, streamHeaders } from '../output.js';
import type { Sink } from '../sink.js';
import { cutOff, http2StreamOf, type NodeResponse, ResponseSink } from './response-sink.js';
import { type Mounted, notExposed, partsOf, pathBelow } from './routes.js';

/** For so long after a refusal, the rest of its body is read and dropped. */
const lingerMillis = 2000;

/** A request of either module. */
export type NodeRequest = IncomingMessage | Http2ServerRequest;

/** Serves a request, or passes it to `next`. */
export function serveNode(mounted: Mounted, request: NodeRequest, response: NodeResponse, next?: () => void): void {
  const [whole, query] = partsOf(request.url);
  // Express has taken the path of the mount away
  const base = (request as { baseUrl?: string }).baseUrl ? '' : mounted.base;
  const path = pathBelow(base, whole, mounted.names);
  if (path === undefined && next) return next();
  const exchange = new NodeExchange(request, response, query);
  if (path !== undefined) mounted.serve(exchange, path, [request]);
  else if (!exchange.isAnswered) exchange.answer(notExposed(whole, base));
}

/** A request of Node.js with its response. */
export class NodeExchange implements Exchange {
  /** HTTP/2 imitates these classes. Where it does not, {@link http2StreamOf} tells them apart. */
  private readonly request: IncomingMessage;
  private readonly response: ServerResponse;

  constructor(
    request: NodeRequest,
    response: NodeResponse,
    readonly query: string,
  ) {
    this.request = request as IncomingMessage;
    this.response = response as ServerResponse;
  }

  get method(): string {
    return this.request.method ?? '';
  }

  get connection(): object | undefined {
    // the response of a pipelined request would never close if its connection ended before its turn
    return this.response.socket ?? undefined;
  }

  get isClosed(): boolean {
    return http2StreamOf(this.response)?.destroyed ?? (this.response.closed || this.request.socket.destroyed);
  }

  get isAnswered(): boolean {
    return this.response.headersSent;
  }

  get bodyRead(): Exchange['bodyRead'] {
    const { request } = this;
    if (!request.readableEnded || request.aborted) return undefined;
    const { body } = request as { body?: unknown };
    return { value: request.readableDidRead || Array.isArray(body) ? body : new Uint8Array() };
  }

  header(name: string): string | undefined {
    const { headers } = this.request;
    return (name === 'host' ? (headers.host ?? headers[':authority']) : headers[name])?.toString();
  }

  readBody(reader: BodyReader): () => void {
    const { request } = this;
    // a middleware may have set an encoding
    const take = (chunk: Buffer | string): void =>
      reader.take(typeof chunk === 'string' ? Buffer.from(chunk, request.readableEncoding ?? 'utf8') : chunk);
    // HTTP/2 ends the body of a cancelled request as if it were whole, and only closes it if the connection breaks
    const end = (): void => reader.end(!request.aborted);
    const fail = (): void => reader.end(false);
    if (request.destroyed || request.aborted) queueMicrotask(fail);
    request.on('data', take).on('end', end).on('error', fail).on('close', fail);
    return () =>
      void request.off('data', take).off('end', end).off('error', fail).off('close', fail).on('error', ignore);
  }

  setHeader(name: string, value: string): void {
    this.response.setHeader(name, value);
  }

  appendHeader(name: string, value: string): void {
    this.setHeader(name, [this.response.getHeader(name) ?? [], value].flat().join(', '));
  }

  answer(outcome: Outcome): void {
    if (!this.request.complete) this.#refuseRest();
    this.send(answerOf(outcome));
  }

  stream({ keepsConnection }: StreamOptions = {}): Sink {
    // without chunks a frame is one write
    if (!keepsConnection) this.response.useChunkedEncodingByDefault = false;
    else if (!this.request.complete) this.#refuseRest();
    return this.begin();
  }

  destroy(): void {
    cutOff(this.response);
  }

  onClose(handler: () => void): void {
    if (this.isClosed) handler();
    else (http2StreamOf(this.response) ?? this.response).on('close', handler);
  }

  protected send({ status, headers, text }: Answer): void {
    this.response.writeHead(status, headers);
    this.response.end(text);
  }

  protected begin(): Sink {
    this.response.writeHead(200, streamHeaders);
    return new ResponseSink(this.response, this.isClosed);
  }

  /** The server would otherwise read the rest of a body of any size. */
  #refuseRest(): void {
    const stream = http2StreamOf(this.response);
    // the frame that ends the answer leaves a turn after this event
    if (stream) stream.once('wantTrailers', () => setImmediate(() => stream.close()));
    else if (this.header('transfer-encoding') ?? Number(this.header('content-length'))) {
      this.response.shouldKeepAlive = false;
      this.request.socket.destroySoon = linger;
    }
  }
}

/** Node.js would close at once. A client that still sends would then get a reset, which can overtake the refusal. */
function linger(this: Socket): void {
  const timer = setTimeout(() => this.destroy(), lingerMillis).unref();
  this.once('close', () => clearTimeout(timer)).end();
}

function ignore(): void {}
