/** A method's result or error as it is stored and sent. */
import type { Codec } from '../../groups/api/index.js';
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
import { short, summaryOf, type Thrown, thrownFor } from '../../storage/codec/thrown.js';
import type { ErrorCodec } from './error-codec.js';
import { CallFailed, errorOf } from './errors.js';

/** Snapshots hold this pair. Only this file and the codecs look inside. */
export type Answer = readonly [kind: 'result' | 'error', data: Packed];

/** Stands for an answer that has gone with its object. */
export const erasedAnswer: Answer = ['error', 0];

/** False for a number, a boolean, nothing and the like. Those say little without their object's key, and need no erasing. */
export function hasContents([, data]: Answer): boolean {
  if (typeof data !== 'string') return typeof data !== 'number';
  return data.length > (data.startsWith('\0') ? 2 : 0);
}

/** Throws `NotEncodable`. */
export function resultAnswer(codec: Codec, result: unknown): Answer {
  return ['result', pack(codec, result)];
}

/** Never throws. Whatever a user's code may have thrown needs the `errors` of its type. */
export function errorAnswer(codec: Codec, error: unknown, errors?: ErrorCodec): Answer {
  const thrown = errors?.thrownOf(error) ?? thrownFor(codec, error);
  const isOwn = typeof thrown === 'object' && thrown.name === 'CallFailed' && error instanceof CallFailed;
  const titles: unknown = isOwn ? Object.getOwnPropertyDescriptor(error, 'tookEffect')?.value : undefined;
  if (!isOwn || !Array.isArray(titles)) return ['error', pack(codec, thrown)];
  const tookEffect = [...(titles as unknown[])]
    .slice(0, 100)
    .map((title) => (typeof title === 'string' ? short(title) : summaryOf(title)));
  return ['error', pack(codec, { ...thrown, tookEffect })];
}

/** True if the method has thrown, or the library has refused the call. */
export function isError([kind]: Answer): boolean {
  return kind === 'error';
}

/** The result or the error, packed. */
export function dataIn([, data]: Answer): Packed {
  return data;
}

/** A new copy of the error. Undefined for a result. Without `errors` it is short, and has no user's class. */
export function errorIn(codec: Codec, answer: Answer, errors?: ErrorCodec): Error | undefined {
  if (!isError(answer)) return undefined;
  if (dataIn(answer) !== dataIn(erasedAnswer)) return errorOf(unpack(codec, dataIn(answer)) as Thrown, errors);
  const why = 'this call has run already, and its outcome has gone with its object, which was removed since';
  return new CallFailed('conflict', why, true, { cause: 'removed' });
}

/** Returns a new copy of the result, or throws one of the error. */
export function unwrap(codec: Codec, answer: Answer, errors?: ErrorCodec): unknown {
  const error = errorIn(codec, answer, errors);
  if (error) throw error;
  return unpack(codec, dataIn(answer));
}

/** True for an error of the library after which clients try again by themselves. */
export function isTransient(codec: Codec, answer: Answer): boolean {
  const error = errorIn(codec, answer);
  return error instanceof CallFailed && ['busy', 'timeout', 'unavailable', 'ended'].includes(error.code);
}
