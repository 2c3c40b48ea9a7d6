/** The errors of the test kit. Each says what was found. Those of a simulated run also give its seed. */
import { inspect } from 'node:util';
import type { Violation } from '../operations/checker/finding.js';

/** The environment variable with the seed of every run. */
export const seedVariable = 'NACT_GROUPS_SEED';

/** Says how to repeat a run. */
function repetition(seed: number): string {
  return `\n\nSeed ${seed}. The same run again: testDomain({ seed: ${seed} }), or ${seedVariable}=${seed} in the environment.`;
}

/**
 * Something did not happen within its simulated time.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: () => undefined });
 * try {
 *   await shop.until(() => shop.nodes.length === 4, 1000);
 * } catch (error) {
 *   if (error instanceof NotInTime) console.log(`seed ${error.seed}: not within ${error.within} ms`);
 * }
 * ```
 */
export class NotInTime extends Error {
  override readonly name = 'NotInTime';
  constructor(
    /** What the test waited for. */
    readonly what: string,
    /** The limit, in simulated milliseconds. */
    readonly within: number,
    readonly seed: number,
    log: readonly string[] = [],
  ) {
    super(`not within ${within} simulated milliseconds: ${what}${lastLines(log)}${repetition(seed)}`);
  }
}

/**
 * Members have stopped by themselves, for example because their state could not be sent. Or they left out a message at
 * which their function threw, while no `onCrash` decided what to do. This is an error even if all replicas agree.
 * A deploy also fails with it if the new program lacks a version, or if its `upgrade` throws.
 *
 * @example
 * ```ts
 * const strict = (sum: number, n: number) => {
 *   if (n < 0) throw new RangeError(`${n} is negative`);
 *   return sum + n;
 * };
 * const till = await testDomain({ spawn: (each) => spawnReplicated(each, strict, 'till', { initialState: 0 }) });
 * dispatch(till.node('a').actors, -1);
 * await till.expectConverged().catch((error: unknown) => {
 *   if (error instanceof MembersStopped) console.log(error.members); // [{ group: 'till', node: 'a', why: 'its function threw: ...' }, ...]
 * });
 * ```
 */
export class MembersStopped extends Error {
  override readonly name = 'MembersStopped';
  constructor(
    readonly members: readonly { readonly group: string; readonly node: string; readonly why: string }[],
    readonly seed: number,
    /** Replaces the words about a function that threw. */
    headline?: string,
  ) {
    const shown = members.map(({ group, node, why }) => `\n  '${group}' at ${node}: ${why}`);
    super(
      headline
        ? `${headline}:${shown.join('')}${repetition(seed)}`
        : `members have stopped by themselves or left out a message:${shown.join('')}\nA replicated actor without an onCrash leaves out a ` +
            `message at which its function throws; any other stops, as in nact.${repetition(seed)}`,
    );
  }
}

/**
 * Replicas of a group differ although they delivered the same messages in the same order: their function is not
 * deterministic, or has changed without a new version. A replay that differs from its log counts too.
 *
 * @example
 * ```ts
 * const toss = (sum: number, n: number) => sum + Math.round(n * Math.random()); // it has to be ctx.random()
 * const game = await testDomain({ spawn: (each) => spawnReplicated(each, toss, 'game', { initialState: 0 }) });
 * dispatch(game.node('a').actors, 100);
 * await game.expectConverged().catch((error: unknown) => {
 *   if (error instanceof ReplicasDiffer) console.log(error.states); // { a: 31, b: 87, c: 12 }
 * });
 * ```
 */
export class ReplicasDiffer extends Error {
  override readonly name = 'ReplicasDiffer';
  constructor(
    readonly group: string,
    /** States by node. If those are equal: figures of the timers and sends. Empty for a difference in the past. */
    readonly states: Readonly<Record<string, unknown>>,
    readonly seed: number,
    what = `the replicas of '${group}' differ, though they delivered the same messages`,
  ) {
    const shown = Object.entries(states).map(([node, state]) => `\n  ${node}: ${show(state)}`);
    super(
      `${what}.\nA changed function needs the options 'version' and 'previous'. The function and 'onView' must ` +
        `depend only on state, message and context, and set the same timers at all replicas.${shown.join('')}\nexpectDeterministic finds out what else the function depends on.${repetition(seed)}`,
    );
  }
}

/**
 * The trace of the run violates a guarantee: a bug in nact-groups.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: () => undefined });
 * await shop.expectConverged().catch((error: unknown) => {
 *   // a bug in nact-groups: report the seed, and what was violated
 *   if (error instanceof GuaranteeViolated) console.log(error.seed, error.violations.map(({ sentence }) => sentence));
 * });
 * ```
 */
export class GuaranteeViolated extends Error {
  override readonly name = 'GuaranteeViolated';
  constructor(
    readonly violations: readonly Violation[],
    readonly seed: number,
  ) {
    const shown = violations.map(
      ({ property, sentence, events }) =>
        `\n${property}: ${sentence}${events.map((event) => `\n  ${JSON.stringify(event)}`).join('')}`,
    );
    super(
      `a guarantee of nact-groups is violated; please report it with the seed:${shown.join('')}${repetition(seed)}`,
    );
  }
}

/**
 * A test asks for something impossible, such as a node that does not exist, or two nodes with one name.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ nodes: 2, spawn: () => undefined });
 * try {
 *   shop.crash('c');
 * } catch (error) {
 *   if (error instanceof Misused) console.log(error.message); // there are a and b only
 * }
 * ```
 */
export class Misused extends Error {
  override readonly name = 'Misused';
}

/**
 * The function of a replicated actor led to different states where replicas must agree, or made a call whose result
 * differs between replicas. Or it calls `dispatch` or `setTimeout`, which every replica would repeat.
 *
 * @example
 * ```ts
 * const module = new URL('./stock.js', import.meta.url);
 * await expectDeterministic({ module, messages: changes }).catch((error: unknown) => {
 *   if (error instanceof NotDeterministic) console.log(error.because, error.states); // what it depends on besides
 * });
 * ```
 */
export class NotDeterministic extends Error {
  override readonly name = 'NotDeterministic';
  constructor(
    /** What differed between the two runs and what that means, or the call with its line. */
    readonly because: string,
    /** The index of the message after which the states differ, or at which the call was made. */
    readonly at: number,
    readonly applied: unknown,
    /** Both states after it, as text; null if a call was found. */
    readonly states: readonly [string, string] | null,
  ) {
    const where = `message ${at} (${show(applied)})`;
    const rule = "A replicated actor's function must depend only on state, message and context";
    super(
      states
        ? `${because}\nAfter ${where} the states are\n  ${states[0]}\nand\n  ${states[1]}\n${rule}: use ctx.time as the clock (in total ` +
            'order; otherwise a time in the message) and ctx.random() for random numbers.'
        : `${because}\nIt was at ${where}. ${rule}.`,
    );
  }
}

/** A value in a line or two. */
export function show(value: unknown): string {
  const text = inspect(value, { depth: 4, breakLength: Infinity, compact: true, maxArrayLength: 20 });
  return text.length > showMax ? `${text.slice(0, showMax)} ...` : text;
}

const showMax = 400;
/** Number of log lines in an error. */
const linesMax = 8;

function lastLines(log: readonly string[]): string {
  const lines = log.slice(-linesMax).map((line) => `\n  ${line}`);
  return log.length === 0 ? '' : `\n\nThe last warnings:${lines.join('')}`;
}
