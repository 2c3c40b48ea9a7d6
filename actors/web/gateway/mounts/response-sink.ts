/** Writes a stream straight into a response of Node.js. */
import type { ServerResponse } from 'node:http';
import type { Http2ServerResponse, ServerHttp2Stream } from 'node:http2';
import type { Sink } from '../sink.js';

/** A response of `node:http` or `node:http2`. */
export type NodeResponse = ServerResponse | Http2ServerResponse;

/** Undefined in HTTP/1. */
export function http2StreamOf(response: NodeResponse): ServerHttp2Stream | undefined {
  return response.req.httpVersionMajor === 2 ? (response as Http2ServerResponse).stream : undefined;
}

/** Ends a response at once, unless it has closed: its connection may serve another by then. */
export function cutOff(response: ServerResponse): void {
  // without an error, HTTP/2 would tell the client that all is well
  if (http2StreamOf(response)) response.destroy(new Error('the gateway has cut this answer off'));
  else if (!response.closed) response.destroy();
}

function destroy(this: ServerResponse): void {
  this.destroy();
}

/** The body of a response. */
export class ResponseSink implements Sink {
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
    cutOff(this.response);
  }

  #close(): void {
    this.#isOver = true;
    this.onClose?.();
  }
}
