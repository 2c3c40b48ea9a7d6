/** Functions that send and keep time, in good ways and in bad ones, to try `expectDeterministic` on. */
import { setTimeout as sleep } from 'node:timers/promises';
import { dispatch, Nobody, type Ref } from 'nact';
import { type GroupRef, multicast, type ReplicatedContext, sendTo, type SendTarget } from 'nact-groups';

type Ctx = ReplicatedContext<unknown>;

/** The program sets this when it starts. The check only loads the module. */
const refs = {} as { stock: GroupRef<unknown> };
const standIn = new Nobody() as Ref<unknown>;
const mails: SendTarget<unknown> = { [sendTo]: (message) => ({ group: 'mails', message }) };

/** Does all that a replicated function may do. */
export async function behaves(sum: number, n: number, ctx: Ctx): Promise<number> {
  ctx.send(refs.stock, { n, replyTo: ctx.self });
  ctx.send(mails, ctx.random());
  ctx.after(n * 1000, { at: ctx.time }, { name: `timer ${n}` });
  ctx.cancel(`timer ${n - 1}`);
  dispatch(ctx.sender, sum);
  if (ctx.mine) dispatch(standIn, n);
  if (ctx.rank === 0) setTimeout(() => undefined, 1000);
  await new Promise((resolve) => setTimeout(resolve, 1));
  await sleep(1);
  clearInterval(setInterval(() => undefined, 1000));
  return sum + n;
}

/** A function that makes this call at its second message. */
const calling = (call: (ctx: Ctx) => unknown) => (sum: number, n: number, ctx: Ctx) => {
  if (n === 2) call(ctx);
  return sum + n;
};

export const dispatches = calling(() => dispatch(refs.stock, 1));
export const dispatchesToItself = calling((ctx) => dispatch(ctx.self, 1));
export const multicasts = calling(() => multicast(refs.stock, 1));
export const setsATimeout = calling(() => setTimeout(() => undefined, 0));
export const setsAnInterval = calling(() => setInterval(() => undefined, 1000));
export const sleepsAside = calling(() => sleep(1000));
export const dispatchesAndWaits = calling(() => (dispatch(standIn, 1), setTimeout(() => undefined, 1000)));
export const sendsItsProcess = calling((ctx) => ctx.send(mails, process.pid));
export const waitsIfMine = calling((ctx) => ctx.mine && ctx.after(1000, 'late'));
export const sends = calling((ctx) => ctx.send(mails, 1));
