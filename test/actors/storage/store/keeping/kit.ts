/** A test domain with notes, and looks at its disks. */
import { dirname } from 'node:path';
import type { ExecutionContext } from 'ava';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import type { ObjectProps } from '../../../../../actors/objects/index.js';
import { tabletsIn } from '../../../../../actors/storage/store/keeping/stored-state.js';
import type { Mount, SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import { type TestDomain, testDomain, type TestDomainOptions } from '../../../../../actors/testkit/index.js';
import { ranUnswitched, resume, type Stopped } from '../../../groups/deploying/last-release.js';
import { noteKeys, type Notes, spawnNotes } from './notes.js';

/** One edit of all keys takes about a third of it. */
export const cacheBytesMax = 64 * 1024;
/** The keys of most tests. */
export const keys = noteKeys(10);
/** After so many milliseconds without calls, all rows are in the volumes alone. */
export const restMillis = 100_000;

/** See {@link started}. */
export type Kit = Awaited<ReturnType<typeof started>>;

/** By default it has the one node `a`. Calls come from the first node that runs. */
export async function started(
  t: ExecutionContext,
  options: Partial<TestDomainOptions<Notes>> = {},
  props?: ObjectProps,
) {
  const groups = { directory: '/data', limits: { cacheBytesMax }, ...options.groups };
  const domain = await testDomain({ nodes: 1, spawn: (system) => spawnNotes(system, props), ...options, groups });
  return kitOf(t, domain);
}

/** The disks of the last release after one edit of each of `some` keys, before its switch. */
export function editedUnswitched(some: readonly string[], props: ObjectProps = {}, nodes = 1): Promise<Stopped> {
  return ranUnswitched(
    { nodes, groups: { directory: '/data' }, spawn: (system, _, library) => spawnNotes(system, props, library) },
    (old) => old.until(Promise.all(some.map((key) => old.node('a').actors.of(key).edit(2000)))),
  );
}

/** As {@link started}, from such disks. The nodes have not opened them yet. */
export async function resumed(t: ExecutionContext, stopped: Stopped, props?: ObjectProps, seed?: number): Promise<Kit> {
  const groups = { directory: '/data', limits: { cacheBytesMax } };
  return kitOf(t, await resume(stopped, { seed, groups, spawn: (system) => spawnNotes(system, props) }));
}

function kitOf(t: ExecutionContext, domain: TestDomain<Notes>) {
  t.teardown(() => domain.stop());
  const notes = (): Notes => domain.nodes[0]!.actors;
  const host = (node = 'a') => hostOf(domain.node(node).system);
  const disk = (node = 'a') => domain.disk(node) as SimulatedDisk;
  const filesLike = (pattern: RegExp, node?: string) =>
    disk(node)
      .files()
      .filter((file) => pattern.test(file));
  return {
    domain,
    notes,
    host,
    disk,
    filesLike,
    mount: (node?: string) => host(node).runtime.files as Mount,
    edit: (some = keys, length = 2000) => domain.until(Promise.all(some.map((key) => notes().of(key).edit(length)))),
    edits: (some = keys) => domain.until(Promise.all(some.map((key) => notes().of(key).edits()))),
    stores: (node?: string) => [...new Set(filesLike(/\.rows\//, node).map(dirname))],
    tablets: (node?: string) => [...host(node).members.values()].flatMap(({ replica }) => tabletsIn(replica.state)),
    said: (pattern: RegExp) => domain.log.filter((line) => pattern.test(line)),
  };
}

/** What `edits` gives after so many edits of each key. */
export function all(edits: number, some = keys): number[] {
  return some.map(() => edits);
}

/** As {@link started}, after one edit of each key that has reached the volumes. */
export async function rested(...args: Parameters<typeof started>): Promise<Kit> {
  const kit = await started(...args);
  await kit.domain.expectConverged();
  await kit.edit();
  await kit.domain.advance(restMillis);
  return kit;
}
