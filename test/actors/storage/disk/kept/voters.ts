/** The part of a kept directory that needs format 2: votes with a roster, and votes of a domain without writes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { domain as domainOf, multicast, read, spawnReplicated } from '../../../../../actors/index.js';
import { testDomain, type TestDomain } from '../../../../../actors/testkit/index.js';
import { append } from '../../../../harness/systems.js';
import { apply, initialState, onView } from '../shop.js';
import { salesOf } from '../shops.js';

async function startVoters(directory: string) {
  const domain = await testDomain({
    nodes: [],
    groups: { voters: 3, directory },
    spawn: (system) => ({
      stock: spawnReplicated(system, apply, 'stock', { initialState, onView, durable: true }),
      list: spawnReplicated(system, append, 'list', { initialState: [], durable: false }),
    }),
  });
  for (const name of ['a', 'b', 'c']) domain.start(name);
  await domain.expectConverged();
  return domain;
}

/** Kills the nodes, and puts the folders of all machines side by side. */
export function copyDisks(domain: TestDomain<unknown>, to: string): void {
  domain.stop();
  for (const disk of ['a', 'b', 'c'].map((name) => domain.disk(name))) {
    for (const file of disk.files()) {
      mkdirSync(dirname(join(to, file)), { recursive: true });
      writeFileSync(join(to, file), disk.read(file));
    }
  }
}

/**
 * Writes two directories of three voters. Nobody has written to `unwritten`. In `voters`, c is cut off and has missed a
 * sale: its seat is vacant, and it is a holder of the list. `voters.json` has the state.
 */
export async function writeVoters(folder: string): Promise<void> {
  copyDisks(await startVoters('unwritten'), folder);
  const domain = await startVoters('voters');
  const { system, actors } = domain.node('a');
  await domain.until(multicast(actors.stock, { n: 1, note: 'tea for three' }).durable);
  let size = 0;
  domainOf(system).views.subscribe({ next: ({ nodes }) => (size = nodes.length), error: () => undefined });
  domain.partition(['c']);
  await domain.until(() => size === 2);
  await domain.until(multicast(actors.stock, { n: 2, note: 'tea for two' }).durable);
  writeFileSync(join(folder, 'voters.json'), JSON.stringify(await domain.until(read(actors.stock, salesOf))));
  copyDisks(domain, folder);
}
