/** More functions that `expectDeterministic` refuses for their sends and timers, and its option `allow`. */
import test from 'ava';
import { Misused } from 'nact-groups/testkit';
import { check, line, testRefusal } from './composing-checks.js';

testRefusal('dispatchesToItself', String.raw`calls dispatch\(\).*ctx\.send${line}`);
testRefusal('multicasts', String.raw`calls multicast\(\).*ctx\.send${line}`);
testRefusal('setsAnInterval', String.raw`calls setInterval\(\).*ctx\.after${line}`);
testRefusal('sleepsAside', String.raw`calls setTimeout\(\).*ctx\.after${line}`);
testRefusal('waitsIfMine', String.raw`sends or timers differ.*ctx\.mine[^]*ctx\.after\(1000, 'late'\)`);

test.serial('allow accepts what each replica is meant to do', async (t) => {
  await t.notThrowsAsync(check('dispatchesAndWaits', { allow: ['dispatch', 'setTimeout'] }));
});

test.serial('a group in a weaker order cannot send', async (t) => {
  await t.throwsAsync(check('sends', { order: 'fifo' }), { instanceOf: Misused, message: /message 1 .*total order/ });
});
