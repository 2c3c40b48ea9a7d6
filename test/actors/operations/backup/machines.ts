/** Real backups, and simulated machines that get them. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type Ref, start } from 'nact';
import { withFile } from '../../../../actors/storage/disk/file-system.js';
import {
  backup,
  groups,
  leaveDomain,
  memory,
  memoryHub,
  multicast,
  read,
  restore,
  spawnReplicated,
} from '../../../../actors/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import type { SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { TestDomain } from '../../../../actors/testkit/domain.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger } from '../../../harness/systems.js';

const add = (sum: number, n: number): number => sum + n;
const props = { initialState: 0, durable: true };
/** The durable group of the backups. */
export const bookIn = (system: Ref<never>) => spawnReplicated(system, add, 'book', props);
/** A key of their shard, which has one replica. */
export const accountIn = (system: Ref<never>) =>
  spawnSharded(system, add, 'accounts', { ...props, shards: 1, replicas: 1 }).of('k');

/** How many nodes a domain needs. */
export type Quorum = { readonly voters?: number };

let backups = 0;

/** The folder that `restore` makes of a new domain's backup. Its book has two members, and the sum 1. */
export async function restored(t: ExecutionContext): Promise<string> {
  const [folder, hub] = [join(stageOf(t).folder, String((backups += 1))), memoryHub()];
  const systems = ['p', 'q'].map((name) => {
    const own = { name, directory: join(folder, 'data'), transport: memory(hub) };
    return start({ name: name + backups }, groups({ ...own, domain: 'test', logger: rememberingLogger().logger }));
  });
  for (const [i, system] of systems.entries()) await multicast(bookIn(system), i).durable;
  await read(accountIn(systems[0]!), (sum) => sum);
  await backup(systems[0]!, join(folder, 'copy'));
  await Promise.all(systems.map((system) => leaveDomain(system)));
  await restore(join(folder, 'copy'), join(folder, 'new'));
  return join(folder, 'new/restored');
}

/** Machines with these restored folders. Other nodes have no directory, and none spawns anything by itself. */
export function machines(t: ExecutionContext, folders: Record<string, string | null>, quorum: Quorum = {}, seed = 1) {
  const options: Quorum & { directory?: string | undefined } = { ...quorum };
  const domain = new TestDomain({ seed, groups: options, spawn: () => undefined });
  t.teardown(() => domain.losePower());
  for (const [name, folder] of Object.entries(folders)) if (folder) copy(folder, domain.disk(name) as SimulatedDisk);
  const boot = (name: string): Ref<never> => {
    options.directory = name in folders ? 'data' : undefined;
    return domain.start(name).system;
  };
  const filesOf = (name: string, pattern: RegExp) =>
    domain
      .disk(name)
      .files()
      .filter((file) => pattern.test(file));
  const sumOf = (book: ReturnType<typeof bookIn>) => domain.until(read(book, (sum) => sum));
  return { domain, boot, filesOf, sumOf };
}

/** Puts a restored folder into a machine's directory. */
export function copy(folder: string, disk: SimulatedDisk): void {
  const files = disk.mount((millis, run) => setTimeout(run, millis));
  const to = files.resolve('data/restored');
  for (const path of [files.resolve('data'), to]) files.makeDirectory(path);
  for (const name of readdirSync(folder)) {
    withFile(files, join(to, name), 'create', (file) => {
      file.writeNow(readFileSync(join(folder, name)), 0);
      file.syncNow();
    });
  }
  files.syncDirectoryNow(to);
}
