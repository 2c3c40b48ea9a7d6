/** A request and its answer, whatever server carries them. The gateway's core knows nothing else of HTTP. */
import type { User } from '../../objects/index.js';
import type { Share } from './budget.js';
import type { Problem } from './problem.js';
import type { Sink } from './sink.js';

/** A result in JSON, none, or a problem. */
export type Outcome = string | undefined | Problem;

/** Takes a request's body. */
export interface BodyReader {
  /** Must copy what it keeps. */
  take(chunk: Uint8Array): void;
  end(isWhole: boolean): void;
}

/** How a stream is sent. */
export interface StreamOptions {
  /** Lets the connection serve further requests afterwards, which makes each write a little dearer. */
  readonly keepsConnection?: boolean;
}

/** The names of headers are in lower case. Only one of `answer` and `stream` may be called, once. */
export interface Exchange {
  readonly method: string;
  /** What follows the question mark, still encoded. */
  readonly query: string;
  /** Stands for the client of a public gateway. Undefined for a request that cannot be served on its connection now. */
  readonly connection: object | undefined;
  /** True once the client has left, or has taken the whole answer. */
  readonly isClosed: boolean;
  /** True once the head of an answer is on its way. */
  readonly isAnswered: boolean;
  /** If a middleware has read the body: what it has left of it, as bytes or parsed. */
  readonly bodyRead: { readonly value: unknown } | undefined;
  header(name: string): string | undefined;
  /** Calls the reader only after it has returned. The result stops the reading. */
  readBody(reader: BodyReader): () => void;
  /** Sets a header of the answer. */
  setHeader(name: string, value: string): void;
  /** Adds to a list that a middleware may have begun. */
  appendHeader(name: string, value: string): void;
  answer(outcome: Outcome): void;
  /** Sends the head of server-sent events. If the exchange is closed already, the sink soon closes too. */
  stream(options?: StreamOptions): Sink;
  /** Cuts the client off. */
  destroy(): void;
  /** Calls the handler once, and at once if the exchange is closed already. */
  onClose(handler: () => void): void;
}

/** A request whose user is known. Its share is released when it has been served and its exchange has closed. */
export interface Visit {
  readonly exchange: Exchange;
  readonly user: User;
  readonly tag: string;
  readonly share: Share;
}
