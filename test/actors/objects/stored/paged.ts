/** A program whose calls have chosen idempotency keys, enough of them for the second switch. */
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import * as objects from '../../../../actors/objects/index.js';

/** Its two shards outgrow their fronts after about half as many calls. */
export const callCount = 600;

/** Each ticket has a number, and some have a result that a removal has to erase. */
export function spawnTickets(system: Ref<never>, library = objects) {
  const desk = library.defineObject({
    state: () => 0,
    methods: {
      draw: (ctx, hasText: boolean) => (hasText ? { text: `secret of ${ctx.key}`, number: ++ctx.state } : ++ctx.state),
      close: (ctx) => ctx.remove(),
    },
  });
  const desks = library.spawnObjects(system, desk, 'desks', { durable: true, shards: 2 });
  const draw = (call: number) =>
    library.callAs(desks.of(`desk ${call % 10}`), { idempotencyKey: `call ${call}` }).draw(call % 7 === 0);
  /** Makes or repeats these calls, some at a time, and gives their results. */
  const drawAll = async (from = 0, to = callCount): Promise<unknown[]> => {
    const results: unknown[] = [];
    for (let call = from; call < to; call += 10)
      results.push(...(await Promise.all(Array.from({ length: 10 }, (_, more) => draw(call + more)))));
    return results;
  };
  return { desks, draw, drawAll };
}

/** The results of the first so many calls, if each has run once. */
export function resultsUpTo(count: number): unknown[] {
  return Array.from({ length: count }, (_, call) => {
    const number = 1 + Math.floor(call / 10);
    return call % 7 === 0 ? { text: `secret of desk ${call % 10}`, number } : number;
  });
}

/** The number of full pages of receipts in the replicas of a node. */
export function pagesAt(system: Ref<never>): number {
  const count = (part: unknown): number => {
    if (typeof part !== 'object' || part === null) return 0;
    if ('$tablet' in part) return (part as { paged?: { prints: Map<string, string> } }).paged?.prints.size ?? 0;
    const parts: unknown[] = part instanceof Map ? [...part.values()] : Object.values(part);
    return parts.reduce((sum: number, each) => sum + count(each), 0);
  };
  const members = [...hostOf(system).members.values()].filter(({ isDurable }) => isDurable);
  return count(members.map(({ replica }) => replica.state));
}
