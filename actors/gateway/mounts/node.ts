/** The exchanges of `node:http`, and of the frameworks that pass its requests on. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { BodyReader, Exchange, Outcome } from '../exchange.js';
import { answerOf, streamHeaders } from '../output.js';
import type { Sink } from '../sink.js';

/** A request of Node.js with its response. */
export class NodeExchange implements Exchange {
  constructor(
    private readonly request: IncomingMessage,
    private readonly response: ServerResponse,
    readonly query: string,
  ) {}

  get method(): string {
    return this.request.method ?? '';
  }

  get connection(): object | undefined {
    // the response of a pipelined request would never close if its connection ended before its turn
    return this.response.socket ?? undefined;
  }

  get isClosed(): boolean {
    return this.response.closed || this.request.socket.destroyed;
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
    // HTTP/2 ends the body of a cancelled request as if it were whole
    const end = (): void => reader.end(!request.aborted);
    const fail = (): void => reader.end(false);
    if (request.destroyed || request.aborted) queueMicrotask(fail);
    request.on('data', take).on('end', end).on('error', fail);
    return () => void request.off('data', take).off('end', end).off('error', fail).on('error', ignore);
  }

  setHeader(name: string, value: string): void {
    this.response.setHeader(name, value);
  }

  appendHeader(name: string, value: string): void {
    this.setHeader(name, [this.response.getHeader(name) ?? [], value].flat().join(', '));
  }

  answer(outcome: Outcome): void {
    const { request, response } = this;
    const { status, headers, text } = answerOf(outcome);
    // the server would otherwise read the rest of a body of any size
    if (!request.complete && (this.header('transfer-encoding') ?? Number(this.header('content-length'))))
      response.shouldKeepAlive = false;
    response.writeHead(status, headers);
    response.end(text);
  }

  stream(): Sink {
    const { response } = this;
    // without chunks a frame is one write
    response.useChunkedEncodingByDefault = false;
    response.writeHead(200, streamHeaders);
    return new ResponseSink(response, this.isClosed);
  }

  destroy(): void {
    this.response.destroy();
  }

  onClose(handler: () => void): void {
    if (this.isClosed) handler();
    else this.response.on('close', handler);
  }
}

function ignore(): void {}

function destroy(this: ServerResponse): void {
  this.destroy();
}

/** The body of a response. */
class ResponseSink implements Sink {
  onDrain?: () => void;
  onClose?: () => void;
  #isOver: boolean;
  #hasBlocked = false;

  constructor(
    private readonly response: ServerResponse,
    isClosed: boolean,
  ) {
    this.#isOver = isClosed;
    // a write fails so after a middleware has ended the response
    response.on('error', destroy);
    if (isClosed) setImmediate(this.#close.bind(this));
    else response.on('close', this.#close.bind(this));
  }

  get bufferedBytes(): number {
    return this.response.writableLength;
  }

  write(data: string | Uint8Array): boolean {
    if (this.#isOver || this.response.write(data)) return true;
    if (!this.#hasBlocked) this.response.on('drain', () => this.onDrain?.());
    this.#hasBlocked = true;
    return false;
  }

  end(): void {
    if (!this.#isOver) this.response.end();
    this.#isOver = true;
  }

  destroy(): void {
    this.#isOver = true;
    if (!this.response.closed) this.response.destroy();
  }

  #close(): void {
    this.#isOver = true;
    this.onClose?.();
  }
}
