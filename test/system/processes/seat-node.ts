/**
 * A process of `seats.long.ts`. It appends to a list without a pause.
 * It tells each confirmed write, and the roster of each configuration. A line on its standard input makes it show the list.
 */
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { start } from 'nact';
import type * as Registry from '../../../actors/groups/host/registry.js';
import type * as Core from '../../../actors/index.js';
import type { Setup } from './upgrading-node.js';
import { thisTree } from './release.js';

const { label, options, durable, listen, seeds } = JSON.parse(process.argv[2] ?? '') as Omit<Setup, 'release'>;
const load = (file: string): Promise<unknown> => import(pathToFileURL(path.join(thisTree, 'actors', file)).href);
const core = (await load('index.js')) as typeof Core;
const { hostOf } = (await load('groups/host/registry.js')) as typeof Registry;
const tell = (event: string, fields: object): void => console.log(JSON.stringify({ event, ...fields }));

const system = start(core.groups({ ...options, transport: core.tcp({ listen, seeds: [...seeds] }), insecure: true }));
const append = (state: readonly string[], write: string) => [...state, write];
const list = core.spawnReplicated(system, append, 'list', { initialState: [], durable });

hostOf(system).domain.subscribe((config) => {
  if (config === undefined) return;
  const { id, number, nodes, roster } = config;
  const log = hostOf(system).incarnation.core?.membership.log ?? [];
  const knowsOfSeat = log.some(({ changes }) => changes.some(({ kind }) => kind === 'seat'));
  tell('config', { id, number, names: nodes.map(({ name }) => name), roster, knowsOfSeat });
});

async function show(): Promise<void> {
  tell('list', { list: await core.read(list, (all) => all, { linearizable: true }) });
}

async function write(name: string): Promise<void> {
  const sent = core.multicast(list, name, { uniform: true });
  await (durable ? sent.durable : sent.delivered);
  tell('wrote', { name });
}

createInterface({ input: process.stdin }).on('line', () => void show());
process.once('SIGTERM', () => void core.leaveDomain(system).then(() => process.exit(0)));

for (let writes = 1; ; writes++) {
  await write(`${label}.${writes}`).catch((error: unknown) => tell('failed', { why: String(error) }));
  await sleep(200);
}
