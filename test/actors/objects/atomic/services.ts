/** Three types of accounts, for processes that do not all spawn the same ones. */
import type { Ref } from 'nact';
import { environment } from '../../../../actors/index.js';
import { defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';

/** A payment takes 2 from a buyer, and gives 1 to the shop of that key. The shop gives 1 to the carrier. */
export const types = ['buyers', 'shops', 'carriers'] as const;

/** The props of the types that a process spawns. */
export type Spawned = { readonly [Type in (typeof types)[number]]?: ObjectProps };

/** `pay` waits so long between its inner calls and its end. */
export function spawnServices(system: Ref<never>, spawned: Spawned, library = { environment, spawnObjects }) {
  const account = defineObject({
    state: () => 0,
    atomic: ['pay'],
    methods: {
      async pay(ctx, millis: number): Promise<number> {
        await all.shops.of(ctx.key).sell();
        await new Promise<void>((resolve) => library.environment(system).after(millis, resolve));
        return (ctx.state -= 2);
      },
      async sell(ctx): Promise<void> {
        ctx.state += 1;
        await all.carriers.of(ctx.key).add(1);
      },
      add: (ctx, amount: number): number => (ctx.state += amount),
    },
  });
  const spawn = (name: string, props: ObjectProps) =>
    library.spawnObjects(system, account, name, { shards: 2, durable: false, ...props });
  const entries = Object.entries(spawned).map(([name, props]) => [name, spawn(name, props)]);
  const all = Object.fromEntries(entries) as Record<keyof Spawned, ReturnType<typeof spawn>>;
  return all;
}
