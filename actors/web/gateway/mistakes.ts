/** Types by which a mistake in `expose` gives one error, at its place. */
import type { Any, Inferred } from '../../objects/model/inferring.js';
import type { Exposed } from './rules.js';

/**
 * The result of a mistaken call. It lets clients do anything.
 *
 * @inline
 */
export type Mistaken<Methods> = Exposed<
  true,
  Any,
  Record<keyof Methods, { args: Any[]; result: Any }>,
  Any,
  Any,
  Any,
  Any
>;

/**
 * The result of a rule. A mistake elsewhere ends the inference before it has one, and then any will do.
 *
 * @inline
 */
export type Picked<Result> = Result | ([Result] extends [never] ? unknown : never);

/**
 * Infers the listed names, and refuses those that are not known. Their `Rules` keep their types. In generic code the
 * names are `string`.
 *
 * @inline
 */
export type OnlyKnown<Names extends string, Known, What extends string, Rules> = Inferred<Record<Names, unknown>> &
  (string extends Names
    ? unknown
    : [Names] extends [keyof Known]
      ? unknown
      : {
          readonly [Name in Exclude<Names, keyof Known>]: Rules & Record<`the objects have no ${What} ${Name}`, never>;
        });
