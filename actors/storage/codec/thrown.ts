/** What a user's function threw, as plain data of bounded size that every process can read. */
import { inspect } from 'node:util';
import { asContents } from '../../../lib/contents.js';

/** What objects add to an error. */
export interface Extras {
  /** The names of its class and of those that it extends, the nearest first. Default: its `name`. */
  readonly $classes?: readonly string[];
  /** Packed values, which replace the short ones. */
  readonly $fields?: readonly (readonly [key: string, data: unknown])[];
  /** Set if an object's `upgrade` has failed with it. False after `ctx.afresh`. */
  readonly $ofUpgrade?: boolean;
}

type ExtrasOf = (error: Error, short: ErrorData) => Extras;

/** Reads the {@link Extras}. */
export interface Reviver {
  /** An error of the right class. */
  blankOf(data: ErrorData): Error;
  fieldsOf?(data: ErrorData): [string, unknown][];
}

/** An error, with those of its own fields that are numbers, truth values or texts. */
export interface ErrorData extends Extras {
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
const fieldsMax = 12;
/** The characters of a name or a message. */
export const textMax = 1000;
/** Room for about ten frames. */
const simulatedFrameBytes = 1000;

/** Never throws. `outer` are the errors that contain this one. */
export function thrownOf(
  error: unknown,
  extrasOf?: ExtrasOf,
  room = { errors: errorsMax },
  outer: readonly unknown[] = [],
): Thrown {
  room.errors -= 1;
  if (outer.includes(error)) return '[Circular]';
  try {
    const isError = error instanceof Error || Error.isError(error);
    if (!isError) return short(typeof error === 'string' ? error : textOfValue(error));
    const { name, message, stack = '', cause, code, errors } = error as Error & Record<string, unknown>;
    const fields = Object.entries<unknown>({
      ...error,
      code,
      errors: undefined,
      $classes: undefined,
      $fields: undefined,
      $ofUpgrade: undefined,
    })
      .filter(([, value]) => ['number', 'boolean', 'string'].includes(typeof value))
      // a text in place of `toString` would make the revived error throw
      .filter(([key]) => !(key in Object.prototype))
      .slice(0, fieldsMax)
      .map(([key, value]) => [short(key, 50), typeof value === 'string' ? short(value, 200) : value] as const);
    const path = [...outer, error];
    const inner = (all: unknown[]) =>
      all.flatMap((each) => (room.errors > 0 ? [thrownOf(each, extrasOf, room, path)] : []));
    const own = {
      ...Object.fromEntries(fields),
      name: short(name),
      message: short(message),
      stack: short(stack, stackMax),
    };
    return {
      ...own,
      ...extrasOf?.(error, own),
      ...(cause !== undefined && { cause: inner([cause])[0] ?? '...' }),
      // `slice` and `flatMap` would keep the class of an array, which no codec knows
      ...(Array.isArray(errors) && {
        errors: inner(Array.from({ length: Math.min(errors.length, errorsMax) }, (_, at): unknown => errors[at])),
      }),
    };
  } catch {
    return 'something that cannot be read';
  }
}

/** A thrown value that is no error, as the message that its caller gets. An object is only quoted there. */
function textOfValue(value: unknown): string {
  return typeof value === 'object' && value !== null ? asContents(inspect(value)) : inspect(value);
}

/** The error that stands for a thrown value that is no error. Its message is that value, and its stack marks it as data. */
export function errorOfText(text: string): Error {
  const error = new Error(text);
  error.stack = `Error: ${asContents(text)}`;
  return error;
}

/** The message of an error, for the log. Marks it if the error is from {@link errorOfText}, or is a copy of such a one. */
function messageToLog({ message, stack }: Pick<Error, 'message' | 'stack'>): string {
  const marked = asContents(message);
  return stack?.startsWith(`Error: ${marked}`) ? marked : message;
}

/**
 * The message of whatever was thrown, for a text that may reach the log. A value that is no error may be anything, such as an
 * argument, so it counts as data. Never throws.
 */
export function messageOfThrown(error: unknown): string {
  const thrown = thrownOf(error);
  return typeof thrown === 'string' ? asContents(thrown) : messageToLog(thrown);
}

/** A mark on the codecs of simulated nodes. It never changes. */
export const simulatedCodecs = new WeakSet<object>();

/**
 * {@link thrownOf} for a message. Stacks name files, and the sizes of packets steer a simulation. So each stack gets
 * a fixed size there, and a seed gives the same run in any folder.
 */
export function thrownFor(codec: object, error: unknown, extrasOf?: ExtrasOf): Thrown {
  const thrown = thrownOf(error, extrasOf);
  return simulatedCodecs.has(codec) ? withEvenStacks(thrown) : thrown;
}

function withEvenStacks(thrown: Thrown): Thrown {
  if (typeof thrown === 'string') return thrown;
  const { message, stack, cause, errors } = thrown;
  const even = Buffer.alloc(Buffer.byteLength(message) + simulatedFrameBytes, ' ');
  even.write(stack);
  return {
    ...thrown,
    stack: even.toString(),
    ...(cause !== undefined && { cause: withEvenStacks(cause) }),
    ...(errors && { errors: errors.map(withEvenStacks) }),
  };
}

/** As {@link messageOfThrown}, with the name of an error before its message. */
export function summaryOf(error: unknown): string {
  const thrown = thrownOf(error);
  if (typeof thrown === 'string') return asContents(thrown);
  return thrown.message === '' ? thrown.name : `${thrown.name}: ${messageToLog(thrown)}`;
}

/** The stack of an error, followed by those of its causes. */
export function stackOf(thrown: Thrown): string {
  if (typeof thrown === 'string') return asContents(thrown);
  const { name, code, cause, errors = [] } = thrown;
  const message = messageToLog(thrown);
  const stack = thrown.stack.trimEnd();
  const own = stack.includes(message) && stack !== '' ? stack : `${name}: ${message}\n${stack}`.trimEnd();
  const causes = [...(cause === undefined ? [] : [cause]), ...errors].map((each) => `Caused by: ${stackOf(each)}`);
  return [typeof code === 'string' && !own.includes(code) ? `[${code}] ${own}` : own, ...causes].join('\n');
}

/** What {@link stackOf} has after the message: the frames and the causes. It begins with a line feed, or is empty. */
export function framesOf(thrown: Thrown): string {
  const stack = stackOf(thrown);
  return stack.slice(withoutFrames(stack).length);
}

/** The part of a text before its stack. */
export function withoutFrames(text: string): string {
  return text.split(/\n(?: {4}at |Caused by: )/, 1)[0] ?? '';
}

/** A mark on errors: what {@link revive} has made of `ErrorData.errors`. */
const innerErrors = new WeakMap<Error, unknown>();

/** The keys of an error's enumerable fields. The inner errors of a copy are no field, as its cause is none. */
export function fieldKeysOf(error: Error): string[] {
  return Object.keys(error).filter((key) => key !== 'errors' || Reflect.get(error, key) !== innerErrors.get(error));
}

/** Makes an error like the one that was thrown. It calls no constructor or setter of a user's class. */
export function revive(thrown: Thrown, reviver?: Reviver): unknown {
  if (typeof thrown === 'string') return thrown;
  const {
    name,
    message,
    stack,
    cause,
    errors,
    $classes: _classes,
    $fields: _fields,
    $ofUpgrade: _mark,
    ...fields
  } = thrown;
  const error = reviver?.blankOf(thrown) ?? new Error(message);
  const put = (key: string, value: unknown, enumerable = false): unknown =>
    Object.defineProperty(error, key, { value, enumerable, writable: true, configurable: true });
  put('name', name);
  put('stack', stack.trimEnd());
  if (cause !== undefined) put('cause', revive(cause, reviver));
  if (errors) {
    const inner = errors.map((each) => revive(each, reviver));
    innerErrors.set(error, inner);
    put('errors', inner, true);
  }
  for (const [key, value] of [...Object.entries(fields), ...(reviver?.fieldsOf?.(thrown) ?? [])])
    put(key, value, key !== 'message' && key !== 'cause');
  return error;
}

/** A text that a message can hold. */
export function short(text: unknown, length = textMax): string {
  return Buffer.from(String(text).slice(0, length)).toString();
}
