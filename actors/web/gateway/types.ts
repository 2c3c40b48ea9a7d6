/** A gateway as its users see it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { User } from '../../objects/index.js';

/**
 * The limits of a gateway. A *client* is a user, or at a public gateway a request.
 *
 * @example
 * ```ts
 * const limits: GatewayLimits = { bodyBytesMax: 1_000_000, streamMillis: 10_000 };
 * ```
 */
export interface GatewayLimits {
  /** The size of a request's body. Default 64 KiB. */
  readonly bodyBytesMax?: number | undefined;
  /** How deeply its arrays and objects may be nested. Default 32. */
  readonly depthMax?: number | undefined;
  /** The time in which it must arrive, in milliseconds. Default 5,000. */
  readonly bodyMillis?: number | undefined;
  /** The open calls and reads of a client. Default 256. */
  readonly callsMax?: number | undefined;
  /** The subscriptions of a client. Default 1,024. */
  readonly subscriptionsMax?: number | undefined;
  /** The memory for all requests and their buffers. A client gets no more than is still free. Default 256 MiB. */
  readonly bytesMax?: number | undefined;
  /** A stream ends within so many milliseconds, and its client must show its rights again. Default 60,000. */
  readonly streamMillis?: number | undefined;
  /** The milliseconds between heartbeats. A client turns to another gateway soon after a missed one. Default 1,000. */
  readonly heartbeatMillis?: number | undefined;
}

/**
 * Options of {@link gateway}.
 *
 * @example
 * ```ts
 * const options: GatewayOptions<{}> = { authenticate: 'public', expose: {}, origins: ['https://shop.example'] };
 * ```
 */
export interface GatewayOptions<Api, Request = IncomingMessage> {
  /**
   * Tells who makes a request, or with undefined or null refuses it. `'public'` lets all in. It gets the framework's
   * request, or both arguments of `fetch`. Declare their types, unless it is a request of `node:http`.
   */
  readonly authenticate:
    | 'public'
    | ((request: Request, ...context: never[]) => User | null | undefined | Promise<User | null | undefined>);
  /** What clients can reach, by the names that they use. Unless the gateway is public, each needs the rule `allow`. */
  readonly expose: Api;
  /** The path of the gateway, unless the framework mounts it at another. Default `'/api'`. */
  readonly base?: string | undefined;
  /** The other sites whose pages may use it, such as `'https://shop.example'`. Default: none. */
  readonly origins?: readonly string[] | undefined;
  /** A name that clients see in their status. Default: none. */
  readonly name?: string | undefined;
  readonly limits?: GatewayLimits | undefined;
}

/**
 * A request handler for `node:http` and Express. It passes requests for other paths to `next`.
 *
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * const serve = (api: Gateway<unknown>) =>
 *   createServer((request, response) => api(request, response, () => response.end('a page of my own')));
 * ```
 */
export interface Gateway<Api> {
  (request: IncomingMessage, response: ServerResponse, next?: () => void): void;
  /** The same as a plugin: `app.register(api.fastify)`. */
  readonly fastify: (app: unknown) => Promise<void>;
  /** Describes the methods and the reads as an OpenAPI 3.1 document. */
  readonly openApi: (info?: { readonly title: string; readonly version: string }) => Record<string, unknown>;
  /** Ends all streams, and sends further requests to other gateways. `leaveDomain` does this too. */
  readonly close: () => void;
  /** Only carries the types for clients. */
  readonly '~api'?: Api;
}

/**
 * What {@link gateway} returns. It also serves `node:http2`, and servers that take a `Request`.
 *
 * @example
 * ```ts
 * const stockOf = (api: PortableGateway<unknown>) => api.fetch(new Request('http://localhost/api/stock'));
 * ```
 */
export interface PortableGateway<Api> extends Gateway<Api> {
  (request: Http2ServerRequest, response: Http2ServerResponse, next?: () => void): void;
  /** The same for Hono, Next.js, `Bun.serve` and `Deno.serve`. `context` is Hono's, or what the server passes. */
  readonly fetch: (request: Request, context?: unknown) => Promise<Response>;
}
