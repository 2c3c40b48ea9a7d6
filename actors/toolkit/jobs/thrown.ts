/** What a job's function threw, as plain data of bounded size that every process can read. */
import { inspect } from 'node:util';
import type { Codec } from '../../index.js';
import { isError } from './pool/messages.js';
import { pack, type Packed, unpack } from '../base/packing.js';

/** An error, with those of its own fields that are numbers, truth values or texts. */
interface ErrorData {
  readonly [field: string]: unknown;
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  readonly cause?: Thrown;
  /** Those of an `AggregateError`. */
  readonly errors?: readonly Thrown[];
}

/** Anything other than an error is kept as text. */
export type Thrown = ErrorData | string;

/** The most errors that are kept of one failure, and the most characters of each one's texts. */
const errorsMax = 8;
const stackMax = 4000;
const textMax = 1000;
const fieldsMax = 12;

/** Never throws. */
export function thrownOf(error: unknown, room = { errors: errorsMax }): Thrown {
  room.errors -= 1;
  try {
    if (!isError(error)) return short(typeof error === 'string' ? error : inspect(error));
    const fields = Object.entries(error)
      .filter(([, value]) => ['number', 'boolean', 'string'].includes(typeof value))
      .slice(0, fieldsMax)
      .map(([key, value]: [string, unknown]) => [
        short(key, 50),
        typeof value === 'string' ? short(value, 200) : value,
      ]);
    const { name, message, stack = '', cause, errors } = error as Error & { errors?: unknown };
    const { errors: _other, ...own } = Object.fromEntries(fields) as Record<string, unknown>;
    const inner = (all: unknown[]) => all.flatMap((each) => (room.errors > 0 ? [thrownOf(each, room)] : []));
    return {
      ...own,
      name: short(name),
      message: short(message),
      stack: short(stack, stackMax),
      ...(cause !== undefined && { cause: inner([cause])[0] ?? '...' }),
      ...(Array.isArray(errors) && { errors: inner(errors) }),
    };
  } catch {
    return 'something that cannot be read';
  }
}

/** Packs the details of a failure. */
export function packDetails(codec: Codec, thrown: Thrown): Packed {
  return pack(codec, typeof thrown === 'string' ? [thrown] : thrown);
}

/** Undefined if there are no details. */
export function unpackDetails(codec: Codec, details: Packed | undefined): Thrown | undefined {
  const thrown = details ? (unpack(codec, details) as ErrorData | [string]) : undefined;
  return Array.isArray(thrown) ? thrown[0] : thrown;
}

/** The stack of an error, followed by those of its causes. */
export function stackOf(thrown: Thrown): string {
  if (typeof thrown === 'string') return thrown;
  const { name, message, stack, code, cause, errors = [] } = thrown;
  const own = stack.includes(message) && stack !== '' ? stack : `${name}: ${message}\n${stack}`.trimEnd();
  const causes = [...(cause === undefined ? [] : [cause]), ...errors].map((each) => `Caused by: ${stackOf(each)}`);
  return [typeof code === 'string' && !own.includes(code) ? `[${code}] ${own}` : own, ...causes].join('\n');
}

/** Makes an error like the one that was thrown. It has the fields, but not the class. */
export function revive(thrown: Thrown): unknown {
  if (typeof thrown === 'string') return thrown;
  const { name, message, stack, cause, errors, ...fields } = thrown;
  const error = new Error(message, cause === undefined ? {} : { cause: revive(cause) });
  Object.defineProperty(error, 'name', { value: name, writable: true, configurable: true });
  return Object.assign(error, fields, { stack }, errors && { errors: errors.map(revive) });
}

/** A text that a message can hold. */
function short(text: unknown, length = textMax): string {
  return Buffer.from(String(text).slice(0, length)).toString();
}
