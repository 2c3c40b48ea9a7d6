/** Processes of Node.js, Bun and Deno form one domain. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { startEventProcess, type EventProcess } from '../../harness/event-process.js';
import { freePort } from '../../harness/ports.js';
import { stageOf } from '../../harness/stage.js';
import { toolFile } from '../../harness/tools.js';
import { freshDomain } from '../../harness/waiting.js';

const program = fileURLToPath(new URL('./runtime-node.js', import.meta.url));

/** The program in the package for this platform. npm runs no script here, so it has made no command of it. */
function installed(scope: string, file: string): string | undefined {
  const folder = toolFile(scope);
  const names = existsSync(folder) ? readdirSync(folder).sort() : [];
  return names.map((name) => path.join(folder, name, file)).find((each) => existsSync(each));
}

export const [bun, deno] = [installed('@oven', 'bin/bun'), installed('@deno', 'deno')];
/** The command and flags that run a script. */
export const runtimes = {
  node: [process.execPath],
  bun: [bun ?? ''],
  deno: [deno ?? '', 'run', '--allow-all'],
} as const;
type Runtime = keyof typeof runtimes;
const names = ['node', 'bun', 'deno'] as const;

// these options are for Node.js alone
delete process.env['NODE_OPTIONS'];
process.env['DENO_NO_UPDATE_CHECK'] = '1';
process.env['DO_NOT_TRACK'] = '1';

/** `test`, or else `test.skip` and the reason for a title. */
export const [maybe, lack] =
  bun && deno ? [test, ''] : [test.skip, ' (npm has installed no Bun or no Deno for this platform)'];

async function ask(node: EventProcess, command: string): Promise<unknown> {
  const answer = node.event(({ event }) => event === command, command, node.events.length);
  node.child.stdin?.write(`${command}\n`);
  return (await answer)['value'];
}

/** Declares the test of all three runtimes over one transport. */
export function testRuntimes(transport: 'the default transport' | 'tcp()'): void {
  maybe(`Node.js, Bun and Deno share tools and shards, and outlast kills, over ${transport}${lack}`, async (t) => {
    const [stage, domain] = [stageOf(t), freshDomain()];
    const addresses: string[] = [];
    while (transport === 'tcp()' && addresses.length < names.length) addresses.push(`127.0.0.1:${await freePort()}`);
    const begin = (name: Runtime): EventProcess => {
      const [command, ...flags] = runtimes[name];
      const where = addresses.length > 0 ? [addresses[names.indexOf(name)] as string, ...addresses] : [];
      return startEventProcess(stage, name, command, [...flags, program, name, domain, stage.folder, ...where]);
    };
    const nodes = { node: begin('node'), bun: begin('bun'), deno: begin('deno') };
    const askAll = (command: string) => Promise.all(names.map((name) => ask(nodes[name], command)));
    const endAll = async (): Promise<void> => {
      for (const name of names) nodes[name].child.stdin?.end();
      t.deepEqual(await Promise.all(names.map((name) => nodes[name].exited)), [0, 0, 0]);
    };

    t.deepEqual((await askAll('count')).sort(), [1, 2, 3]);
    await askAll('write');
    t.deepEqual(await ask(nodes.node, 'work'), ['node', 'node', 'bun', 'bun', 'deno', 'deno']);

    let count = 3;
    for (const [victim, successor] of [
      ['deno', 'bun'],
      ['bun', 'deno'],
    ] as const) {
      await ask(nodes[victim], 'hold');
      const counting = ask(nodes[successor], 'count');
      nodes[victim].child.kill('SIGKILL');
      t.is(await counting, ++count);
      nodes[victim] = begin(victim);
      t.true(await ask(nodes[victim], 'read'));
    }

    await endAll();
    for (const name of names) nodes[name] = begin(name);
    t.deepEqual(await askAll('read'), [true, true, true]);
    t.is(await ask(nodes.deno, 'count'), count + 1);
    await endAll();
    t.notRegex(names.flatMap((name) => nodes[name].log).join('\n'), /Z error /);
  });
}
