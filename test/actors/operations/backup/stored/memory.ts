/** Real processes read a shard that is larger than the memory which they may hold. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { startEventProcess } from '../../../../harness/event-process.js';
import { cli } from '../../../../harness/stage.js';
import { stageOf } from '../../../../harness/stage.js';
import { freshDomain } from '../../../../harness/waiting.js';

/** In megabytes, for any amount of data: all that a command holds with its code, and what a node holds more than before. */
const most = { command: 40, node: 20 };
/** Otherwise dead buffers still count after a collection. */
const collecting = ['--expose-gc', '--no-concurrent-array-buffer-sweeping'];

/** Runs a command, checks its memory and its progress, and gives the number of objects that it has printed. */
async function expectBounded(t: ExecutionContext, ...args: readonly string[]): Promise<number> {
  const probe = new URL('memory-probe.js', import.meta.url).href;
  const child = spawn(process.execPath, [...collecting, '--import', probe, cli, ...args]);
  t.teardown(() => void child.kill());
  const since = Date.now();
  let objects = 0;
  createInterface(child.stdout).on('line', (line) => (objects += Number(line.startsWith('{"event":"object"'))));
  const [said] = await Promise.all([text(child.stderr), once(child, 'close')]);
  const peak = Number(/^peak (.*)/m.exec(said)?.[1]);
  t.log(`${args[0]!}: ${peak.toFixed(1)} MB, ${Date.now() - since} ms`);
  t.is(child.exitCode, 0, said);
  t.regex(said, /[=-]{24}/);
  t.true(peak < most.command);
  return objects;
}

/** Each of the notes has a text of this length, and a key of 1 kB. */
export async function expectStreaming(t: ExecutionContext, count: number, length: number): Promise<void> {
  const stage = stageOf(t);
  const domain = freshDomain();
  const at = (name: string): string => join(stage.folder, name);
  const program = fileURLToPath(new URL('memory-node.js', import.meta.url));
  const node = startEventProcess(stage, 'a', process.execPath, [
    ...collecting,
    program,
    domain,
    at('data'),
    `${count}`,
    `${length}`,
  ]);
  t.like(await node.event(({ event }) => event === 'listed', 'keys', 0, 300_000), { listed: count });
  await expectBounded(t, 'backup', at('copy'), '--domain', domain);
  node.child.stdin?.write('\n');
  const { before, peak } = await node.event(({ event }) => event === 'served', 'peak');
  t.log(`node: from ${Number(before).toFixed(1)} to ${Number(peak).toFixed(1)} MB`);
  t.true(Number(peak) - Number(before) < most.node);
  await expectBounded(t, 'restore', at('copy'), at('new'));
  for (const name of ['copy', 'new'])
    t.is(await expectBounded(t, 'disk', at(name), '--group', 'notes', '--objects'), count);
}
