/** `defineObject`, and what the compiler checks there. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { Any, Inferred } from './inferring.js';
import type { Code } from './code.js';
import { checkCode } from './definition.js';
import type { IndexDefinition, IndexKeys } from './index-types.js';
import type { EarlyThis, Fitting, LateThis, Method } from './inference.js';
import { completed, defined } from './previous.js';
import type { AfterError, Changes, Filling, FitsPrevious, Shaped, Shaping, StateOption } from './schema-types.js';
import type { ObjectContext, ObjectDefinition } from './types.js';

/**
 * Admits a copy of a definition whose type does not tell its indexes. Unlike `unknown`, it leaves functions their context.
 *
 * @inline
 */
type Unknown<Indexes> = unknown extends Indexes ? NonNullable<unknown> | null | undefined : never;

/** The methods of all definitions in this process, spawned or not. */
const methodNames = new Set<string>();

/** True if `defineObject` has seen a method with this name. */
export function isMethodName(name: string): boolean {
  return methodNames.has(name);
}

/**
 * Defines a type of objects. Their methods run in one process, so they may await anything and read any clock. Throws
 * `InvalidOption`.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
 * ```
 */
export function defineObject<
  State,
  Methods extends object,
  Event = never,
  Collections = unknown,
  Indexes = unknown,
  Unique = unknown,
  Names extends PropertyKey = never,
  const Atomic extends string = string,
  Defaults = unknown,
  Schema extends StandardSchemaV1 | undefined = undefined,
  OldSchema extends StandardSchemaV1 | undefined = undefined,
  OldState = never,
  OldMethods = unknown,
>(
  definition: Omit<
    ObjectDefinition<State, Methods, Event, Collections>,
    'state' | 'methods' | 'indexes' | 'unique' | 'upgrade' | 'previous'
  > &
    EarlyThis<Names> &
    Shaping<Schema, State> &
    StateOption<NoInfer<Schema>> & {
      readonly methods: Methods &
        LateThis<Methods> &
        Inferred<Record<Names, unknown>> &
        Record<string, Method<ObjectContext<Shaped<Schema, State, NoInfer<Defaults>>, Event, NoInfer<Collections>>>> &
        NoInfer<FitsPrevious<Schema, Methods, OldMethods>>;
      /** Orders in which all objects can be listed: `{ byBuyer: (state) => [state.buyer, state.at] }`. */
      readonly indexes?:
        | (Indexes & Record<string, IndexDefinition<NoInfer<Shaped<Schema, State, Defaults>>, IndexKeys>>)
        | Unknown<Indexes>;
      /** Indexes that refuse a second object with one key by `NotUnique`: `{ email: (state) => state.email }`. */
      readonly unique?:
        | (Unique & Record<string, IndexDefinition<NoInfer<Shaped<Schema, State, Defaults>>, IndexKeys>>)
        | Unknown<Unique>;
      // a copy of a definition has lost its names
      readonly atomic?: readonly (string extends Atomic ? Atomic : NoInfer<Names>)[] | undefined;
      readonly defaults?: Defaults & NoInfer<Fitting<Defaults, State>>;
      /** The code that runs until all processes have this one: a definition, or only what was different in it. */
      readonly previous?:
        | ObjectDefinition<unknown, object, unknown>
        | Changes<
            OldSchema,
            OldState,
            OldMethods,
            NoInfer<Shaped<Schema, State, Defaults>>,
            NoInfer<Event>,
            NoInfer<Collections>
          >
        | undefined;
    },
): ObjectDefinition<
  Shaped<Schema, State, Defaults>,
  AfterError<Schema, Methods, Methods, Record<Names, (ctx: never, ...args: Any[]) => Any>>,
  Event,
  Collections,
  AfterError<Schema, Methods, Indexes, Record<string, (state: never) => Any>>,
  Unique,
  Filling<Schema, Defaults>
> {
  const code =
    typeof definition === 'object' && definition !== null ? completed(definition as Partial<Code>) : definition;
  checkCode(code);
  defined.add(code);
  for (const name of Object.keys(code.methods)) methodNames.add(name);
  return code as never;
}
