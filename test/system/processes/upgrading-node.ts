/**
 * A process of `upgrade-voters.long.ts`. It loads the release that its argument names, writes without a pause to a map,
 * a queue and a replicated actor, and tells what was confirmed. It takes commands from its standard input.
 */
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { start } from 'nact';
import type * as Core from '../../../actors/index.js';
import type * as Tools from '../../../actors/toolkit/index.js';

/** The argument, as JSON. */
export interface Setup {
  /** The folder of the release's programs. */
  readonly release: string;
  /** Makes this process's writes unique. */
  readonly label: string;
  readonly options: Core.GroupsOptions;
  readonly listen: string;
  readonly seeds: readonly string[];
}

const { release, label, options, listen, seeds } = JSON.parse(process.argv[2] ?? '') as Setup;
const load = (file: string): Promise<unknown> => import(pathToFileURL(path.join(release, 'actors', file)).href);
const core = (await load('index.js')) as typeof Core;
const tools = (await load('toolkit/index.js')) as typeof Tools;
const tell = (event: string, fields: object = {}): void => console.log(JSON.stringify({ event, ...fields }));

const system = start(core.groups({ ...options, transport: core.tcp({ listen, seeds: [...seeds] }) }));
try {
  await core.ready(system);
} catch (error) {
  tell('refused', { why: String(error) });
  process.exit(1);
}
const durable = options.directory !== undefined;
const map = tools.sharedMap<number>(system, 'map', { durable });
const queue = tools.jobs(system, 'queue', { durable });
const door = tools.lock(system, 'door');
const append = (state: readonly string[], write: string) => [...state, write];
const list = core.spawnReplicated(system, append, 'list', { initialState: [], durable });
core.domain(system).views.subscribe(({ nodes }) => tell('view', { names: nodes.map(({ name }) => name) }));

async function write(name: string): Promise<void> {
  const { fence, release } = await door.acquire();
  await release();
  const sent = core.multicast(list, name);
  await Promise.all([map.set(name, fence), queue.add(name), durable ? sent.durable : sent.stable]);
  tell('wrote', { name, fence });
}

let isWriting = false;
let writing = Promise.resolve();
let writes = 0;

async function keepWriting(): Promise<void> {
  while (isWriting) {
    await write(`${label}.${(writes += 1)}`).catch((error: unknown) => tell('failed', { why: String(error) }));
    await sleep(100);
  }
}

const commands: Record<string, () => Promise<object | void>> = {
  async write() {
    if (isWriting) return;
    isWriting = true;
    writing = keepWriting();
  },
  async rest() {
    isWriting = false;
    await writing;
  },
  async show() {
    await map.fetch('');
    const [writes, { waiting }] = [await core.read(list, (all) => all, { linearizable: true }), await queue.counts()];
    return { state: { list: writes, map: [...map], waiting } };
  },
  async leave() {
    isWriting = false;
    await core.leaveDomain(system);
    process.exit(0);
  },
};

for await (const command of createInterface({ input: process.stdin }))
  tell(command, (await commands[command]?.()) ?? {});
process.exit(1);
