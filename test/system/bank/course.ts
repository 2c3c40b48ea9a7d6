/** What happens to the bank. */
import { eventually } from '../../harness/waiting.js';
import { thisTree } from '../processes/release.js';
import type { Bank } from './bank.js';
import { branchingKinds, simpleKinds, strictKinds } from './orders.js';

/**
 * An upgrade from the last release, under orders of all kinds: all servers stop, and start with this tree. That release
 * debits the overnight orders, and this tree credits them. In a thorough upgrade they are killed.
 */
export async function upgrade(bank: Bank): Promise<void> {
  const { clients, services, isThorough } = bank;
  clients.order([...simpleKinds, 'overnight']);
  await eventually(() => services.uncleared.size >= 3, 'overnight orders that are half done');
  clients.order([...simpleKinds, ...branchingKinds, ...strictKinds]);
  await bank.strike({ signal: isThorough ? 'SIGKILL' : 'SIGTERM', strikesAll: true, release: thisTree });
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
