/** What happens to the bank. */
import { eventually } from '../../harness/waiting.js';
import { machines } from '../processes/deployment.js';
import { compiled, lastRelease, thisTree } from '../processes/release.js';
import type { Bank } from './bank.js';
import { branchingKinds, simpleKinds, strictKinds } from './orders.js';

/**
 * A rolling upgrade from the last release, under orders of all kinds. That release debits the overnight orders, and this
 * tree credits them.
 * A thorough upgrade kills a process of each release at each stage, and lets methods outlast each leaver.
 */
export async function upgrade(bank: Bank): Promise<void> {
  const { clients, services, isThorough } = bank;
  clients.order([...simpleKinds, 'overnight']);
  await eventually(() => services.uncleared.size >= 3, 'overnight orders that are half done');
  clients.order([...simpleKinds, ...branchingKinds, ...strictKinds]);
  const upgraded: string[] = [];
  while (upgraded.length < machines.length) {
    const old = machines.filter((name) => !upgraded.includes(name));
    if (isThorough || upgraded.length === 1)
      await bank.strike({ signal: 'SIGKILL', among: old, release: compiled(lastRelease) });
    if (isThorough && upgraded.length > 0) await bank.strike({ signal: 'SIGKILL', among: upgraded, release: thisTree });
    upgraded.push(...(await bank.strike({ signal: 'SIGTERM', among: old, isGentle: !isThorough, release: thisTree })));
  }
  services.isClearing = true;
  // an overnight order needs a client that lives
  await clients.catchUp();
}

/** One fault of each kind, in a bank whose servers all run the programs of this folder. */
export async function batter(bank: Bank, release: string): Promise<void> {
  await bank.strike({ signal: 'SIGKILL', release });
  await bank.strike({ signal: 'SIGTERM', release });
  await bank.strike({ signal: 'SIGKILL', killsClients: true, release });
  await bank.strike({ signal: 'SIGKILL', strikesAll: true, release });
}
