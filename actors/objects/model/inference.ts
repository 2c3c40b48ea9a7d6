/** The types by which the compiler infers a definition's methods: see docs/internals/objects.md. */
import type { Any } from './inferring.js';
import type { ObjectDefinition } from './types.js';

/**
 * Gives types only to a function that needs exactly these arguments. The compiler drops the signatures that are too short
 * for a function, and uses none if a generic one is left beside a plain one.
 *
 * @inline
 */
type Needing<Context, Fewer extends unknown[], Args extends unknown[] = [...Fewer, Any]> = {
  (ctx: Context, ...args: Args): Any;
  <_Unlike>(ctx: Context, ...args: Fewer): Any;
};

/**
 * Any method. One signature with `...args: any[]` would make `limit = 20` an `any` too, so there is one for each number
 * of required arguments. The last member gives no types, and takes all methods. `Any` keeps the compiler from the
 * results, so that two types of objects may name each other.
 *
 * @inline
 */
export type Method<Context> =
  | ((ctx: Context) => Any)
  | Needing<Context, []>
  | Needing<Context, [Any]>
  | Needing<Context, [Any, Any]>
  | Needing<Context, [Any, Any, Any]>
  | Needing<Context, [Any, Any, Any, Any], Any[]>
  | Needing<Context, Any[], Any[]>;

/**
 * `this` once the methods are inferred. Until then the condition hides it, since a look at it would end their inference.
 *
 * @inline
 */
export type LateThis<Methods> = [Methods] extends [never] ? unknown : ThisType<Methods>;

/**
 * `this` while the compiler infers the result of a method. It knows only the names by then. It is also `this` in
 * `state` and `upgrade`, where that is the definition.
 *
 * @inline
 */
export type EarlyThis<Names extends PropertyKey> = ThisType<
  Record<Names, (...args: Any[]) => Any> & Record<keyof ObjectDefinition<unknown, object>, Any>
>;

/**
 * What defaults must be where the state has their fields too.
 *
 * @inline
 */
export type Fitting<Defaults, State> = [keyof Defaults] extends [never]
  ? unknown
  : {
      readonly [Name in keyof Defaults]: Name extends keyof State
        ? Defaults[Name] extends Record<string, unknown>
          ? Fitting<Defaults[Name], NonNullable<State[Name]>>
          : State[Name]
        : unknown;
    };

/**
 * The fields that a default fills completely. A nested default may have only some of its object's fields.
 *
 * @inline
 */
type Filled<State, Defaults> = {
  [Name in keyof State & keyof Defaults]: Defaults[Name] extends Record<string, unknown>
    ? Defaults[Name] extends State[Name]
      ? Name
      : never
    : Name;
}[keyof State & keyof Defaults];

/**
 * A state that may lack what its defaults fill, also in nested objects.
 *
 * @inline
 */
export type Unfilled<State, Defaults> = [keyof Defaults] extends [never]
  ? State
  : State extends object
    ? Omit<State, keyof Defaults> & {
        [Name in keyof State & keyof Defaults]?: Defaults[Name] extends Record<string, unknown>
          ? Unfilled<State[Name], Defaults[Name]>
          : State[Name];
      } & { [Name in keyof State as Exclude<Name & keyof Defaults, Filled<State, Defaults>>]: unknown }
    : State;
