/** Real processes and their engines are killed while their objects move from memory into stores. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { runCli } from '../../../../harness/commands.js';
import { type EventProcess, startEventProcess } from '../../../../harness/event-process.js';
import { stageOf } from '../../../../harness/stage.js';
import { freshDomain } from '../../../../harness/waiting.js';
import { thisTree } from '../../../../system/processes/release.js';

/** The steps of a migration, which node.ts defines. */
export const moments = ['converted', 'creating', 'flushed', 'named'];

const program = fileURLToPath(new URL('node.js', import.meta.url));

async function ask(node: EventProcess, command: string): Promise<unknown> {
  node.child.stdin?.write(`${command}\n`);
  return (await node.event(({ event }) => event === command, command))['value'];
}

/** `writer` is the library that makes the directory. All nodes die at each of the `kills` in turn, under writes. */
export async function expectNoLoss(
  t: ExecutionContext,
  writer: string,
  names: readonly string[],
  kills: readonly string[],
): Promise<void> {
  const stage = stageOf(t);
  const domain = freshDomain();
  const directory = join(stage.folder, 'data');
  async function live<T>(library: string, work: (first: EventProcess) => Promise<T>): Promise<T> {
    const nodes = names.map((name) =>
      startEventProcess(stage, name, process.execPath, [program, library, domain, directory, name, `${names.length}`]),
    );
    const result = await work(nodes[0]!);
    for (const { child } of nodes) child.kill('SIGKILL');
    await Promise.all(nodes.map(({ exited }) => exited));
    return result;
  }
  const opened = (await live(writer, (node) => ask(node, 'open'))) as string[];
  let confirmed: number[] = [];
  const expectAtLeast = (sums: number[], more: number): void => {
    t.deepEqual(
      sums.filter((sum, i) => sum < (confirmed[i] ?? 0) + more),
      [],
    );
    confirmed = sums;
  };
  for (const moment of kills) {
    await live(thisTree, async (node) => {
      await t.throwsAsync(ask(node, `migrate ${moment}`), { message: /it ended with SIGKILL/ });
      for (const { value } of node.events) expectAtLeast(value as number[], 1);
    });
  }
  await live(thisTree, async (node) => {
    t.is(await ask(node, 'count'), opened.length);
    // without its receipt a call would run again, and spoil the text that `sums` checks
    t.deepEqual(await ask(node, 'open'), opened);
    expectAtLeast((await ask(node, 'sums')) as number[], 0);
  });
  const { stdout, ...end } = await runCli('disk', directory, '--group', 'accounts', '--objects');
  t.like(end, { code: 0, stderr: '' });
  t.is(stdout.match(/"box":"timers"/g)?.length, opened.length);
}
