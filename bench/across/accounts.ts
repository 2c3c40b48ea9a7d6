/** One server's accounts, as objects with atomic methods. */
import { once } from 'node:events';
import { firstValueFrom } from 'rxjs';
import { domain } from '../../actors/index.js';
import { defineObject, spawnObjects } from '../../actors/objects/index.js';
import { joinDomain, untilWhole } from '../app/domain.js';
import type { Place } from '../app/work.js';
import { millis } from '../clock.js';
import { shards } from '../large/work.js';
import { keysOfAll } from '../shards/probe.js';
import { fill, keyOf, outstanding } from '../shards/work.js';
import { type Bank, openingBalance } from './work.js';

/** When the last view change came, and when each write has ended and with which balance. */
export interface Unlocked {
  readonly viewAt: number;
  readonly writes: readonly { readonly at: number; readonly balance: number }[];
}

/** The accounts, and the parts of a crash. */
export interface Accounts extends Bank {
  settled(): Promise<void>;
  /** Splits each group. */
  split(): Promise<void>;
  /** If this process decides it, begins a transaction that locks an account of each shard and hangs. */
  hold(): Promise<boolean>;
  /** Adds one to each of those accounts. */
  writeHeld(): Promise<Unlocked>;
}

/** Joins the domain. */
export function openAccounts(place: Place): Accounts {
  const system = joinDomain(place);
  let [attempts, viewAt] = [0, 0];
  let onHeld: (isHeld: boolean) => void;
  domain(system).views.subscribe(() => (viewAt = millis()));
  const account = defineObject({
    state: () => ({ balance: 0 }),
    atomic: ['transfer', 'hold'],
    methods: {
      add: (ctx, amount: number): number => (ctx.state.balance += amount),
      async transfer(ctx, to: string, amount: number): Promise<void> {
        attempts += 1;
        if (ctx.state.balance < amount) throw new Error(`${ctx.key} has too little`);
        ctx.state.balance -= amount;
        await accounts.of(to).add(amount);
      },
      async hold(ctx, pid: number): Promise<void> {
        if (pid !== process.pid) return;
        await Promise.all(held.map((key) => accounts.of(key).add(openingBalance)));
        onHeld(true);
        await once(ctx.signal, 'abort');
      },
    },
  });
  const accounts = spawnObjects(system, account, 'accounts', { durable: true });
  const held = keysOfAll(shards, accounts);

  return {
    transfer: (from, to, amount) => accounts.of(keyOf(from)).transfer(keyOf(to), amount),
    open: (count) => fill(count, (n) => accounts.of(keyOf(n)).add(openingBalance), outstanding),
    async balances(count) {
      const all = new Array<number>(count);
      // a call, unlike a read, also waits for a lock without an intent
      await fill(count, async (n) => (all[n] = await accounts.of(keyOf(n)).add(0)), outstanding);
      return all;
    },
    get attempts() {
      return attempts;
    },
    settled: () => untilWhole(system, place, [accounts]),
    async split() {
      for (const { first } of (await firstValueFrom(accounts.placement)).groups) await accounts.split(first);
    },
    hold: () =>
      new Promise((resolve, reject) => {
        onHeld = resolve;
        const ended = accounts.of('root').hold(process.pid);
        ended.then(() => resolve(false), reject);
      }),
    async writeHeld() {
      const write = async (key: string) => ({ balance: await accounts.of(key).add(1), at: millis() });
      return { writes: await Promise.all(held.map(write)), viewAt };
    },
  };
}
