/** Errors of sending and reading messages and states. */

/**
 * Too many multicasts or requests of this node wait already, and this one was not sent. Await a receipt's `accepted` before you send
 * more.
 *
 * @example
 * ```ts
 * try {
 *   multicast(stock, change);
 * } catch (error) {
 *   if (!(error instanceof GroupFull)) throw error;
 *   console.warn(`${error.queued} wait already: ${change.sku} was not sent`);
 * }
 * for (const each of changes) await multicast(stock, each).accepted; // never throws GroupFull
 * ```
 */
export class GroupFull extends Error {
  override readonly name = 'GroupFull';
  constructor(
    readonly group: string,
    /** Multicasts that wait to be sent. For requests from outside the group, and for asks: those of this node that have no answer yet. */
    readonly queued: number,
    /** The bytes of these messages. */
    readonly queuedBytes: number,
    what: 'multicasts' | 'requests' = 'multicasts',
  ) {
    super(
      `the queue for group '${group}' is full: ${queued} ${what} (${queuedBytes} bytes) wait ` +
        (what === 'multicasts' ? 'to be sent; ' : 'for an answer; ') +
        `await the 'accepted' promise of a receipt${what === 'multicasts' ? '' : ', or an ask,'} before you send more`,
    );
  }
}

/**
 * This member is cut off from most of its domain, so the group cannot deliver what it sends. Nothing was sent. Send again when its
 * `status` is `active`, or spawn the member with `whileWedged: 'queue'`, which lets multicasts wait.
 *
 * @example
 * ```ts
 * try {
 *   multicast(stock, change);
 * } catch (error) {
 *   if (!(error instanceof GroupWedged)) throw error;
 *   await firstValueFrom(status(stock).pipe(filter((now) => now === 'active')));
 *   multicast(stock, change); // nothing was sent before, so nothing is done twice
 * }
 * ```
 */
export class GroupWedged extends Error {
  override readonly name = 'GroupWedged';
  constructor(
    readonly group: string,
    /** Which nodes are missing. */
    readonly why: string,
  ) {
    super(
      `nothing was sent to group '${group}', because this member is wedged: ${why}; send again when its status is 'active', ` +
        "or spawn it with whileWedged: 'queue' to let multicasts wait",
    );
  }
}

/**
 * The encoded message has more bytes than `limits.messageBytesMax` allows. Nothing was sent.
 *
 * @example
 * ```ts
 * try {
 *   multicast(room, { text: 'x'.repeat(30_000_000) });
 * } catch (error) {
 *   if (!(error instanceof MessageTooLarge)) throw error;
 *   console.log(`${error.bytes} bytes are too many: say it in ${Math.ceil(error.bytes / error.limit)} parts`);
 * }
 * ```
 */
export class MessageTooLarge extends Error {
  override readonly name = 'MessageTooLarge';
  constructor(
    readonly bytes: number,
    readonly limit: number,
    /** `effect`: the message is for `ctx.send`, `ctx.after` or `ctx.reply`, and exceeds a fixed limit. */
    what?: 'effect',
  ) {
    const remedy = what ? 'keep it in the state' : 'raise limits.messageBytesMax at all nodes';
    super(`the message has ${bytes} bytes, and the limit is ${limit}; send it in parts, or ${remedy}`);
  }
}

/**
 * The iterable that a `restore` reads throws this if the rest of the state will not come. When this call of `restore` has ended and
 * another member sends the state, the library calls `restore` again.
 *
 * @example
 * ```ts
 * const restore = async (rows: AsyncIterable<readonly [string, number]>) => {
 *   const counts = new Map<string, number>();
 *   try {
 *     for await (const [sku, n] of rows) counts.set(sku, n);
 *   } catch (error) {
 *     if (error instanceof TransferInterrupted) counts.clear(); // drop what was read
 *     throw error; // the library calls this again, with the state of another member
 *   }
 *   return counts;
 * };
 * ```
 */
export class TransferInterrupted extends Error {
  override readonly name = 'TransferInterrupted';
  constructor(
    readonly group: string,
    readonly why: string,
  ) {
    super(
      `the transfer of the state of '${group}' was interrupted: ${why}; a restore that was reading should drop what it has read`,
    );
  }
}

/**
 * This node can no longer make sure that every member delivers the multicast.
 *
 * @example
 * ```ts
 * try {
 *   await multicast(stock, change).stable;
 * } catch (error) {
 *   if (!(error instanceof MulticastFailed)) throw error;
 *   if (!error.mayHaveBeenDelivered) multicast(stock, change); // else read the state first
 * }
 * ```
 */
export class MulticastFailed extends Error {
  override readonly name = 'MulticastFailed';
  constructor(
    /** The multicast's id. */
    readonly id: string,
    /** True if some members may have delivered it all the same. False if no member has, and none will. */
    readonly mayHaveBeenDelivered: boolean,
    readonly why: string,
  ) {
    super(
      `multicast ${id} failed: ${why}; ` +
        (mayHaveBeenDelivered
          ? 'some members may have delivered it: read the state before you send it again'
          : 'no member has delivered it'),
    );
  }
}

/**
 * Something that a `flush` covers is lost, or may be. Read the state, and send again what it lacks. The next flush covers only what comes
 * after this one.
 *
 * @example
 * ```ts
 * dispatch(stock, change);
 * await flush(stock).catch(async (error: unknown) => {
 *   if (!(error instanceof FlushFailed)) throw error;
 *   console.log(error.why, await read(stock, (state) => state.tea));
 * });
 * ```
 */
export class FlushFailed extends Error {
  override readonly name = 'FlushFailed';
  constructor(
    readonly group: string,
    /** What was lost first. */
    readonly why: string,
  ) {
    super(
      `group '${group}' may lack something that this member has sent or seen: ${why}; read the state, and send again what it lacks`,
    );
  }
}

/**
 * The function of a group's actor awaits something that cannot happen before the function returns. Send without awaiting, or await
 * outside of the function.
 *
 * @example
 * ```ts
 * spawnReplicated(
 *   system,
 *   (state: Stock, { sku, n }: Change, ctx) => {
 *     // `await multicast(...).delivered` would throw WouldDeadlock: the delivery comes after this call. So only send.
 *     if (ctx.mine && state[sku] === 0) dispatch(ctx.self, { sku, n: 10 });
 *     return { ...state, [sku]: (state[sku] ?? 0) + n };
 *   },
 *   'stock',
 *   { initialState: {} },
 * );
 * ```
 */
export class WouldDeadlock extends Error {
  override readonly name = 'WouldDeadlock';
  constructor(
    readonly group: string,
    readonly what: string,
  ) {
    super(
      `the function of '${group}' awaits ${what} of its own group, which cannot come before the function returns; ` +
        `send without awaiting, or await it outside of the function`,
    );
  }
}

/**
 * The multicast asked for a weaker order than the group has. Replicas would diverge, so nothing was sent.
 *
 * @example
 * ```ts
 * try {
 *   multicast(stock, change, { order: 'fifo' });
 * } catch (error) {
 *   if (error instanceof OrderTooWeak) multicast(stock, change); // in the group's own order
 * }
 * ```
 */
export class OrderTooWeak extends Error {
  override readonly name = 'OrderTooWeak';
  constructor(
    readonly group: string,
    readonly asked: string,
    readonly least: string,
  ) {
    super(
      `group '${group}' has ${least} order, and this multicast asked for ${asked}, which is weaker; leave out 'order', or ask for a stronger one`,
    );
  }
}
