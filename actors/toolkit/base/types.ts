/** The options and members that all tools have. */
import type { Explanation, GroupStatus } from '../../groups/api/index.js';

/**
 * Ends a wait early.
 *
 * @example
 * ```ts
 * const briefly: WaitOptions = { timeout: 500 };
 * await sharedMap<number>(system, 'stock').set('tea', 5, briefly);
 * ```
 */
export interface WaitOptions {
  /** The call rejects with this signal's reason. A write that is already sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /** The call rejects with {@link WaitTimedOut} after so many milliseconds. Default: no limit. */
  readonly timeout?: number | undefined;
}

/**
 * Options of every tool.
 *
 * @example
 * ```ts
 * const light: ToolOptions = { replica: false, whileWedged: 'queue' };
 * await topic<string>(system, 'news', light).publish('tea is back');
 * ```
 */
export interface ToolOptions {
  /** With false, this process holds no state and goes through a process that does. Default true. */
  readonly replica?: boolean | undefined;
  /**
   * While this process is cut off from the majority, calls fail with `GroupWedged` (`refuse`) or wait (`queue`). By
   * default they wait only while a process of this machine stalls.
   */
  readonly whileWedged?: 'refuse' | 'queue' | undefined;
}

/**
 * Says how far a process can trust what it reads from its own memory.
 *
 * @example
 * ```ts
 * const { isCurrent, asOf }: ToolStatus = sharedMap(system, 'carts').status;
 * if (!isCurrent) console.log(`the carts may be ${Date.now() - asOf} ms old`);
 * ```
 */
export interface ToolStatus {
  readonly state: GroupStatus;
  /** False until this process has the state, while it knows that it is cut off, and after the end. */
  readonly isCurrent: boolean;
  /** The time of the last message or view that this replica has applied, or 0. It lacks nothing from before. */
  readonly asOf: number;
  /** Only for a map with `whenCut: 'both'`: the names of lost replicas. They may go on writing at another side. */
  readonly missing?: readonly string[];
}

/**
 * What every tool has.
 *
 * @example
 * ```ts
 * const carts: Tool = sharedMap(system, 'carts');
 * await carts.ready({ timeout: 5000 });
 * await carts.close();
 * ```
 */
export interface Tool extends AsyncDisposable {
  readonly name: string;
  readonly status: ToolStatus;
  /** Resolves when this process has the state and its earlier calls have ended. Only local reads need it. */
  ready(options?: WaitOptions): Promise<void>;
  /**
   * Why the tool's group waits. Its `summary` has holders and queues, waiting jobs or sizes, if this process has a
   * replica.
   */
  explain(): Explanation;
  /** Ends the use of this object. Its parent's stop and `await using` do the same. */
  close(options?: WaitOptions): Promise<void>;
}
