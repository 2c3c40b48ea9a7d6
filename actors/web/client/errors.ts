/** How a client's call or subscription fails. */
import { hasType } from './events.js';

/**
 * What a gateway says of a failure: see docs/reference/wire.md.
 *
 * @inline
 */
export interface Problem {
  readonly status?: number;
  readonly code?: string;
  readonly detail?: string;
  readonly name?: string;
  readonly classes?: readonly string[];
  readonly fields?: Readonly<Record<string, unknown>>;
  readonly subscriptionsMax?: number;
  /** What `Retry-After` asks for, in milliseconds. */
  readonly retryAfter?: number;
  readonly mayHaveTakenEffect?: boolean;
  readonly issues?: readonly { readonly path: readonly (string | number)[]; readonly message: string }[];
}

/**
 * A gateway has refused a request, or none has answered in time. If a method has thrown a listed error, this has its `name`
 * and its message.
 *
 * @example
 * ```ts
 * const mustSignIn = (error: unknown) => error instanceof GatewayError && error.code === 'unauthenticated';
 * ```
 */
export class GatewayError extends Error {
  /** The cause: see docs/reference/wire.md. The client itself says `timeout`, `closed` and `headers`, and `http` for a proxy's answer. */
  readonly code: string;
  /** The HTTP status, or 0 without an answer. */
  readonly status: number;
  /** True if the call may have committed, or may still. */
  readonly mayHaveTakenEffect: boolean;
  /** What the schemas say of the arguments. Each path begins with the argument's index. */
  readonly issues: NonNullable<Problem['issues']>;
  /** The fields of a method's error, if the gateway lists its class. */
  readonly fields?: Problem['fields'];

  /** The same in a minified page. */
  static override readonly name: string = 'GatewayError';

  constructor(problem: Problem, options?: ErrorOptions) {
    super(problem.detail, options);
    this.name = problem.name ?? 'GatewayError';
    this.code = problem.code ?? 'http';
    this.status = problem.status ?? 0;
    this.mayHaveTakenEffect = problem.mayHaveTakenEffect ?? false;
    this.issues = problem.issues ?? [];
    this.fields = problem.fields;
  }
}

/** Gives a method's error its fields and the nearest class that the page has, if it has one. */
export function withClass(
  error: Error,
  { classes, fields }: Problem,
  errors?: Readonly<Record<string, { readonly prototype: Error }>>,
): Error {
  for (const name of classes ?? [])
    if (errors?.[name]) return Object.setPrototypeOf(Object.assign(error, fields), errors[name].prototype) as Error;
  return error;
}

/** The problem in an answer. One that no gateway has written says nothing about the call. */
export async function problemIn(response: Response): Promise<Problem> {
  const { status, url, headers } = response;
  const text = await response.text();
  const wait = headers.get('retry-after') ?? '';
  const retryAfter = Math.max(0, (+wait >= 0 ? 1000 * +wait : Date.parse(wait) - Date.now()) || 0);
  if (hasType(response, 'application/problem+json')) return { ...(JSON.parse(text) as Problem), status, retryAfter };
  return {
    status,
    retryAfter,
    detail: `${url.slice(0, 200)} has answered ${status}, and not as a gateway does`,
    mayHaveTakenEffect: status >= 500 || status < 400,
  };
}

/** True if another try may succeed. */
export function isPassing({ status = 0, code }: Problem): boolean {
  return status === 408 || status === 429 || (status >= 500 && code !== 'failed');
}

/** True for the error that says that the program has not given its headers. */
export function isOfHeaders(error: unknown): error is GatewayError {
  return error instanceof GatewayError && error.code === 'headers';
}
