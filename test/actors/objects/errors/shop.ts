/** Errors of many forms, and objects that run what a test gives them. Each process has classes of its own. */
import type { ExecutionContext } from 'ava';
import { defineObject, type ObjectContext, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import { domainOf, nodes } from '../scripted.js';

/** As another process, or a minified page, would load them. */
export function loadErrors() {
  class e extends RangeError {
    constructor(
      readonly sku: string,
      readonly more?: unknown,
      options?: ErrorOptions,
    ) {
      super(`no ${sku.toUpperCase()}`, options);
    }
  }
  class Declined extends Error {
    override name = 'Declined';
    readonly #reason = 'limit';
    get code(): string {
      return this.#reason;
    }
  }
  const Twin = class Declined extends Error {
    override name = 'Declined';
  };
  return { OutOfStock: e, SoldOut: class extends e {}, Declined: Declined as typeof Twin, Twin };
}

/** The classes of one process. */
export type Errors = ReturnType<typeof loadErrors>;

type Context = ObjectContext<number>;
type Job = (ctx: Context, errors: Errors, node: string) => unknown;

const jobs: Job[] = [];

/** The argument with which a method runs this function. */
export function job(f: Job): number {
  return jobs.push(f) - 1;
}

/** The argument with which a method throws what this function makes. */
export function throwing(make: (errors: Errors) => unknown): number {
  return job((_, errors) => {
    throw make(errors);
  });
}

/** The definition in one process. */
export function shopWith(errors: Errors, node = '') {
  const act = (ctx: Context, number: number): unknown => jobs[number]?.(ctx, errors, node);
  return defineObject({
    state: () => 0,
    errors,
    atomic: ['transact'],
    methods: {
      act,
      transact: act,
      async *stream(ctx, number: number) {
        yield 1;
        await act(ctx, number);
      },
      set: (ctx, n: number) => void (ctx.state = n),
      remove: (ctx) => ctx.remove(),
    },
  });
}

/** Three holders and the caller `z`. The type `bare` lists no errors. */
export async function startShops(t: ExecutionContext, props: ObjectProps = {}) {
  const domain = await domainOf(t, {
    nodes,
    ...(props.durable && { groups: { directory: 'data' } }),
    spawn(system, node) {
      const errors = loadErrors();
      const shop = shopWith(errors, node);
      const all = { shards: 1, replica: node !== 'z', ...props };
      const bare = spawnObjects(system, { ...shop, errors: undefined }, 'bare', all);
      return { errors, bare, shops: spawnObjects(system, shop, 'shops', all) };
    },
  });
  const at = (node: string) => domain.node(node).actors;
  const coordinator = (await domain.until(
    at('z')
      .shops.of('k')
      .act(job((_ctx, _errors, node) => node)),
  )) as string;
  return { domain, at, coordinator, ...at('z') };
}

/** What a call rejects with. */
export function caught(call: Promise<unknown>): Promise<Error & Record<string, unknown>> {
  return call.then(
    () => Promise.reject(new Error('the call has not failed')),
    (error: Error & Record<string, unknown>) => error,
  );
}

/** The names of the classes of which an error is an instance. */
export function classesOf(error: unknown, errors: Errors): string {
  const all = Object.entries({ ...errors, RangeError });
  return all.flatMap(([name, each]) => (error instanceof each ? name : [])).join(' ');
}
