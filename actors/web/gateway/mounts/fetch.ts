/** Mounts a gateway where a handler turns a `Request` into a `Response`: Hono, Next.js, Bun and Deno. */
import type { BodyReader, Exchange, Outcome } from '../exchange.js';
import { invalid } from '../../../groups/errors/checks.js';
import { answerOf, streamHeaders } from '../output.js';
import type { Sink } from '../sink.js';
import { pieceBytes, PulledSink } from './pulled-sink.js';
import { type HonoRoute, routedPath } from './routed-path.js';
import { type Mounted, notExposed, pathBelow } from './routes.js';

/** What is of use in a second argument: Bun's server, or Hono's context, which may have that server as `env`. */
interface Context {
  readonly timeout?: (request: Request, seconds: number) => void;
  readonly requestIP?: unknown;
  readonly env?: Context;
  readonly req?: HonoRoute & { readonly raw?: unknown; readonly arrayBuffer?: () => Promise<ArrayBuffer> };
  readonly newResponse?: (body: Body, init: ResponseInit) => Response;
}

type Body = string | ReadableStream<Uint8Array> | null;

const isDeno = 'Deno' in globalThis;

/** Bun cuts a request off after ten quiet seconds. One that is open after a second gets the most that Bun allows. */
const bunIdle = { afterMillis: 1000, seconds: 255 };

/** See `Gateway.fetch`. */
export function serveFetch({ base, names, serve }: Mounted, request: Request, context?: unknown): Promise<Response> {
  return new Promise((respond) => {
    if (typeof request?.headers?.get !== 'function')
      throw invalid('the argument of fetch', "a Request, such as Hono's c.req.raw", request?.constructor?.name);
    const url = new URL(request.url, 'http://unknown.invalid');
    const exchange = new FetchExchange(request, url, context ?? {}, respond);
    const path = pathBelow(base, routedPath(base, request, url, (context as Context | undefined)?.req), names);
    if (path === undefined) exchange.answer(notExposed(url.pathname, base));
    else serve(exchange, path, [request, context]);
  });
}

/** A `Request`, and the promise of its `Response`. */
class FetchExchange implements Exchange {
  readonly method: string;
  readonly query: string;
  readonly bodyRead = undefined;
  isClosed = false;
  isAnswered = false;
  /** Deno gives no headers once a request is over. */
  readonly #asked: Headers;
  readonly #host: string;
  readonly #headers: Record<string, string> = {};
  readonly #closeHandlers: (() => void)[] = [];
  #hasLeft = false;
  #sink: PulledSink | undefined;

  constructor(
    private readonly request: Request,
    url: URL,
    private readonly context: Context,
    private readonly respond: (response: Response) => void,
  ) {
    this.method = request.method;
    this.query = url.search.slice(1);
    this.#asked = isDeno ? new Headers([...request.headers]) : request.headers;
    this.#host = url.host;
    this.#followSignal();
    this.#prolongInBun();
  }

  /** A `Request` does not tell its connection. */
  get connection(): object {
    return this;
  }

  header(name: string): string | undefined {
    // the URL is the second choice, since Next.js puts its own address there
    return this.#asked.get(name) ?? (name === 'host' ? this.#host : undefined);
  }

  readBody(reader: BodyReader): () => void {
    // over HTTP/2, Deno ends the body of a cancelled request as if it were whole
    let missing = isDeno && !this.request.bodyUsed ? Number(this.header('content-length') ?? 0) : 0;
    const next = this.#chunks();
    let isStopped = false;
    const pump = async (): Promise<void> => {
      for (let chunk = await next(); chunk; chunk = await next()) {
        if (!isStopped) reader.take(chunk);
        if (isStopped) return;
        missing -= chunk.length;
      }
    };
    const end = (isWhole: boolean): void => void (isStopped || reader.end(isWhole && !this.isClosed));
    pump().then(
      () => end(missing <= 0),
      () => end(false),
    );
    this.onClose(() => queueMicrotask(() => end(false)));
    // to cancel the body would end the connection before the refusal has left
    return () => void (isStopped = true);
  }

