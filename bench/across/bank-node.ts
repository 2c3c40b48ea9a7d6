/** One of a bank's three servers. It loads only its own system. */
import { listenWith, plainHandler } from '../app/http.js';
import type { ServerAssignment } from '../app/node.js';
import type { BankSetup } from '../app/work.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import type { Accounts } from './accounts.js';
import type { Bank } from './work.js';

const { setup, ...place } = assignmentOf<ServerAssignment<BankSetup>>();
let bank: Bank;
let objects: Accounts;

async function transfer(order: string): Promise<number> {
  await bank.transfer(...(order.split(',').map(Number) as Parameters<Bank['transfer']>));
  return 0;
}

const served = {
  /** Serves transfers, whose key is `from,to,amount`. Resolves with the port. */
  async listen(_: null): Promise<number> {
    if (setup.postgres) bank = await (await import('./postgres.js')).openTable(setup.postgres);
    else bank = objects = (await import('./accounts.js')).openAccounts(place);
    return listenWith(plainHandler(transfer));
  },
  settled: (_: null) => (setup.postgres ? undefined : objects.settled()),
  open: (_: null) => bank.open(setup.keys),
  balances: (_: null) => bank.balances(setup.keys),
  attempts: (_: null) => bank.attempts,
  split: (_: null) => objects.split(),
  hold: (_: null) => objects.hold(),
  writeHeld: (_: null) => objects.writeHeld(),
};

/** The functions that such a process serves: see {@link Accounts}. */
export type BankNode = typeof served;

serve(served);
