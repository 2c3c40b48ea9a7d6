/** Brings a kept directory into a test domain. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { withFile } from '../../../../../actors/storage/disk/file-system.js';
import type { SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import type { TestDomain } from '../../../../../actors/testkit/index.js';
import { root, stageOf } from '../../../../harness/stage.js';
import { processOn } from '../folders.js';

/** Unpacks an archive such as `forms-3` into a new folder, and returns that. */
export function unpack(t: ExecutionContext, archive: string): string {
  const { folder } = stageOf(t);
  execFileSync('tar', ['-xzf', join(root, `test/actors/storage/disk/kept/${archive}.tar.gz`)], { cwd: folder });
  return folder;
}

/** Starts the nodes a, b and c, each with its files of `directory` in `folder`. */
export function startFrom(domain: TestDomain<unknown>, folder: string, directory: string): void {
  // each test domain counts from 1, and no node may have the id of one that wrote the files
  domain.simulation.incarnations = 100;
  for (const node of ['a', 'b', 'c']) {
    const disk = processOn(domain.disk(node) as SimulatedDisk);
    for (const path of [directory, `${directory}/${node}`])
      if (!disk.exists(path)) disk.makeDirectory(disk.resolve(path));
    for (const name of readdirSync(join(folder, directory, node))) {
      const path = `${directory}/${node}/${name}`;
      withFile(disk, disk.resolve(path), 'create', (file) => file.writeNow(readFileSync(join(folder, path)), 0));
    }
    domain.start(node);
  }
}
