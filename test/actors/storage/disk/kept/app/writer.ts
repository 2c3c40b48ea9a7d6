/** Lets real processes of release 0.6.0 write an archive: `node dist/test/actors/storage/disk/kept/main.js app-switched-killed`. */
import { type ChildProcess, fork } from 'node:child_process';
import { on, once } from 'node:events';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { endWithThisProcess } from '../../../../../harness/stage.js';
import { eventually } from '../../../../../harness/waiting.js';
import type { Order, Role } from './node.js';
import { type Confirmed, type Plan, plans } from './plans.js';

async function startNode(role: Role): Promise<ChildProcess> {
  const child = fork(new URL('node.js', import.meta.url), [JSON.stringify(role)]);
  endWithThisProcess(() => child.kill('SIGKILL'));
  await once(child, 'message');
  return child;
}

async function ask(nodes: readonly ChildProcess[], order: Order, argument?: string): Promise<void> {
  const askOne = async (node: ChildProcess): Promise<void> => {
    node.send([order, argument]);
    for await (const [{ done }] of on(node, 'message', { close: ['exit'] })) if (done === order) return;
    throw new Error(`a process has ended at the order '${order}'`);
  };
  await Promise.all(nodes.map(askOne));
}

async function kill(nodes: readonly ChildProcess[]): Promise<void> {
  for (const node of nodes) node.kill('SIGKILL');
  await Promise.all(nodes.map((node) => once(node, 'exit')));
}

async function writePlan(folder: string, plan: Plan): Promise<void> {
  const directory = join(folder, 'data');
  const nodes = await Promise.all(plan.nodes.map((name) => startNode({ release: '0.6.0', name, directory, plan })));
  const first = nodes.slice(0, 1);
  await ask(nodes, 'ready');
  await ask(first, 'fill', 'early');
  await ask(nodes, 'snapshot');
  await ask(first, 'fill', 'late');
  if (plan.hasBackup) await ask(first, 'backup', join(folder, 'backup'));
  let confirmed: Confirmed = { counts: [], transfers: 0 };
  if (plan.end === 'killed') {
    nodes[0]?.on('message', (report: { confirmed?: Confirmed }) => (confirmed = report.confirmed ?? confirmed));
    await ask(first, 'load');
    const isShared = (): boolean => plan.nodes.every((name) => existsSync(join(directory, name, 'shared.wal')));
    const hasWritten = (): boolean =>
      (confirmed.counts[0] ?? 0) > 100 && (plan.switches === 0 || confirmed.transfers > 5);
    await eventually(() => isShared() && hasWritten(), 'shared logs');
  } else await ask(nodes, 'stop');
  await kill(nodes);
  writeFileSync(join(folder, 'confirmed.json'), JSON.stringify(confirmed));
}

/** Release 0.2.0 writes tools and two desks, and is killed. Release 0.6.0 then spawns only one desk, and stops. */
async function writeInherited(folder: string): Promise<void> {
  const role = {
    name: 'a',
    directory: join(folder, 'data'),
    plan: { nodes: ['a'], switches: 0, end: 'killed' },
  } as const;
  const old = [await startNode({ ...role, release: '0.2.0', only: ['tools', 'desk', 'ledger'] })];
  await ask(old, 'ready');
  for (const round of ['early', 'late']) await ask(old, 'fill', round);
  await kill(old);
  const later = [await startNode({ ...role, release: '0.6.0', only: ['desk'] })];
  await ask(later, 'ready');
  await ask(later, 'fill', 'later');
  await ask(later, 'stop');
  await kill(later);
}

/** Writes the contents of the archive with this name into the folder, and returns their names. */
export async function writeApp(folder: string, name: string): Promise<string[]> {
  const plan = plans[name];
  await (plan ? writePlan(folder, plan) : writeInherited(folder));
  // an archive cannot hold a socket
  for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
    if (file.endsWith('.sock')) rmSync(join(folder, file));
  return readdirSync(folder);
}
