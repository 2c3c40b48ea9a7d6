/**
 * A program that uses all that can be durable. It runs on any release that it is given. Kept directories were written with
 * these functions, so they must not change.
 */
import type { Ref } from 'nact';
import type * as core from '../../../../../../actors/index.js';
import type * as objects from '../../../../../../actors/objects/index.js';
import type * as sharding from '../../../../../../actors/sharding/index.js';
import type * as toolkit from '../../../../../../actors/toolkit/index.js';

/** The exports of a release. */
export type Library = typeof core & typeof objects & typeof sharding & typeof toolkit;

/** The writers' clocks are years behind. So whatever lasts an hour is over when a test opens their files. */
export const hour = 3_600_000;
/** This outlasts every release. */
export const century = 100 * 365 * 24 * hour;
/** What is `early` ends up in snapshots and stores, and what is `late` only in the messages of the logs. */
export const rounds = ['early', 'late'] as const;
/** The keys of the carts and of the sharded map. They fall into all shards. */
export const keys = ['ann', 'bob', 'cy', 'żółć 🛒'];
/** So many calls with idempotency keys make the receipts outgrow the memory. */
export const manyKeys = 700;
/** The keys of the accounts, between which transactions move money. */
export const holders = ['north', 'south', 'west'];

/** A text to keep, and what else to do with it. */
export interface Note {
  readonly text: string;
  /** Passes it on to this group. */
  readonly to?: string;
  /** Brings it back after so many milliseconds, and then perhaps `every` so many. */
  readonly after?: number;
  readonly every?: number;
}

const durable = true;

type NoteContext = Pick<core.ReplicatedContext<Note>, 'send' | 'after'>;

/** Spawns a replicated actor that keeps texts. */
export function spawnDesk(library: Library, system: Ref<never>, name: string) {
  return library.spawnReplicated(system, keeping(library, system), name, { initialState: [], durable });
}

function keeping(library: Library, system: Ref<never>) {
  return (texts: readonly string[], { text, to, after, every }: Note, ctx: NoteContext): readonly string[] => {
    if (to !== undefined) ctx.send(library.groupRef<Note>(system, to), { text });
    if (after !== undefined) ctx.after(after, { text: `${text} is due` }, { name: text, every });
    return [...texts, text];
  };
}

/** Spawns the map, the queue and the rate limit. */
export function spawnTools(library: Library, system: Ref<never>) {
  return {
    map: library.sharedMap<unknown>(system, 'prices', { durable }),
    queue: library.jobs<string, string>(system, 'mails', { durable }),
    limit: library.rateLimit(system, 'api', { durable, exact: true, limit: 9, window: century }),
  };
}

/** Spawns all but objects and sharded maps, which make a domain of release 0.6.0 switch. The group `archive` is absent. */
export function spawnActors(library: Library, system: Ref<never>) {
  // a gap or a repetition spoils the count for good
  const count = (last: number, next: number): number => (next === last + 1 ? next : NaN);
  const initialStateFunc = (): readonly string[] => [];
  return {
    ...spawnTools(library, system),
    desk: spawnDesk(library, system, 'desk'),
    ledger: spawnDesk(library, system, 'ledger'),
    carts: library.spawnSharded(system, keeping(library, system), 'carts', { initialStateFunc, shards: 2, durable }),
    counters: Array.from({ length: 6 }, (_, i) =>
      library.spawnReplicated(system, count, `counter${i}`, { initialState: 0, durable }),
    ),
  };
}

/** Spawns objects and a sharded map. Until the program `isMended`, some methods never end. */
export function spawnObjectTypes(library: Library, system: Ref<never>, isMended: boolean) {
  const { collection, defineObject, spawnObjects } = library;
  const props = { durable, shards: 2, timeLimit: 600_000 };
  const stall = (): Promise<void> => (isMended ? Promise.resolve() : new Promise(() => undefined));
  const user = defineObject({
    state: () => ({ name: '', points: 0 }),
    collections: { names: collection<string, Date>() },
    indexes: { byPoints: ({ points }) => points },
    unique: { name: ({ name }) => name },
    methods: {
      rename(ctx, name: string): void {
        ctx.state.name = name;
        ctx.collections.names.set(name, new Date(5));
      },
      score: (ctx, points: number): number => (ctx.state.points += points),
      remind(ctx): void {
        ctx.after(hour, this, { name: 'soon' }).score(100);
        ctx.after(century, this, { name: 'far' }).score(1000);
        ctx.send(library.groupRef<Note>(system, 'archive'), { text: `${ctx.key} user` });
      },
      names: (ctx) => ctx.collections.names.list(),
    },
  });
  const users = spawnObjects(system, user, 'users', props);
  const account = defineObject({ state: () => 0, methods: { add: (ctx, n: number): number => (ctx.state += n) } });
  const accounts = spawnObjects(system, account, 'accounts', props);
  const order = defineObject({
    state: (): unknown[] => [],
    atomic: ['transfer', 'renameInVain'],
    methods: {
      async pay(ctx): Promise<void> {
        const when = await ctx.step('clock', () => (isMended ? 'after' : 'before'));
        const balance = await accounts.of(`wallet of ${ctx.key}`).add(5);
        await stall();
        ctx.state.push(when, balance);
      },
      async transfer(ctx, from: string, to: string): Promise<void> {
        await accounts.of(from).add(-1);
        await accounts.of(to).add(1);
        await accounts.of('transfers').add(1);
      },
      async renameInVain(ctx, key: string): Promise<void> {
        await users.of(key).rename(`${key} in vain`);
        await stall();
      },
    },
  });
  const orders = spawnObjects(system, order, 'orders', props);
  return { users, accounts, orders, sessions: library.sharedMap<string>(system, 'sessions', { durable, shards: 2 }) };
}

/** The result of {@link spawnActors}. */
export type Actors = ReturnType<typeof spawnActors>;
/** The result of {@link spawnObjectTypes}. */
export type ObjectTypes = ReturnType<typeof spawnObjectTypes>;

/** Makes or repeats so many calls with idempotency keys, each of which adds 1 to one of ten accounts. */
export async function callWithKeys(library: Library, { accounts }: ObjectTypes, count: number): Promise<number[]> {
  const call = (i: number) => library.callAs(accounts.of(`till ${i % 10}`), { idempotencyKey: `call ${i}` }).add(1);
  const results: number[] = [];
  for (let first = 0; first < count; first += 10)
    results.push(...(await Promise.all(Array.from({ length: 10 }, (_, i) => call(first + i)))));
  return results;
}
