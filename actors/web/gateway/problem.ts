/** What a client is told of a failure (RFC 9457). It has no stack, and no message that the program has not listed. */
import { STATUS_CODES } from 'node:http';
import type { CallFailed } from '../../objects/index.js';

const statuses = {
  'bad-request': 400,
  invalid: 400,
  unauthenticated: 401,
  forbidden: 403,
  'other-site': 403,
  'other-user': 403,
  'not-found': 404,
  'wrong-verb': 405,
  'too-slow': 408,
  'too-large': 413,
  'not-json': 415,
  refused: 422,
  conflict: 422,
  'too-many': 429,
  failed: 500,
  unavailable: 503,
} as const;

/** A refusal or failure that its client may see. */
export class Problem extends Error {
  readonly status: number;
  readonly #more: object;

  constructor(
    readonly code: keyof typeof statuses,
    detail: string,
    more: object = {},
  ) {
    super(detail);
    this.status = statuses[code];
    this.#more = more;
  }

  /** Unlike `instanceof`, this throws for no value. */
  static is(value: unknown): value is Problem {
    return typeof value === 'object' && value !== null && #more in value;
  }

  toJSON(): object {
    const { status, code, message } = this;
    return { title: STATUS_CODES[status], status, code, detail: message, mayHaveTakenEffect: false, ...this.#more };
  }
}

/** Another gateway, or this one a little later, may serve the request. */
export function unavailable(mayHaveTakenEffect = false): Problem {
  return new Problem('unavailable', 'repeat the request, with the same Idempotency-Key', { mayHaveTakenEffect });
}

/** The answer to a repetition that has come with the credentials of somebody else. */
export function otherUser(mayHaveTakenEffect = false): Problem {
  return new Problem('other-user', 'another user may have made this call, so it is not repeated as the present one', {
    mayHaveTakenEffect,
  });
}

/** What a client may know of a call that the library has ended. Undefined if that is nothing. */
export function problemOfCall({ code, mayHaveTakenEffect, cause }: CallFailed): Problem | undefined {
  if (cause === 'other-user') return otherUser(mayHaveTakenEffect);
  if (cause === 'closed')
    return new Problem('conflict', 'this is a late duplicate of a call that its client has closed', {
      mayHaveTakenEffect,
    });
  if (cause === 'removed')
    return new Problem('conflict', 'this call has run already, and its outcome has gone with a removed object', {
      mayHaveTakenEffect,
    });
  // the other conflict is that of a method's own call: a new key would repeat what that has done
  if (code === 'conflict' && !mayHaveTakenEffect)
    return new Problem(code, 'this Idempotency-Key belongs to another call: use a new one');
  if (code === 'too-large')
    return new Problem(code, 'the arguments, the state or the result would be too large', { mayHaveTakenEffect });
  return ['busy', 'timeout', 'unavailable', 'ended'].includes(code) ? unavailable(mayHaveTakenEffect) : undefined;
}

/** A client's text, as a message quotes it. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text);
}
