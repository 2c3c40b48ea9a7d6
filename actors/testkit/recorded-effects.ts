/**
 * `ctx.send`, `ctx.after` and `ctx.cancel` for `expectDeterministic`. They only record their arguments, so that replays
 * can be compared. A module may have no refs in that check, so any target will do.
 */
import { digestWith } from '../codec/digest.js';
import { encode } from '../codec/encoder.js';
import { noRefs, type RefCodec } from '../codec/wire-format.js';
import { type ReplicatedContext, sendTo, type SendTarget } from '../types/composing.js';
import { show } from './errors.js';

/** One call. */
export interface RecordedEffect {
  /** Equal for equal calls. */
  readonly digest: string;
  readonly shown: string;
}

/** Refs by their names: the rest of a ref differs from process to process. */
const refsByName: RefCodec = { ...noRefs, isRef: (value) => 'system' in value && 'type' in value, pack: nameOf };

function nameOf(target: unknown): string {
  const { name, type } = Object(target) as { readonly name?: unknown; readonly type?: unknown };
  return [target, name, type].find((each) => typeof each === 'string') ?? 'a target';
}

/** The three calls. They add to the list, and throw at a message that cannot be encoded, as the real ones do. */
export function recordingInto(
  effects: RecordedEffect[],
): Pick<ReplicatedContext<unknown>, 'send' | 'after' | 'cancel'> {
  const record = (call: string, ...args: unknown[]): void => {
    encode(args, refsByName);
    effects.push({ digest: digestWith(refsByName, [call, args]), shown: `ctx.${call}(${args.map(show).join(', ')})` });
  };
  return {
    send(target, message) {
      const redirected = (target as Partial<SendTarget<unknown>> | undefined)?.[sendTo]?.(message);
      if (redirected) record('send', redirected.group, redirected.message);
      else record('send', nameOf(target), message);
    },
    after: (millis, message, options) =>
      record('after', millis, message, ...(options?.name === undefined ? [] : [{ name: options.name }])),
    cancel: (name) => record('cancel', name),
  };
}
