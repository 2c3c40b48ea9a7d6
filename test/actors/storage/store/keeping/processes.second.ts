/** Real processes with the real engine are killed while they flush, and come back to harmed stores. */
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { tablesOf } from '../../../../../actors/storage/store/engine/level-files.js';
import { type EventProcess, startEventProcess } from '../../../../harness/event-process.js';
import { isGone } from '../../../../harness/orphans.js';
import { stageOf } from '../../../../harness/stage.js';
import { eventually, freshDomain } from '../../../../harness/waiting.js';
import { enginePid } from '../engine/stores.js';

const program = fileURLToPath(new URL('note-node.js', import.meta.url));

/** Files that a store cannot do without. A kill in a compaction leaves others, whose loss harms nothing. */
async function neededIn(store: string): Promise<string[]> {
  const tables = (await tablesOf(store)).map(({ name }) => name);
  const logs = readdirSync(store).filter((name) => name.endsWith('.log'));
  // a table may have replaced an older log
  return [...tables, ...(tables.length > 0 ? logs.sort().slice(-1) : logs)].map((name) => join(store, name));
}

function siteOf(t: ExecutionContext) {
  const stage = stageOf(t);
  const domain = freshDomain();
  const directory = join(stage.folder, 'data');
  const filesOf = (node: string): string[] =>
    readdirSync(join(directory, node), { recursive: true }).map((name) => join(directory, node, String(name)));
  return {
    filesOf,
    start: (name: string) => startEventProcess(stage, name, process.execPath, [program, domain, directory, name]),
    /** The largest file of rows that the node needs. */
    async largestOf(node: string): Promise<string> {
      const stores = filesOf(node).filter((file) => file.endsWith('.rows'));
      const files = (await Promise.all(stores.map(neededIn))).flat();
      return files.reduce((one, other) => (statSync(other).size > statSync(one).size ? other : one));
    },
  };
}

async function ask(node: EventProcess, command: string): Promise<unknown> {
  node.child.stdin?.write(`${command}\n`);
  return (await node.event(({ event }) => event === command, command, node.events.length))['value'];
}

/** Kills all nodes in a flood of edits. Resolves with the last confirmed ones. */
async function killInFlood(nodes: readonly EventProcess[]): Promise<number[]> {
  const first = nodes[0]!;
  first.child.stdin?.write('flood\n');
  await first.event(({ event }) => event === 'edited', 'edits', first.events.length + 5);
  const engines = process.platform === 'linux' ? nodes.flatMap(({ child }) => enginePid(child.pid) ?? []) : [];
  for (const { child } of nodes) child.kill('SIGKILL');
  await Promise.all(nodes.map(({ exited }) => exited));
  // an engine outlives its node by a moment, in which it may end a compaction
  await eventually(() => engines.every(isGone), 'the engines end');
  return first.events.at(-1)!['value'] as number[];
}

async function expectEdits(t: ExecutionContext, node: EventProcess, confirmed: readonly number[]): Promise<void> {
  const found = (await ask(node, 'edits')) as number[];
  t.deepEqual(
    found.filter((edits, i) => edits < confirmed[i]!),
    [],
  );
}

const harms: Record<string, (file: string) => void> = {
  flipped: (file) =>
    writeFileSync(
      file,
      readFileSync(file).map((byte, i) => (i % 1000 === 500 ? byte ^ 1 : byte)),
    ),
  cut: (file) => truncateSync(file, 100),
  missing: (file) => rmSync(file),
};

test.serial('a lone process keeps its edits through kills, and stops at a missing file', async (t) => {
  const site = siteOf(t);
  let confirmed = await killInFlood([site.start('a')]);
  for (const name of ['a', 'b', 'c']) {
    const node = site.start(name);
    await expectEdits(t, node, confirmed);
    confirmed = await killInFlood([node]);
  }
  rmSync(await site.largestOf('c'));
  const files = site.filesOf('c').filter((file) => /\.(log|ldb)$/.test(file));
  t.like(await site.start('c').event(({ event }) => event === 'stopped', 'stop'), { value: 'DiskFailed' });
  t.deepEqual(
    files.filter((file) => !site.filesOf('c').includes(file)),
    [],
  );
});

test.serial('each of three replicas in turn mends a flipped, cut or missing file', async (t) => {
  const site = siteOf(t);
  const startAll = (): EventProcess[] => Object.keys(harms).map(site.start);
  let nodes = startAll();
  for (const [i, [name, harm]] of Object.entries(harms).entries()) {
    await ask(nodes[0]!, 'three');
    const confirmed = await killInFlood(nodes);
    const file = await site.largestOf(name);
    harm(file);
    nodes = startAll();
    const harmed = nodes[i]!;
    await expectEdits(t, harmed, confirmed);
    await eventually(
      () => harmed.log.some((line) => line.includes('the store is damaged')),
      () => `the damage of ${file} is noticed; the log has:\n${harmed.log.join('\n')}`,
    );
  }
});
