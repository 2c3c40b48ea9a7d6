/** Others may go wrong however often: for each kind of mistake the log gets one line at once and one with the count. */
import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { limitedLog } from '../../../actors/groups/host/logging/log-limit.js';
import { environment } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';

test('a thousand lines of one kind become two, and the second has the count', async (t) => {
  const { logger, lines } = rememberingLogger();
  const log = limitedLog(logger);
  t.teardown(() => log.close());
  for (let i = 1; i <= 1000; i++) log.note('error', 'undecodable g', `a message cannot be decoded: ${i}`);
  for (let i = 1; i <= 3; i++) log.note('warn', 'direct g', 'dropped');
  await eventually(() => lines.length >= 4, 'the counts');
  t.deepEqual(lines.toSorted(), [
    'error a message cannot be decoded: 1',
    'error a message cannot be decoded: 1000 (998 more of this kind left out in the last second)',
    'warn dropped',
    'warn dropped (2 times in the last second)',
  ]);
});

test('a log that closes within the second still says how many lines it has left out', async (t) => {
  const { logger, lines } = rememberingLogger();
  const log = limitedLog(logger);
  for (const name of 'abcd') log.note('error', 'gateway', `${name} has failed`);
  await setImmediate();
  log.close();
  t.deepEqual(lines, ['error a has failed', 'error d has failed (2 more of this kind left out in the last second)']);
});

test('the first line of a kind is written before any other event, so a node that stops next does not lose it', async (t) => {
  const { logger, lines } = rememberingLogger();
  await setImmediate();
  const log = limitedLog(logger);
  log.note('error', 'fault g', 'the function threw');
  t.deepEqual(lines, [], "the user's logger does not run inside the protocol");
  await Promise.resolve();
  log.close();
  t.deepEqual(lines, ['error the function threw']);
});

test('the log tells only a limited number of kinds apart', async (t) => {
  const { logger, lines } = rememberingLogger();
  const log = limitedLog(logger);
  t.teardown(() => log.close());
  for (let i = 1; i <= 10_000; i++) log.note('warn', `kind ${i}`, `line ${i}`);
  await eventually(() => lines.some((line) => line.includes('left out in the last second')), 'the counts');
  t.true(lines.length <= 2 * 65, `${lines.length} lines`);
});

test("the test kit's log limits lines by its own seconds, however quickly those pass", async (t) => {
  const domain = await testDomain({ nodes: 1, spawn: (system) => environment(system) });
  t.teardown(() => domain.stop());
  for (const text of ['first', 'second', 'third']) {
    domain.node('a').actors.warn('one kind', text);
    await domain.advance(5000);
    t.regex(domain.log.at(-1) ?? '', new RegExp(`warn ${text}$`));
  }
});
