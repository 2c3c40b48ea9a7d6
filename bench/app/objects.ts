/** One server's objects. This uses only the public API, so it also runs on the last release. */
import type { RequestListener } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { firstValueFrom } from 'rxjs';
import { expose, gateway } from '../../actors/web/gateway/index.js';
import { defineObject, spawnObjects } from '../../actors/objects/index.js';
import type { GroupedPlacement } from '../../actors/sharding/index.js';
import { joinDomain, pollMillis, untilWhole } from './domain.js';
import { compute, type ObjectsSetup, type Place, sweptKeys } from './work.js';

/** The objects of all types. */
export interface App {
  /** Adds one to a counter of the first type. */
  readonly increment: (key: string) => Promise<number>;
  /** Makes a gateway to the first type. */
  gateway(): RequestListener;
  /** Calls objects of all types until each has answered. Resolves with the lowest count. */
  sweep(): Promise<number>;
  /** Resolves when all servers hold their copies, and nothing moves. */
  settled(): Promise<void>;
  /** Where the first type is. A `--commit` before release 0.5.0 names no `groups`, since each shard is one. */
  layout(): Promise<Partial<GroupedPlacement>>;
}

const validate = (value: unknown) => (typeof value === 'number' ? { value } : { issues: [{ message: 'no number' }] });
const input = [{ '~standard': { version: 1, vendor: 'bench', validate } }] as const;

/** Joins the domain. */
export function openApp({ types, durable, iterations }: ObjectsSetup, place: Place): App {
  const system = joinDomain(place, durable);
  const counter = defineObject({
    state: () => ({ count: 0 }),
    methods: {
      add(ctx, by: number): number {
        if (iterations) compute(iterations);
        return (ctx.state.count += by);
      },
    },
  });
  const all = Array.from({ length: types }, (_, type) => spawnObjects(system, counter, `type-${type}`, { durable }));
  const typeOf = (n: number) => all[n % types] as (typeof all)[number];
  const first = typeOf(0);

  async function insist(n: number): Promise<number> {
    try {
      return await typeOf(n).of(`swept-${n}`).add(1);
    } catch {
      // a start may outlast a call's time limit; the parent limits the whole wait
      await sleep(pollMillis);
      return insist(n);
    }
  }

  return {
    increment: (key) => first.of(key).add(1),
    gateway: () =>
      gateway(system, {
        authenticate: ({ headers }) => (headers.authorization ? { id: headers.authorization } : undefined),
        expose: { counters: expose(first, { allow: () => true, methods: { add: { input } } }) },
      }),
    sweep: async () => Math.min(...(await Promise.all(Array.from({ length: sweptKeys }, (_, n) => insist(n))))),
    settled: () => untilWhole(system, place, all),
    layout: () => firstValueFrom(first.placement),
  };
}
