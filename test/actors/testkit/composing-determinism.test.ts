/** `expectDeterministic` compares sends and timers, and finds a plain `dispatch` or `setTimeout`. */
import test from 'ava';
import { expectDeterministic, Misused, NotDeterministic, type DeterminismCheck } from 'nact-groups/testkit';

function check(name: string, more: Partial<DeterminismCheck<number>> = {}): Promise<void> {
  const module = new URL('./composing-functions.js', import.meta.url);
  return expectDeterministic({ module, name, initialState: 0, messages: [1, 2, 3, 4], ...more });
}

test.serial('sends, timers, replies, awaited sleeps and what only one replica does pass', async (t) => {
  await t.notThrowsAsync(check('behaves'));
});

const line = String.raw`.*composing-functions\.ts:\d+:\d+`;

for (const [name, because] of [
  ['dispatches', String.raw`calls dispatch\(\).*ctx\.send${line}.*allow: \['dispatch'\]`],
  ['dispatchesToItself', String.raw`calls dispatch\(\).*ctx\.send${line}`],
  ['multicasts', String.raw`calls multicast\(\).*ctx\.send${line}`],
  ['setsATimeout', String.raw`calls setTimeout\(\).*ctx\.after${line}`],
  ['setsAnInterval', String.raw`calls setInterval\(\).*ctx\.after${line}`],
  ['sleepsAside', String.raw`calls setTimeout\(\).*ctx\.after${line}`],
  ['sendsItsProcess', String.raw`sends or timers differ.*from process to process[^]*ctx\.send\('mails', \d+\)`],
  ['waitsIfMine', String.raw`sends or timers differ.*ctx\.mine[^]*ctx\.after\(1000, 'late'\)`],
] as const) {
  test.serial(`'${name}' is refused`, async (t) => {
    const error = await t.throwsAsync(check(name), { instanceOf: NotDeterministic, message: new RegExp(because) });
    t.is(error.at, 1);
  });
}

test.serial('allow accepts what each replica is meant to do', async (t) => {
  await t.notThrowsAsync(check('dispatchesAndWaits', { allow: ['dispatch', 'setTimeout'] }));
});

test.serial('a group in a weaker order cannot send', async (t) => {
  await t.throwsAsync(check('sends', { order: 'fifo' }), { instanceOf: Misused, message: /message 1 .*total order/ });
});
