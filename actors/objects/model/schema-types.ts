/** What the compiler makes of a definition's schema, and of its `previous`. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { Any } from './inferring.js';
import type { IndexDefinition, IndexKeys } from './index-types.js';
import type { Method } from './inference.js';
import type { ArgsOf, ObjectContext, ObjectDefinition, WithDefaults } from './types.js';

/**
 * The state as methods see it.
 *
 * @inline
 */
export type Shaped<Schema, State, Defaults> = [Schema] extends [StandardSchemaV1]
  ? StandardSchemaV1.InferOutput<Schema>
  : WithDefaults<State, Defaults>;

/**
 * What the schema takes, or without one `Otherwise`.
 *
 * @inline
 */
type Given<Schema, Otherwise> = [Schema] extends [StandardSchemaV1] ? StandardSchemaV1.InferInput<Schema> : Otherwise;

/**
 * The fields that a stored state may lack: those that the schema fills, or without one the `defaults`.
 *
 * @inline
 */
export type Filling<Schema, Defaults> = [Schema] extends [StandardSchemaV1<infer Input, infer Output>]
  ? {
      [Name in keyof Output & keyof Input as undefined extends Input[Name] ? Name : never]: Output[Name];
    }
  : Defaults & object;

/**
 * Demands `state`, unless the schema fills all fields.
 *
 * @inline
 */
export type StateOption<Schema> =
  Record<never, never> extends Given<Schema, never> ? unknown : { readonly state: unknown };

/**
 * As a context it keeps the literals in a value, at any depth.
 *
 * @inline
 */
type Literals = '' | 0 | true | { readonly [name: string]: Literals } | readonly Literals[];

/**
 * What the schema takes. The other member only gives the context, since no value fits it.
 *
 * @inline
 */
type Literally<Schema> =
  | NoInfer<Given<Schema, unknown>>
  | { readonly 'a result that the schema takes': never; readonly [name: string]: Literals };

/**
 * An `upgrade` with this result.
 *
 * @inline
 */
type Upgrade<Result> = ((state: never, from: { readonly key: string; readonly version: number }) => Result) | undefined;

/**
 * The options that give the state its shape. The compiler infers the results of their functions before it knows the schema. So
 * only `Literals` keeps it from widening `'open'` to `string`. The first part only lets it infer the schema.
 *
 * @inline
 */
export type Shaping<Schema, State> = ([Schema] extends [never] ? { readonly schema?: Schema } : unknown) &
  (
    | {
        /** Checks each state that is stored, gives it its type, and fills the defaults of new fields. It must be synchronous. */
        readonly schema: StandardSchemaV1;
        /** Makes the state of an object that has none. It may leave out what the schema fills. Default: `{}`. */
        readonly state?: (object: { readonly key: string }) => Literally<Schema>;
        readonly upgrade?: Upgrade<Literally<Schema>>;
      }
    | {
        readonly schema?: undefined;
        /** Makes the state of an object that has none. */
        readonly state: (object: { readonly key: string }) => State;
        /** Returns the present shape for a state of any earlier version. Each read may run it, so use no chance or clock. */
        readonly upgrade?: Upgrade<NoInfer<State>>;
      }
  );

/**
 * After an error in a definition the compiler infers no methods, and would report each use of them too. With a schema,
 * `Instead` takes the place of what it has not inferred.
 *
 * @inline
 */
export type AfterError<Schema, Methods, Inferred, Instead> = [Schema] extends [undefined]
  ? Inferred
  : object extends Methods
    ? Instead
    : Inferred;

/**
 * The state of `previous`. It is the present one unless that has a schema or a state of its own.
 *
 * @inline
 */
type Former<Schema, State, Present> = [Schema] extends [StandardSchemaV1]
  ? StandardSchemaV1.InferOutput<Schema>
  : [State] extends [never]
    ? Present
    : State;

/**
 * What was different in the version before. `undefined` for a method, an index or a collection says that it was not there.
 *
 * @inline
 */
export type Changes<Schema, State, Methods, Present, Event, Collections> = Partial<
  Pick<
    ObjectDefinition<unknown, object, unknown>,
    'version' | 'upgrade' | 'defaults' | 'atomic' | 'errors' | 'formerly' | 'collections'
  >
> & {
  readonly schema?: Schema;
  readonly state?: (object: { readonly key: string }) => State & NoInfer<Given<Schema, unknown>>;
  readonly methods?: Methods &
    ThisType<Any> &
    Record<string, Method<ObjectContext<NoInfer<Former<Schema, State, Present>>, Event, Collections>> | undefined>;
  readonly indexes?: Record<string, IndexDefinition<NoInfer<Former<Schema, State, Present>>, IndexKeys> | undefined>;
  readonly unique?: Record<string, IndexDefinition<NoInfer<Former<Schema, State, Present>>, IndexKeys> | undefined>;
};

/**
 * The names of all fields of any member of a union.
 *
 * @inline
 */
type Fields<Value> = Value extends unknown ? keyof Value : never;

/**
 * The type of a field in those members of a union that have it.
 *
 * @inline
 */
type FieldOf<Value, Name> = Value extends unknown ? Value[Name & keyof Value] : never;

/**
 * The fields that only `One` has, down to a few levels. Assignment alone overlooks optional ones.
 *
 * @inline
 */
type Surplus<One, Other, Depth extends unknown[] = []> = unknown extends One | Other
  ? never
  : Depth['length'] extends 4
    ? never
    : One extends readonly unknown[]
      ? Surplus<One[number], FieldOf<Other, number>, [...Depth, 0]>
      : One extends Record<string, unknown> | { readonly [Name in keyof One]: unknown }
        ? One extends string | number | boolean | bigint | Date | ((...args: never) => unknown) | null | undefined
          ? never
          : {
              [Name in keyof One]-?: Name extends Fields<Extract<Other, object>>
                ? Surplus<One[Name], FieldOf<Extract<Other, object>, Name>, [...Depth, 0]>
                : Name;
            }[keyof One]
        : never;

/**
 * True if both versions of a method take the same arguments.
 *
 * @inline
 */
type Fits<One extends unknown[], Other extends unknown[]> = [One, Other] extends [Other, One]
  ? [Surplus<One, Other> | Surplus<Other, One>] extends [never]
    ? true
    : false
  : false;

/**
 * With a schema: makes each method an error whose parameters differ from those in `previous`. During a deploy either version
 * gets the calls of both.
 *
 * @inline
 */
export type FitsPrevious<Schema, Methods, OldMethods> = [Schema] extends [StandardSchemaV1]
  ? {
      readonly [
        Name in keyof Methods & keyof OldMethods as OldMethods[Name] extends undefined
          ? never
          : Fits<ArgsOf<Methods[Name]>, ArgsOf<OldMethods[Name]>> extends true
            ? never
            : Name
      ]: 'its parameters differ from those in previous: let both take the same, or give the new method another name';
    }
  : unknown;
