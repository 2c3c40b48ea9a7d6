/** Errors of questions, of requests to a group, and of calls to actors of other nodes. */
import type { Reply, Unanswered } from '../types/questions.js';

/** The rest of the message when an ask fails: how many replies came, and which members did not reply. */
function standing(replies: readonly unknown[], missing: readonly Unanswered[], mayHaveTakenEffect: boolean): string {
  const without = missing.map(({ member, why }) => `${member.name} (${why})`).join(', ');
  return (
    `${replies.length} replied${without === '' ? '' : `, without ${without}`}; ` +
    (mayHaveTakenEffect
      ? 'the message may have taken effect: read the state before you ask again'
      : 'the message has taken no effect')
  );
}

/** The core gives this reason for a member that is there and has not replied. */
export const notYet = 'has not replied yet';

/** The reason why no reply has come. */
export const cannotReply = 'its function takes no context to reply with';

/** The remedy if members had the message and none replied: their function does not answer. */
const howToReply =
  'a member replies if its function calls ctx.reply(value): (state, message, ctx) => { ctx.reply(...); return state; }';

/**
 * Not enough members replied in time.
 *
 * @example
 * ```ts
 * try {
 *   await ask(stock, change, { replies: 'all', timeout: 500 });
 * } catch (error) {
 *   if (!(error instanceof AskTimedOut)) throw error;
 *   console.log(`${error.replies.length} in time, without ${error.missing.map(({ member }) => member.name).join(', ')}`);
 * }
 * ```
 */
export class AskTimedOut extends Error {
  override readonly name = 'AskTimedOut';
  constructor(
    readonly group: string,
    /** In milliseconds. */
    readonly timeout: number,
    /** The replies that came in time. */
    readonly replies: readonly Reply[],
    /** The members that have not replied. Empty if this node does not know who delivered the message. */
    readonly missing: readonly Unanswered[],
    /** False if no member has delivered the message, and none will. */
    readonly mayHaveTakenEffect: boolean,
    why?: string,
  ) {
    const isMute = replies.length === 0 && missing.some((each) => each.why === notYet);
    const remedy = isMute && (why === undefined || why === cannotReply) ? howToReply : undefined;
    const known = [why, remedy].filter((each) => each !== undefined).map((each) => `${each}; `);
    const outcome = why === cannotReply ? 'does not reply' : `has not replied within ${timeout} ms`;
    super(`'${group}' ${outcome}: ${known.join('')}${standing(replies, missing, mayHaveTakenEffect)}`);
  }
}

/**
 * No more replies can come, or this node cannot wait for them any longer.
 *
 * @example
 * ```ts
 * try {
 *   await ask(stock, change, { replies: 'one' });
 * } catch (error) {
 *   if (!(error instanceof AskFailed)) throw error;
 *   console.log(error.why, error.mayHaveTakenEffect ? 'read the state before you ask again' : 'ask again');
 * }
 * ```
 */
export class AskFailed extends Error {
  override readonly name = 'AskFailed';
  constructor(
    readonly group: string,
    readonly why: string,
    /** The replies that came before. */
    readonly replies: readonly Reply[],
    readonly missing: readonly Unanswered[],
    /** False if no member has delivered the message, and none will. */
    readonly mayHaveTakenEffect: boolean,
  ) {
    super(`asking '${group}' failed: ${why}; ${standing(replies, missing, mayHaveTakenEffect)}`);
  }
}

/**
 * The group did not accept a request: the option `accept` of its members, or `authorize` of the domain, said no. It has taken no effect.
 *
 * @example
 * ```ts
 * const shop = groupRef<Change>(system, 'stock');
 * try {
 *   await multicast(shop, { sku: 'tea', n: -5 }).delivered;
 * } catch (error) {
 *   if (error instanceof RequestRefused) console.log(error.why); // what `accept` returned, such as 'not so many left'
 * }
 * ```
 */
export class RequestRefused extends Error {
  override readonly name = 'RequestRefused';
  constructor(
    readonly group: string,
    /** The reason that `accept` or `authorize` gave. */
    readonly why: string,
  ) {
    super(`'${group}' refused this request: ${why}`);
  }
}

/**
 * A `query` cannot reach an actor of another node, or its answer can no longer come: that node has left the domain or was excluded, or
 * the actor has stopped. Ask for a new ref.
 *
 * @example
 * ```ts
 * try {
 *   console.log(await query(till, (sender) => ({ kind: 'total', sender }), 1000)); // a ref from another node's message
 * } catch (error) {
 *   if (!(error instanceof Unreachable)) throw error;
 *   console.log(`${error.target} ${error.maybeDone ? 'may have got it' : 'has not got it'}: ask for a new ref`);
 * }
 * ```
 */
export class Unreachable extends Error {
  override readonly name = 'Unreachable';
  constructor(
    /** The actor, as `node://path`. */
    readonly target: string,
    readonly why: string,
    /** True if the actor may have got the message all the same. False if it has not, and will not. */
    readonly maybeDone: boolean,
  ) {
    super(
      `no answer from ${target}: ${why}; ${maybeDone ? 'it may have got the message' : 'it did not get the message'}`,
    );
  }
}

/**
 * The call works only with actors of this node. For example, no actor can be spawned below one of another node.
 *
 * @example
 * ```ts
 * try {
 *   spawn(till, (sum: number, n: number) => sum + n, 'sum');
 * } catch (error) {
 *   if (error instanceof NotLocal) dispatch(till, { kind: 'have a sum' }); // the actor of the other node spawns it
 * }
 * ```
 */
export class NotLocal extends Error {
  override readonly name = 'NotLocal';
  constructor(
    /** The actor, as `node://path`. */
    readonly target: string,
  ) {
    super(
      `${target} is on another node, and this works only with actors of this one; send that actor a message instead`,
    );
  }
}

/**
 * No running process has a replica of the shard to which a key belongs. Calls work again when one returns, or when an
 * operator gives the shard up, and with it all shards of its group.
 *
 * @example
 * ```ts
 * const statusFor = (error: unknown) => (error instanceof ShardLost ? 503 : 500);
 * ```
 */
export class ShardLost extends Error {
  override readonly name = 'ShardLost';
  constructor(
    /** The name of the sharded actors. */
    readonly group: string,
    readonly shard: number,
    /** The names of the nodes that held it last, as far as they are known. */
    readonly holders: readonly string[],
    /** True if the shard may have applied the message before it was lost. */
    readonly maybeDone: boolean,
    isOnDisk = false,
    { first, last } = { first: shard, last: shard },
  ) {
    const keys = first === last ? 'its keys' : `the keys of all shards of its group, ${first} to ${last}`;
    super(
      `shard ${shard} of '${group}' has no replica${holders.length > 0 ? `; it was last on ${holders.join(', ')}` : ''}. ` +
        (isOnDisk
          ? 'Its keys are on disk: start the nodes that held it, with their directories'
          : `Bring back a node that has it, or give up ${keys}: npx nact-groups shards give-up ${group} ${shard}`),
    );
  }
}
