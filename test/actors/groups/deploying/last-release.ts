/** The real code of an earlier release in virtual time, and then this tree on the same disks. */
import { dirname } from 'node:path';
import type { Ref } from 'nact';
import { withFile } from '../../../../actors/storage/disk/file-system.js';
import type * as Core from '../../../../actors/index.js';
import type * as Objects from '../../../../actors/objects/index.js';
import type * as Sharding from '../../../../actors/sharding/index.js';
import type { SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { type TestDomain, testDomain, type TestDomainOptions } from '../../../../actors/testkit/index.js';
import type * as Toolkit from '../../../../actors/toolkit/index.js';
import { load } from '../../../system/processes/release.js';

/** The last release that can store objects without journals and stores, with a group for each shard. */
export const oldRelease = '0.5.0';

/** The exports of a release. */
export type Library = typeof Core &
  typeof Objects &
  typeof Sharding &
  typeof Toolkit & { readonly testDomain: typeof testDomain };

/** The options of a program that runs on both releases. It gets a `library` only on the old release. */
export interface Program<Actors> extends Omit<TestDomainOptions<Actors>, 'spawn'> {
  readonly spawn: (system: Ref<never>, name: string, library?: Library) => Actors;
}

/** A domain of the old release that has stopped. */
export interface Stopped {
  readonly domain: TestDomain<unknown>;
  readonly names: readonly string[];
}

/** Loads the old release. */
export function lastLibrary(): Promise<Library> {
  const entries = ['.', 'objects', 'sharding', 'toolkit', 'testkit'];
  return load(oldRelease, ...entries.map((entry) => `${entry}/index.js`));
}

async function startLast<Actors>({ spawn, ...options }: Program<Actors>): Promise<TestDomain<Actors>> {
  const library = await lastLibrary();
  return library.testDomain({ ...options, spawn: (system, name) => spawn(system, name, library) });
}

/**
 * Lets a domain of the old release do the `work`, and kills its nodes. It never switches. So each shard has a group,
 * objects have no store, and their calls no journal.
 */
export async function ranUnswitched<Actors>(
  program: Program<Actors>,
  work?: (domain: TestDomain<Actors>, library: Library) => Promise<unknown>,
): Promise<Stopped> {
  const groups = { directory: 'data', ...program.groups, switchWhen: 'told' };
  const domain = await startLast({ ...program, groups });
  await domain.expectConverged();
  await work?.(domain, await lastLibrary());
  const names = domain.nodes.map(({ name }) => name);
  domain.stop();
  return { domain, names };
}

/** Starts the nodes of a stopped domain with this tree, on copies of their disks. It waits for nothing. */
export async function resume<Actors>(stopped: Stopped, program: Program<Actors>): Promise<TestDomain<Actors>> {
  const domain = await testDomain({ ...program, nodes: [], groups: { directory: 'data', ...program.groups } });
  await domain.advance(stopped.domain.now);
  // no node may have the id of one that wrote the files
  domain.simulation.incarnations = stopped.domain.simulation.incarnations;
  for (const name of stopped.names) {
    copyDisk(stopped.domain.disk(name) as SimulatedDisk, domain.disk(name) as SimulatedDisk);
    domain.start(name);
  }
  return domain;
}

/** A domain of this tree, at rest, whose types and maps are from before the switch. */
export async function upgraded<Actors>(...[program, work]: Parameters<typeof ranUnswitched<Actors>>) {
  const domain = await resume(await ranUnswitched(program, work), program);
  await domain.expectConverged();
  return domain;
}

/** Gives a machine the files of another. Those must not belong to a store. */
export function copyDisk(from: SimulatedDisk, to: SimulatedDisk): void {
  const files = to.mount((millis, run) => setTimeout(run, millis));
  const make = (folder: string): void => {
    if (folder === dirname(folder) || files.exists(folder)) return;
    make(dirname(folder));
    files.makeDirectory(folder);
    files.syncDirectoryNow(dirname(folder));
  };
  for (const path of from.files()) {
    make(dirname(path));
    withFile(files, path, 'create', (file) => {
      file.writeNow(from.read(path), 0);
      file.syncNow();
    });
    files.syncDirectoryNow(dirname(path));
  }
}
