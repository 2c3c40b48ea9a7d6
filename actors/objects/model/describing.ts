/** The words in which errors and the log say where a method has failed. A key appears only through `ObjectType.title`. */
import type { Codec } from '../../groups/api/index.js';
import { type Packed, unpack } from '../../storage/codec/packed.js';
import { framesOf, simulatedCodecs, type Thrown } from '../../storage/codec/thrown.js';
import { type Answer, dataIn, erasedAnswer, isError } from './answer.js';
import type { ObjectType } from './definition.js';
import type { User } from './types.js';

/** The characters of a user's id, and of a method's name. */
const nameCharsMax = 80;
/** Each failed message keeps so many characters of its stack: about ten frames. */
const keptFrameCharsMax = 1200;

/** Such as ` for the user 'ann'`. Empty without a user, and for the nameless one of a public gateway. */
export function forUser(user: User | undefined): string {
  return user?.id ? ` for the user '${cut(String(user.id), nameCharsMax)}'` : '';
}

/** Such as `carts.of('c1').pay`. `method` may be a former name, or '' if the message names none. */
export function titleOfMethod(type: ObjectType, key: string, method: string): string {
  return method === '' ? type.title(key) : titleOfRun(type, key, type.names.present(method));
}

/** The same for a run, whose `method` has the name that it has in the running code. */
export function titleOfRun(type: ObjectType, key: string, method: string): string {
  return `${type.title(key)}.${cut(method, nameCharsMax)}`;
}

/** Such as `a send` or `the timer 'beat'`. Only a timer has a name. */
export function kindOfLetter(isTimer: boolean, name: string | undefined): string {
  if (!isTimer) return 'a send';
  return name ? `the timer '${name}'` : 'a timer';
}

/** The stack of the error in an answer, as {@link framesOf} gives it. */
export function framesIn(codec: Codec, answer: Answer): string {
  if (!isError(answer) || dataIn(answer) === dataIn(erasedAnswer)) return '';
  return framesOf(unpack(codec, dataIn(answer)) as Thrown);
}

/**
 * The lines that follow the cause in the list of failed messages: the method, and the top of its stack. A simulation
 * keeps no stack, since the length of a file's name would steer it.
 */
export function whereFailed(codec: Codec, title: string, answer: Answer): string {
  const frames = simulatedCodecs.has(codec) ? '' : framesIn(codec, answer);
  const end = frames.length > keptFrameCharsMax ? frames.lastIndexOf('\n', keptFrameCharsMax) : frames.length;
  return `\n    in ${title}${frames.slice(0, end)}`;
}

/** The round trip mends half a surrogate pair, which no message can hold. */
export function cut(text: string, charsMax: number): string {
  return Buffer.from(text.slice(0, charsMax)).toString();
}

/** The name of the method in a call; '' if it has none. */
export function methodOf(codec: Codec, call: Packed): string {
  const message = unpack(codec, call);
  return Array.isArray(message) && typeof message[0] === 'string' ? message[0] : '';
}
