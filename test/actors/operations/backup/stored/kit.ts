/** Chat rooms with more rows than their cache holds. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { memoryHub } from '../../../../../actors/index.js';
import { collection, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { servedTablets } from '../../../../../actors/storage/store/keeping/stored-state.js';
import { type TestDomain, testDomain } from '../../../../../actors/testkit/index.js';
import { runCli } from '../../../../harness/commands.js';
import { patient, system as systemAt } from '../../../../harness/systems.js';

const thisLibrary = { collection, defineObject, spawnObjects };

const roomIn = (library: typeof thisLibrary) =>
  library.defineObject({
    state: () => 0,
    collections: { lines: library.collection<number, string>() },
    methods: {
      say(ctx, text: string, times: number): string {
        for (let n = 0; n < times; n++) ctx.collections.lines.set(++ctx.state, text);
        ctx.emit(text as never);
        return text;
      },
      remind(ctx): void {
        ctx.after(3_600_000, this, { name: 'late' }).count();
      },
      count: async (ctx): Promise<number> => (await ctx.collections.lines.list()).length,
      erase: (ctx) => ctx.remove(),
    },
  });

/** The rooms of one process. */
export const roomsIn = (system: Ref<never>, shards = 2, library = thisLibrary) =>
  library.spawnObjects(system, roomIn(library), 'rooms', { durable: true, shards });
/** A simulated domain with them. */
export type Chat = TestDomain<ReturnType<typeof roomsIn>>;

/** Each room begins with so many of these lines. */
export const lineCount = 20;
export const line = 'x'.repeat(1000);
export const keys = Array.from({ length: 40 }, (_, i) => `room ${i}`);
export const limits = { cacheBytesMax: 400_000 };

/** The tablets of a node. */
export function tabletsAt(system: Ref<never>) {
  return [...hostOf(system).members.values()].flatMap(({ replica }) => servedTablets(replica.state));
}

/** Fills the rooms, and waits until their rows are in volumes. */
export async function fill(domain: Chat): Promise<void> {
  await domain.until(Promise.all(keys.map((key) => domain.node('a').actors.of(key).say(line, lineCount))));
  await domain.advance(35_000);
}

/** A domain with full rooms. */
export async function chat(t: ExecutionContext, nodes = 1): Promise<Chat> {
  const domain = await testDomain({ nodes, groups: { directory: 'data', limits }, spawn: (system) => roomsIn(system) });
  t.teardown(() => domain.stop());
  await fill(domain);
  return domain;
}

/** Real nodes, one in each directory. */
export function startIn(t: ExecutionContext, directories: readonly string[], shards?: number) {
  const hub = memoryHub();
  return directories.map((directory, i) => {
    const system = systemAt(t, hub, `n${i}`, {
      ...patient,
      domain: 'test',
      directory,
      limits,
      voters: directories.length,
    });
    const rooms = roomsIn(system, shards);
    return { system, rooms, counts: () => Promise.all(keys.map((key) => rooms.of(key).count())) };
  });
}

/** The paths of all files below a directory. */
export function filesBelow(directory: string): string[] {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => join(directory, name));
  return paths.filter((path) => statSync(path).isFile()).sort();
}

/** Their names and checksums. */
export function contentsOf(directory: string): string[] {
  return filesBelow(directory).map((path) => path + createHash('sha256').update(readFileSync(path)).digest('hex'));
}

/** What `disk --objects` prints of the rooms, sorted. */
export async function printedRooms(t: ExecutionContext, path: string): Promise<string[]> {
  const { stdout, ...end } = await runCli('disk', path, '--group', 'rooms', '--objects');
  t.like(end, { code: 0, stderr: '' });
  return stdout
    .split('\n')
    .filter((text) => /^\{"event":"(object|kept|row)"/.test(text))
    .sort();
}
