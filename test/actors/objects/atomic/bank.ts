/** Accounts whose methods `plain` and `atomic` run what a test gives them. The node `z` only calls. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { environment } from '../../../../actors/index.js';
import { collection, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import type { ObjectContext, ObjectProps, Objects } from '../../../../actors/objects/index.js';
import type { TestDomainOptions } from '../../../../actors/testkit/index.js';
import { leftoversAt } from '../../../verification/objects/leftovers.js';
import { domainOf, fail, nodes } from '../scripted.js';

const collections = { lines: collection<number, string>() };

type Context = ObjectContext<number, string, typeof collections>;

type Methods = {
  add(ctx: Context, amount: number): number;
  plain(ctx: Context, script: number): unknown;
  atomic(ctx: Context, script: number): unknown;
};

type Accounts = Objects<number, Methods, string, typeof collections>;

/** What a script has of the process that runs it. The keys of `of` that begin with `y` belong to a second type. */
export interface Here {
  readonly of: Accounts['of'];
  readonly types: readonly [Accounts, Accounts];
  readonly node: string;
  readonly sleep: (millis: number) => Promise<void>;
}

/** `self` is the method's `this`. */
export type Script = (ctx: Context, here: Here & { readonly self: Methods }) => unknown;

const scripts: Script[] = [];

/** The argument with which a method runs this function. */
export function script(f: Script): number {
  return scripts.push(f) - 1;
}

/** Each account begins with 100, and `add` refuses to go below 0. */
export function spawnBank(system: Ref<never>, node: string, props: ObjectProps = {}, second = props): Here {
  const sleep = (millis: number) => new Promise<void>((resolve) => environment(system).after(millis, resolve));
  const act = (ctx: Context, number: number): unknown => scripts[number]?.(ctx, { ...here, self: methods });
  const methods: Methods = {
    add: (ctx, amount) => (ctx.state + amount < 0 ? fail('too little') : (ctx.state += amount)),
    plain: act,
    atomic: act,
  };
  const account = defineObject<number, Methods, string, typeof collections>({
    state: () => 100,
    collections,
    atomic: ['atomic'],
    methods,
  });
  const spawn = (name: string, own: ObjectProps) =>
    spawnObjects(system, account, name, { shards: 2, replica: node !== 'z', durable: false, ...own });
  const types = [spawn('xs', props), spawn('ys', second)] as const;
  const here: Here = { of: (key) => types[key.startsWith('y') ? 1 : 0].of(key), types, node, sleep };
  return here;
}

/** Starts three holders and `z`, from which the functions of the result call. */
export async function started(
  t: ExecutionContext,
  props: ObjectProps = {},
  options: Partial<TestDomainOptions<Here>> = {},
) {
  const domain = await domainOf(t, {
    nodes,
    spawn: (system, node) => spawnBank(system, node, props),
    ...(props.durable && { groups: { directory: 'data' } }),
    ...options,
  });
  const of: Here['of'] = (key) => domain.node('z').actors.of(key);
  const atomic = (key: string, f: Script): Promise<unknown> => of(key).atomic(script(f));
  const plain = (key: string, f: Script): Promise<unknown> => of(key).plain(script(f));
  return {
    domain,
    of,
    atomic,
    plain,
    balances: (...keys: string[]): Promise<number[]> => domain.until(Promise.all(keys.map((key) => of(key).add(0)))),
    coordinatorOf: (key: string) => domain.until(plain(key, (_, { node }) => node)) as Promise<string>,
    /** Checks that no lock and no decision is left a second from now. */
    expectRest: async (): Promise<void> => {
      await domain.advance(1000);
      const left = await domain.until(Promise.all(domain.nodes.map(({ system }) => leftoversAt(system))));
      t.deepEqual(
        left.flat().filter((line) => /locks|decisions/.test(line)),
        [],
      );
    },
  };
}

/** Moves money from the calling object to another. */
export function transfer(to: string, amount: number): Script {
  return async (ctx, { of }) => {
    await of(to).add(amount);
    return ctx.state < amount ? fail('too little') : (ctx.state -= amount);
  };
}
