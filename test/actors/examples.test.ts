/** The README's examples. examples.long.ts runs the others. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { run, shows } from '../harness/examples.js';

test.serial('twenty lines: several processes share one replicated stock', async (t) => {
  const one = run(t, 'twenty-lines', '');
  await shows(one, /founded\n5\n/);
  const two = run(t, 'twenty-lines', '');
  await shows(two, /joined: .*\n10\n/);
  const three = run(t, 'twenty-lines', '');
  await shows(three, /joined: .*\n15\n/);
  await shows(two, /joined: [\s\S]*joined: /);
  // the oldest, and with it the coordinator
  one.child.kill('SIGKILL');
  for (const each of [two, three]) await shows(each, /failed: |excluded: /);
  const four = run(t, 'twenty-lines', '');
  await shows(four, /joined: .*\n20\n/);
  // as a container's first process it would not end by itself
  four.child.kill('SIGTERM');
  for (const each of [two, three]) await shows(each, /left: /);
  t.pass();
});

test('the README shows its first program as it is', (t) => {
  const root = new URL('../../../', import.meta.url);
  const readme = readFileSync(new URL('README.md', root), 'utf8');
  const blocks = [...readme.matchAll(/```ts\n(import \{ start[\s\S]*?)```/g)].map(([, code = '']) => code);
  const examples = ['first-tools'].map((name) => readFileSync(new URL(`examples/${name}.ts`, root), 'utf8'));
  const bare = (text: string) =>
    text
      .replace(/\/\*[\s\S]*?\*\//g, '')
      .replace(/^\/\/ prettier-ignore$/gm, '')
      .replace(/\s+/g, ' ')
      .trim();
  t.deepEqual(examples.map(bare), blocks.map(bare));
});

test.serial('a deploy: the rule and the state of auctions change under crashes', async (t) => {
  await t.notThrowsAsync(shows(run(t, 'deploy', ''), 'version 1 runs, and version 0 may go\n{ best: 110, bids: 1 }'));
});
