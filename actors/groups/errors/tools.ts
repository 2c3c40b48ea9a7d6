/** The errors that only the tools throw. A method of an object may pass them on. */

/**
 * A map, a queue of jobs or a rate limit holds as much as its options allow. The call has changed nothing.
 *
 * @example
 * ```ts
 * const seats = sharedMap<string>(system, 'seats', { maxEntries: 100 });
 * await seats.set('ann', '12a').catch((error: unknown) => {
 *   if (error instanceof ToolFull) console.log(`${error.option} is ${error.limit}`);
 * });
 * ```
 */
export class ToolFull extends Error {
  override readonly name = 'ToolFull';
  constructor(
    /** Such as `map 'carts'`. */
    readonly tool: string,
    /** The option that sets the limit. */
    readonly option: string,
    readonly limit: number,
  ) {
    super(`${tool} is full: ${option} is ${limit}; try again when it holds less, or raise ${option}`);
  }
}

/**
 * A call has waited for as long as its `timeout` allows.
 *
 * @example
 * ```ts
 * await lock(system, 'till').run(() => console.log('mine'), { timeout: 500 }).catch((error: unknown) => {
 *   if (error instanceof WaitTimedOut) console.log('the till is busy');
 * });
 * ```
 */
export class WaitTimedOut extends Error {
  override readonly name = 'WaitTimedOut';
  constructor(
    /** Such as `lock 'till'`. */
    readonly tool: string,
    /** In milliseconds. */
    readonly timeout: number,
    /** False if the call has changed nothing, and never will. */
    readonly mayHaveTakenEffect: boolean,
  ) {
    super(
      `waited ${timeout} ms for ${tool}; ` +
        (mayHaveTakenEffect
          ? 'the call may still take effect: look before you repeat it'
          : 'the call has taken no effect: repeat it, or raise its timeout'),
    );
  }
}

/**
 * A job has no result: its last attempt threw, somebody cancelled or removed it, or the queue does not know it.
 *
 * @example
 * ```ts
 * await jobs<string>(system, 'mails').add('ann@example.org').done.catch((error: unknown) => {
 *   if (error instanceof JobFailed) console.log(error.id, error.outcome, error.why);
 * });
 * ```
 */
export class JobFailed extends Error {
  override readonly name = 'JobFailed';
  constructor(
    readonly id: string,
    /** `unsendable`: the job is done, but no message can hold its result. */
    readonly outcome: 'failed' | 'cancelled' | 'removed' | 'unsendable' | 'unknown',
    /** For a job that has failed: what its function threw, as text. */
    readonly why: string,
    /** `cause` is a copy of what the function threw, with its stack and its own causes. */
    options?: ErrorOptions,
  ) {
    super(`job '${id}' has no result: ${why}`, options);
  }
}
