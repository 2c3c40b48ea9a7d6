/** `expectDeterministic` compares sends and timers, and finds a plain `dispatch` or `setTimeout`. */
// @alone because it loads the bundle
import test from 'ava';
import { check, line, testRefusal } from './composing-checks.js';

test.serial('sends, timers, replies, awaited sleeps and what only one replica does pass', async (t) => {
  await t.notThrowsAsync(check('behaves'));
});

testRefusal('dispatches', String.raw`calls dispatch\(\).*ctx\.send${line}.*allow: \['dispatch'\]`);
testRefusal('setsATimeout', String.raw`calls setTimeout\(\).*ctx\.after${line}`);
testRefusal(
  'sendsItsProcess',
  String.raw`sends or timers differ.*from process to process[^]*ctx\.send\('mails', \d+\)`,
);
