/** The bank's objects, written as users write them. No method guards itself against running twice. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Ref } from 'nact';
import type * as Objects from '../../../actors/objects/index.js';
import { type Account, fee, openingBalance, type Order, prices } from './orders.js';
import type { Service } from './services.js';

/** What the objects of one process stand on. */
export interface Ground {
  readonly library: typeof Objects;
  readonly system: Ref<never>;
  readonly asksForStrictRetries: boolean;
  /** Asks an outside service. Rejects with `Declined` if that refuses. */
  readonly ask: (service: Service, order: Order, idempotencyKey?: string) => Promise<void>;
}

/** The test holds methods up until a fault, and fails sends until the upgrade is over. Both take long on a busy machine. */
const props = { durable: true, shards: 3, timeLimit: 60_000, attempts: 100 };
const tooLittle = (): Error => Object.assign(new Error('too little money'), { name: 'TooLittle' });

type Accounts = ReturnType<typeof spawnAccounts>;

function spawnAccounts({ library, system, ask }: Ground) {
  const book = (state: Account, { id }: Order, text: string, amount: number): void => {
    if (state.balance + amount < 0) throw tooLittle();
    state.balance += amount;
    state.bookings.push({ order: id, text, amount });
  };
  const account = library.defineObject({
    state: (): Account => ({ balance: openingBalance, bookings: [] }),
    methods: {
      balance: (ctx) => ctx.state.balance,
      withdraw: (ctx, order: Order, text: string, amount: number) => book(ctx.state, order, text, -amount),
      deposit: (ctx, order: Order, text: string, amount: number) => book(ctx.state, order, text, amount),
      async depositScreened(ctx, order: Order) {
        await ask('screening', order);
        book(ctx.state, order, 'credit', order.amount);
      },
    },
  });
  return library.spawnObjects(system, account, 'accounts', props);
}

/** What tellers and branches both do. */
function transfersOf({ ask }: Ground, accounts: Accounts) {
  const transfer = async (order: Order, service: Service = 'lookup'): Promise<void> => {
    await accounts.of(order.id).withdraw(order, 'debit', order.amount);
    await ask(service, order);
    await accounts.of(order.shop).deposit(order, 'credit', order.amount);
  };
  const checked = async (order: Order): Promise<void> => {
    if ((await accounts.of(order.id).balance()) < order.amount) throw tooLittle();
    await transfer(order);
  };
  return { transfer, checked };
}

function spawnBranches(ground: Ground, accounts: Accounts) {
  const { transfer, checked } = transfersOf(ground, accounts);
  const branch = ground.library.defineObject({
    state: () => ({}),
    methods: { transfer: (_ctx, order: Order) => transfer(order), checked: (_ctx, order: Order) => checked(order) },
  });
  return ground.library.spawnObjects(ground.system, branch, 'branches', props);
}

/** A teller's state lists the orders that it has served. */
function spawnTellers(ground: Ground, accounts: Accounts) {
  const { library, system, ask } = ground;
  const { transfer, checked } = transfersOf(ground, accounts);
  const branches = spawnBranches(ground, accounts);
  const takeFee = async (order: Order): Promise<void> => {
    await accounts.of(order.id).withdraw(order, 'fee', fee);
    await ask('lookup', order);
    await accounts.of('bank').deposit(order, 'fee', fee);
  };
  const teller = library.defineObject({
    state: (): string[] => [],
    methods: {
      async transfer(ctx, order: Order) {
        await transfer(order);
        return served(ctx.state, order);
      },
      async checked(ctx, order: Order) {
        await checked(order);
        return served(ctx.state, order);
      },
      async viaBranch(ctx, order: Order) {
        await branches.of(order.id).transfer(order);
        await takeFee(order);
        return served(ctx.state, order);
      },
      async checkedViaBranch(ctx, order: Order) {
        await branches.of(order.id).checked(order);
        await takeFee(order);
        return served(ctx.state, order);
      },
      async byPost(ctx, order: Order) {
        await accounts.of(order.id).withdraw(order, 'debit', order.amount);
        ctx.send(accounts.of(order.shop)).deposit(order, 'credit', order.amount);
        await ask('lookup', order);
        return served(ctx.state, order);
      },
      overnight(ctx, order: Order) {
        if (order.amount > openingBalance) throw tooLittle();
        ctx.send(this).clear(order);
        return served(ctx.state, order);
      },
      clear: (_ctx, order: Order) => transfer(order, 'clearing'),
      async basket(ctx, order: Order) {
        await Promise.all(
          Object.entries(prices).map(async ([item, price]) => {
            await sleep(Math.random() * 100);
            await accounts.of(order.id).withdraw(order, item, price);
            await ask('lookup', order);
            await accounts.of(order.shop).deposit(order, item, price);
          }),
        );
        return served(ctx.state, order);
      },
      async voucherOrCard(ctx, order: Order) {
        const voucher = accounts.of(`voucher-${order.id}`);
        if ((await voucher.balance()) >= order.amount) await voucher.withdraw(order, 'voucher', order.amount);
        else await accounts.of(order.id).withdraw(order, 'card', order.amount);
        await ask('lookup', order);
        await accounts.of(order.shop).deposit(order, 'credit', order.amount);
        return served(ctx.state, order);
      },
      async refunding(ctx, order: Order) {
        await accounts.of(order.id).withdraw(order, 'debit', order.amount);
        try {
          await accounts.of(order.shop).depositScreened(order);
        } catch (error) {
          await accounts.of(order.id).deposit(order, 'refund', order.amount);
          await ask('lookup', order);
          throw error;
        }
        return served(ctx.state, order);
      },
    },
  });
  return library.spawnObjects(system, teller, 'tellers', props);
}

/** Tellers that use the payment service. */
function spawnTills({ library, system, ask, asksForStrictRetries }: Ground, accounts: Accounts) {
  const till = library.defineObject({
    state: (): string[] => [],
    methods: {
      async checkout(ctx, order: Order) {
        await accounts.of(order.id).withdraw(order, 'debit', order.amount);
        try {
          await ctx.step('charge', (id) => ask('payment', order, id));
        } catch (error) {
          await accounts.of(order.id).deposit(order, 'refund', order.amount);
          await ask('lookup', order);
          throw ctx.afresh(error);
        }
        await accounts.of(order.shop).deposit(order, 'credit', order.amount + fee);
        return served(ctx.state, order);
      },
      checkoutLater(ctx, order: Order) {
        if (order.amount > openingBalance) throw tooLittle();
        ctx.send(this).checkout(order);
        return `paid ${order.id}`;
      },
    },
  });
  return library.spawnObjects(system, till, 'tills', { ...props, ...(asksForStrictRetries && { retries: 'strict' }) });
}

function served(list: string[], { id }: Order): string {
  list.push(id);
  return `paid ${id}`;
}

/** Spawns all objects of the bank. */
export function spawnBank(ground: Ground) {
  const accounts = spawnAccounts(ground);
  return { accounts, tellers: spawnTellers(ground, accounts), tills: spawnTills(ground, accounts) };
}
