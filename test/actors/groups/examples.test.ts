/** The README's examples. examples.long.ts runs the others. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { transformSync } from 'esbuild';
import { run, type Running, shows } from '../../harness/examples.js';
import { freePort } from '../../harness/ports.js';
import { readmeSamples } from '../../harness/readme.js';
import { root, stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

const samples = readmeSamples();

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

/** Returns a function that starts a sample as it stands, but with a domain and a port of the test's own. */
async function samplesFor(t: ExecutionContext): Promise<(name: keyof typeof samples) => Running> {
  const stage = stageOf(t);
  const domain = freshDomain();
  const port = String(await freePort());
  return (name) => {
    // the port first, since the domain's name has a process id, which may be 8080
    const text = samples[name].replace('8080', port).replace(/domain: '\w+'/, `domain: '${domain}'`);
    const { code } = transformSync(text, { loader: 'ts' });
    const child = stage.start(name, process.execPath, ['--input-type=module', '--eval', code]);
    return {
      child,
      get output() {
        return stage.logOf(child);
      },
    };
  };
}

test.serial("the README's replicated actor shows its views, and outlives a process", async (t) => {
  const start = await samplesFor(t);
  const one = start('actor');
  await shows(one, 'stock 5');
  const two = start('actor');
  await shows(two, 'stock 10');
  one.child.kill('SIGKILL');
  await t.notThrowsAsync(shows(two, /2 members[^]*1 members/));
});

test.serial("the README's tools, server and client run", async (t) => {
  const start = await samplesFor(t);
  await shows(start('tools'), /start 1[^]*I lead/);
  start('server');
  await t.notThrowsAsync(shows(start('client'), '1 likes'));
});

test('the README shows the example of tools as it is', (t) => {
  const example = readFileSync(path.join(root, 'examples/first-tools.ts'), 'utf8');
  const bare = (text: string) =>
    text
      .replace(/\/\*[\s\S]*?\*\//g, '')
      .replace(/^\/\/ prettier-ignore$/gm, '')
      .replace(/\s+/g, ' ')
      .trim();
  t.is(bare(samples.tools), bare(example));
});

test.serial('a deploy: the rule and the state of auctions change under crashes', async (t) => {
  await t.notThrowsAsync(shows(run(t, 'deploy', ''), 'version 1 runs, and version 0 may go\n{ best: 110, bids: 1 }'));
});