  setHeader(name: string, value: string): void {
    this.#headers[name] = value;
  }

  appendHeader(name: string, value: string): void {
    this.setHeader(name, [this.#headers[name] ?? [], value].flat().join(', '));
  }

  answer(outcome: Outcome): void {
    const { status, headers, text } = answerOf(outcome);
    if (text === undefined || text.length <= pieceBytes) {
      this.#respond(status, headers, text ?? null);
      return this.#close();
    }
    // only a stream tells when its client has read it
    const sink = this.#begin(status, headers, 'error');
    sink.write(text);
    sink.end();
  }

  stream(): Sink {
    // servers log an error, and a reader of events knows a broken one without it
    return this.#begin(200, streamHeaders, 'close');
  }

  destroy(): void {
    // the framework waits for a response in any case
    if (!this.isAnswered) this.respond(new Response(null, { status: 503 }));
    this.#sink?.destroy();
    this.#close();
  }

  onClose(handler: () => void): void {
    if (this.isClosed) handler();
    else this.#closeHandlers.push(handler);
  }

  /** Some servers cancel no body of a client that has left before the answer. */
  #followSignal(): void {
    // Deno does, and prints a warning if its signal is used
    if (isDeno) return;
    const { signal } = this.request;
    const leave = (): void => {
      this.#hasLeft = true;
      this.destroy();
    };
    if (signal.aborted) return leave();
    signal.addEventListener('abort', leave);
    this.onClose(() => signal.removeEventListener('abort', leave));
  }

  #prolongInBun(): void {
    const server = this.context.env ?? this.context;
    if (!server.requestIP || typeof server.timeout !== 'function') return;
    const timer = setTimeout(() => server.timeout?.(this.request, bunIdle.seconds), bunIdle.afterMillis);
    this.onClose(() => clearTimeout(timer));
  }

  /** The result gives the body's next chunk, and at the end undefined. */
  #chunks(): () => Promise<Uint8Array | undefined> {
    const { request, context } = this;
    if (this.isClosed) return async () => undefined;
    if (!request.bodyUsed) {
      const reader = request.body?.getReader();
      return async () => (await reader?.read())?.value as Uint8Array | undefined;
    }
    if (!context.req?.arrayBuffer)
      throw new TypeError(
        'something has read the body before the gateway: let it read request.clone(), or in Hono call api.fetch(c.req.raw, c)',
      );
    // Hono keeps what its middleware has read
    const kept = [context.req.arrayBuffer().then((bytes) => new Uint8Array(bytes))];
    return async () => kept.pop();
  }

  #begin(status: number, headers: object, atBreak: 'error' | 'close'): Sink {
    let controller: ReadableStreamDefaultController<Uint8Array>;
    const finish = (how: typeof atBreak): void => {
      if (how === 'close') controller.close();
      else controller.error(new Error('the gateway has cut an unread answer off'));
      this.#close();
    };
    const sink = new PulledSink({
      push: (bytes) => controller.enqueue(bytes),
      end: () => finish('close'),
      destroy: () => finish(this.#hasLeft ? 'close' : atBreak),
    });
    const body = new ReadableStream<Uint8Array>(
      { start: (given) => void (controller = given), pull: () => sink.pull(), cancel: () => this.#close() },
      { highWaterMark: 0 },
    );
    this.#sink = sink;
    this.#respond(status, headers, body);
    if (this.isClosed) sink.close();
    return sink;
  }

  #respond(status: number, headers: object, body: Body): void {
    const init = { status, headers: { ...this.#headers, ...headers } };
    // Hono adds the cookies and headers of earlier middleware only to a response of its own making
    this.respond(this.context.newResponse?.(body, init) ?? new Response(body, init));
    this.isAnswered = true;
  }

  #close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#sink?.close();
    // no method of a sink may call a handler
    queueMicrotask(() => this.#closeHandlers.splice(0).forEach((handler) => handler()));
  }
}
