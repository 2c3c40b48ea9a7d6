/**
 * A process of `deployment.ts`. It loads the release that its argument names, writes without a pause to the tools, to
 * replicated actors and to shards, and tells what was confirmed. It takes commands from its standard input.
 */
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { start } from 'nact';
import type * as Core from '../../../actors/index.js';
import type * as Sharding from '../../../actors/sharding/index.js';
import type * as Tools from '../../../actors/toolkit/index.js';

/** The argument, as JSON. */
export interface Setup {
  /** The folder of the release's programs. */
  readonly release: string;
  /** Makes this process's writes unique. */
  readonly label: string;
  readonly options: Core.GroupsOptions;
  readonly durable: boolean;
  readonly listen: string;
  readonly seeds: readonly string[];
}

/** What a process has. */
export interface Shown {
  readonly list: readonly string[];
  readonly keyed: readonly string[];
  readonly echoes: readonly string[];
  readonly map: readonly (readonly [string, number])[];
  readonly spread: readonly (readonly [string, number | undefined])[];
  readonly waiting: number;
  readonly used: number;
}

const { release, label, options, durable, listen, seeds } = JSON.parse(process.argv[2] ?? '') as Setup;
const load = (file: string): Promise<unknown> => import(pathToFileURL(path.join(release, 'actors', file)).href);
const core = (await load('index.js')) as typeof Core;
const tools = (await load('toolkit/index.js')) as typeof Tools;
const { spawnSharded } = (await load('sharding/index.js')) as typeof Sharding;
const tell = (event: string, fields: object = {}): void => console.log(JSON.stringify({ event, ...fields }));

const system = start(core.groups({ ...options, transport: core.tcp({ listen, seeds: [...seeds] }), insecure: true }));
await core.ready(system);
const map = tools.sharedMap<number>(system, 'map', { durable });
const queue = tools.jobs(system, 'queue', { durable });
const door = tools.lock(system, 'door');
const limit = tools.rateLimit(system, 'limit', { limit: 1e9, window: 3_600_000, durable });
const spread = tools.sharedMap<number>(system, 'spread', { durable, shards: 2 });
const props = { initialState: [], durable };
const append = (state: readonly string[], write: string) => [...state, write];
const echoes = core.spawnReplicated(system, append, 'echoes', props);
const list = core.spawnReplicated(system, passOn, 'list', props);
const keyed = spawnSharded(system, passOn, 'keyed', { ...props, shards: 4, replicas: 2, rebalanceAfter: 0 });
const keys = ['ann', 'bob', 'cy', 'dee', 'eve', 'fay'];
const greeter = core.spawnMember(system, (_: unknown, text: string, ctx) => ctx.reply(text), 'greeter');
let placement: Sharding.Placement | undefined;
keyed.placement.subscribe((next) => (placement = next));
core.domain(system).views.subscribe(({ nodes }) => tell('view', { names: nodes.map(({ name }) => name) }));

/** Keeps a write, and sends it on to `echoes` when a timer has fired. */
function passOn(state: readonly string[], message: string | [string], ctx: Core.ReplicatedContext<string | [string]>) {
  if (typeof message === 'string') ctx.after(300, [message]);
  else ctx.send(core.groupRef<string>(system, 'echoes'), message[0]);
  return typeof message === 'string' ? append(state, message) : state;
}

async function write(name: string): Promise<void> {
  const { fence, release } = await door.acquire();
  await release();
  const sent = core.multicast(list, name);
  await Promise.all([
    durable ? sent.durable : sent.stable,
    core.multicast(keyed.of(keys[writes % keys.length] as string), name).delivered,
    core.ask(greeter, name, { replies: 'all', timeout: 30_000 }),
    map.set(name, fence),
    spread.set(name, fence),
    queue.add(name),
    limit.take('all'),
  ]);
  tell('wrote', { name, fence });
}

function latest(ref: Core.GroupRef<never, readonly string[]>): Promise<readonly string[]> {
  return core.read(ref, (all) => all, { linearizable: true });
}

async function show(): Promise<Shown> {
  const [listed, inKeys] = [await latest(list), (await Promise.all(keys.map((key) => latest(keyed.of(key))))).flat()];
  while ((await latest(echoes)).length < listed.length + inKeys.length) await sleep(50);
  await map.fetch('');
  return {
    list: listed,
    keyed: inKeys,
    echoes: await latest(echoes),
    map: [...map],
    spread: await Promise.all(listed.map(async (name) => [name, (await spread.fetch(name))?.value] as const)),
    waiting: (await queue.counts()).waiting,
    used: (await limit.get('all')).used,
  };
}

/** Whether the next process may restart, by the manual of this release. */
function isSafe(): boolean {
  if (Object.hasOwn(core, 'readiness')) return core.readiness(system).isSafe;
  return placement?.isSettled === true && placement.nodes.length === seeds.length;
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
  async settle() {
    while (!isSafe()) await sleep(20);
  },
  show: async () => ({ state: await show() }),
  async leave() {
    isWriting = false;
    await core.leaveDomain(system);
    process.exit(0);
  },
};

for await (const command of createInterface({ input: process.stdin }))
  tell(command, (await commands[command]?.()) ?? {});
process.exit(1);
