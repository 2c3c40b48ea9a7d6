/** The versions of a user's function: see docs/deploying.md. */

/**
 * The props that name the version of a replicated or keyed actor.
 *
 * @example
 * ```ts
 * const add = (n: number, more: number) => n + more;
 * const props: VersionProps<{ sum: number }> = {
 *   version: 1,
 *   previous: { version: 0, f: add, upgrade: (sum: number) => ({ sum }) },
 * };
 * ```
 */
export interface VersionProps<State> {
  /** A whole number. Raise it whenever the function gives other results. A program without it has version 0. */
  readonly version?: number | undefined;
  /** The version that runs now. This process runs it too, until all have the new one. */
  readonly previous?: Previous<State> | undefined;
  /** With `'told'` the switch waits for `switchVersion`, so you can roll back until then. Default `'ready'`. */
  readonly switchWhen?: 'ready' | 'told' | undefined;
  /**
   * Default true: replicas compare their replies, sends, timers and states, and a restart compares them with its log.
   * Say false if they differ on purpose.
   */
  readonly compare?: boolean | undefined;
}

/**
 * An earlier version. If the next one has `onView`, `snapshot`, `restore`, `deadline`, `digest` or `immutable`, name
 * them here too, or say `undefined`. Keyed actors also name their initial state. Other props are those of the next.
 *
 * @example
 * ```ts
 * const previous: Previous<{ sum: number }> = {
 *   version: 1,
 *   f: (n: number, more: number) => n + more,
 *   upgrade: (sum: number) => ({ sum }),
 * };
 * ```
 */
export type Previous<Next> = Partial<Readonly<Record<FunctionProp, AnyFunction | undefined>>> & {
  readonly version: number;
  /** The actor's function in that version. */
  readonly f: AnyFunction;
  /**
   * Returns the state for the next version. It must be deterministic, and return no promise. `key` is that of a keyed
   * actor, or else the group's name. Default: the state stays.
   */
  readonly upgrade?: ((state: never, actor: { readonly key: string }) => Next) | undefined;
  readonly initialState?: unknown;
  readonly immutable?: boolean | undefined;
  /** The version before this one, for a state that may be as old. */
  readonly previous?: Previous<unknown> | undefined;
};

/** @inline */
type AnyFunction = (...all: never[]) => unknown;

/** @inline */
type FunctionProp =
  | 'initialStateFunc'
  | 'onView'
  | 'onDirect'
  | 'snapshot'
  | 'restore'
  | 'deadline'
  | 'summary'
  | 'digest'
  | 'isEmpty'
  | 'setAside'
  | 'accept';

/**
 * Where a deploy stands.
 *
 * @example
 * ```ts
 * const { current, unneeded }: Versions = versions(stock);
 * if (unneeded.includes(1)) console.log(`version ${current} runs, and the function of version 1 may go`);
 * ```
 */
export interface Versions {
  /** The version that runs, or the oldest among the shards. Null until this process knows it. */
  readonly current: number | null;
  /** The versions that each process can run, by its name. */
  readonly nodes: Readonly<Record<string, readonly number[]>>;
  /** The earlier versions that no state and no log of a running process needs any more. */
  readonly unneeded: readonly number[];
  /** Why a newer version does not run yet. */
  readonly waiting?: string;
}
