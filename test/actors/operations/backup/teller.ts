/** One process of a bank of keyed actors. It takes calls over IPC. Transfers keep the sum of all balances at 0. */
import { randomBytes, randomInt } from 'node:crypto';
import { start } from 'nact';
import { ask, backup, groups, read, spawnReplicated, tcp, type ReplicatedContext } from '../../../../actors/index.js';
import { spawnSharded, type Sharded } from '../../../../actors/sharding/index.js';

/** What a process is told at its start. */
export interface Setup {
  readonly domain: string;
  readonly name: string;
  readonly directory: string;
  readonly keyFile: string;
  readonly port: number;
  readonly seeds: string[];
  readonly voters: number;
  readonly shards: number;
  readonly accounts: number;
}

interface Account {
  readonly balance: number;
  readonly paid: number;
  readonly scan: Uint8Array;
}
type Order = { readonly to?: string; readonly scan?: Uint8Array };

const { keyFile, port, seeds, shards, accounts: count, ...options } = JSON.parse(process.argv[2] ?? '') as Setup;
const transport = tcp({ listen: `127.0.0.1:${port}`, seeds });
const system = start(groups({ ...options, key: { file: keyFile }, transport }));
const book = spawnReplicated(system, (sum: number, n: number) => sum + n, 'book', { initialState: 0, durable: true });

function apply(account: Account, { to, scan }: Order, ctx: Pick<ReplicatedContext, 'send' | 'reply'>): Account {
  if (!scan && !to) return { ...account, balance: account.balance + 1 };
  ctx.reply(true);
  if (scan) return { ...account, scan };
  ctx.send(accounts.of(String(to)), {});
  ctx.send(book, 1);
  return { ...account, balance: account.balance - 1, paid: account.paid + 1 };
}

const initialState: Account = { balance: 0, paid: 0, scan: new Uint8Array() };
const props = { initialState, shards, replicas: 2, durable: true, version: 1 };
const accounts: Sharded<Order, Account> = spawnSharded(system, apply, 'accounts', props);
const keys = Array.from({ length: count }, (_, i) => `k${i}`);
const order = (key: string, what: Order) => ask(accounts.of(key), what, { replies: 'one', timeout: 60_000 });
const seen = { confirmed: 0, longestMillis: 0, pauseMillis: 0 };
let answeredAt = Infinity;
let holders = 0;
accounts.placement.subscribe((now) => {
  holders = now.isSettled ? new Set(now.shards.flatMap((shard) => shard.holders)).size : 0;
});

async function transfer(): Promise<void> {
  const began = performance.now();
  await order(`k${randomInt(count)}`, { to: `k${randomInt(count)}` });
  seen.confirmed += 1;
  seen.longestMillis = Math.max(seen.longestMillis, performance.now() - began);
  notePause();
  answeredAt = performance.now();
}

function notePause(): void {
  seen.pauseMillis = Math.max(seen.pauseMillis, performance.now() - answeredAt);
}

const calls = {
  holders: () => holders,
  transfer,
  async fill(bytes: number) {
    for (let i = 0; i < count; i += 4)
      await Promise.all(keys.slice(i, i + 4).map((key) => order(key, { scan: randomBytes(bytes) })));
  },
  load(callers: number) {
    const next = (): void => void transfer().then(next, () => setTimeout(next, 100));
    for (let i = 0; i < callers; i++) next();
  },
  /** The slowest transfer, and the longest time in which none was answered, count from the last such call. */
  figures() {
    notePause();
    const figures = { ...seen, rss: process.memoryUsage.rss() };
    seen.longestMillis = seen.pauseMillis = 0;
    return figures;
  },
  async audit() {
    const sums = { balance: 0, paid: 0, bytes: 0, booked: await read(book, (sum) => sum) };
    for (const key of keys) {
      const { balance, paid, scan } = await read(accounts.of(key), (account) => account);
      sums.balance += balance;
      sums.paid += paid;
      sums.bytes += scan.length;
    }
    return sums;
  },
  backup: (directory: string) => backup(system, directory),
};

/** What a process can be asked. */
export type Calls = typeof calls;

process.on('disconnect', () => process.exit());
process.on('message', ([call, arg]: [keyof Calls, never]) => {
  Promise.resolve(calls[call](arg)).then(
    (value) => process.send?.({ value }),
    (error: unknown) => process.send?.({ error: String(error) }),
  );
});
