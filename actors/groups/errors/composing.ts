/** Errors of `ctx.send`, `ctx.after` and `ctx.cancel`. Every replica throws them at the same message. */

/**
 * `ctx.send`, `ctx.after` or `ctx.cancel` cannot keep its promise here. The message says why, and what to do.
 *
 * @example
 * ```ts
 * const onCrash = (_msg: unknown, error: unknown, ctx: SupervisionContext): symbol =>
 *   error instanceof EffectRefused ? ctx.stop : ctx.resume;
 * ```
 */
export class EffectRefused extends Error {
  override readonly name = 'EffectRefused';
  constructor(
    readonly group: string,
    readonly call: 'send' | 'after' | 'cancel' | 'remove' | 'stamp',
    readonly why: string,
  ) {
    super(`'${group}' cannot use ctx.${call}: ${why}`);
  }
}

/**
 * A group has too many pending timers, or too many sends that their targets have not confirmed. The call had no effect.
 *
 * @example
 * ```ts
 * const sell = (sold: number, change: Change, ctx: ReplicatedContext<Change>): number => {
 *   try {
 *     ctx.send(stock, change);
 *   } catch (error) {
 *     if (!(error instanceof BacklogFull)) throw error;
 *     ctx.reply('try again later');
 *     return sold;
 *   }
 *   return sold + 1;
 * };
 * ```
 */
export class BacklogFull extends Error {
  override readonly name = 'BacklogFull';
  constructor(
    readonly group: string,
    readonly what: 'timers' | 'sends',
    /** How many the group has, and the bytes of their messages. */
    readonly count: number,
    readonly bytes: number,
    /** For sends: the target for which most of them wait. */
    readonly target?: string,
  ) {
    super(
      what === 'timers'
        ? `'${group}' cannot have more timers: ${count} (${bytes} bytes) are pending; ` +
            'cancel those that are not needed, or put less into their messages'
        : `'${group}' cannot send more: ${count} sends (${bytes} bytes) are not confirmed, most of them by ` +
            `'${String(target)}'; start a member of that group, or send more slowly`,
    );
  }
}
