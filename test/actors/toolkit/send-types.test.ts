/** What `ctx.send` takes of the tools, and what must not compile. The build is the test. */
import test from 'ava';
import type { ReplicatedContext } from '../../../actors/index.js';
import type { Jobs, Lock, SharedMap, Topic } from '../../../actors/toolkit/index.js';

type Mail = { to: string; kind: 'welcome' | 'bill' };

export function compiles(ctx: ReplicatedContext, mails: Jobs<Mail, boolean>, prices: Topic<number>): void {
  ctx.send(mails, { to: 'ann', kind: 'bill' });
  ctx.send(mails.with({ delay: 5, id: 'bill 1' }), { to: 'ann', kind: 'bill' });
  ctx.send(prices, 3);

  // @ts-expect-error a wrong literal
  ctx.send(mails, { to: 'ann', kind: 'spam' });
  // @ts-expect-error a field is missing
  ctx.send(mails.with({ priority: 1 }), { to: 'ann' });
  // @ts-expect-error a job's result is not its data
  ctx.send(mails, true);
  // @ts-expect-error nobody waits for a send
  mails.with({ timeout: 5 });
  // @ts-expect-error a wrong type
  ctx.send(prices, '3');
}

export function takesNoOtherTool(ctx: ReplicatedContext, stock: SharedMap<number>, till: Lock): void {
  // @ts-expect-error a map
  ctx.send(stock, 3);
  // @ts-expect-error a lock
  ctx.send(till, 3);
}

/** Programs that were written before the tools became targets keep such lists. */
export function widens(mails: Jobs<Mail, boolean>, prices: Topic<number>): [Jobs<unknown, unknown>, Topic<unknown>] {
  return [mails, prices];
}

test('the build has checked the types of sends to tools', (t) => {
  t.deepEqual(
    [compiles, takesNoOtherTool, widens].map((f) => typeof f),
    ['function', 'function', 'function'],
  );
});
