/** The releases of a type whose field `due` becomes `dueAt`, in its state and in its rows. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { z } from 'zod';
import { collection, defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import type { Code } from '../../../../actors/objects/model/code.js';
import type { TestDomainOptions } from '../../../../actors/testkit/index.js';
import { domainOf, fail, upTo } from '../scripted.js';

const common = { owner: z.string().default(''), views: z.number().default(0) };
const before = z.object({ ...common, due: z.string().default('') });
const after = z.object({ ...common, dueAt: z.string().default('') });

/** It throws for the day 'never'. */
export const upgrade = ({ due, ...rest }: { due: string }) => ({
  ...rest,
  dueAt: due === 'never' ? fail('no day') : due,
});

/** Version 0. */
export const first = defineObject({
  schema: before,
  collections: { notes: collection<number, z.infer<typeof before>>({ schema: before }) },
  indexes: { byOwner: { by: (s) => s.owner, revision: 1 } },
  methods: {
    create(ctx, owner: string, due: string, notes: number) {
      ctx.state = { owner, due, views: 0 };
      for (const at of upTo(notes)) ctx.collections.notes.set(at, ctx.state);
    },
    view: (ctx) => ++ctx.state.views,
    days: async (ctx) => [ctx.state.due, ...(await ctx.collections.notes.list()).map(([, { due }]) => due)],
  },
});

/** Version 0, where no two issues may have one owner. */
export const withUniqueOwner = { ...first, unique: { owner: { by: (s: { owner: string }) => s.owner, revision: 1 } } };

/** Version 1 after its clean-up: it has no `upgrade`. */
export const cleaned = defineObject({
  version: 1,
  schema: after,
  collections: { notes: collection<number, z.infer<typeof after>>({ schema: after }) },
  indexes: { byOwner: { by: (s) => s.owner, revision: 1 } },
  methods: {
    create(ctx, owner: string, dueAt: string, notes: number) {
      ctx.state = { owner, dueAt, views: 0 };
      for (const at of upTo(notes)) ctx.collections.notes.set(at, ctx.state);
    },
    view: (ctx) => ++ctx.state.views,
    days: async (ctx) => [ctx.state.dueAt, ...(await ctx.collections.notes.list()).map(([, { dueAt }]) => dueAt)],
  },
});

/** Version 1 with its upgrades. */
export const upgrading = { ...cleaned, upgrade, collections: { notes: collection({ schema: after, upgrade }) } };

/** Version 1 as it is first deployed. */
export const renamed = { ...upgrading, previous: first };

/**
 * The same with a `previous` that cannot read version 0.
 *
 * @public
 */
export const forgetful = { ...renamed, previous: { ...first, schema: after.extend({ dueAt: z.string() }) } };

/** A program with one of these definitions. */
export function program(code: Code, props: ObjectProps = {}) {
  return (system: Ref<never>) =>
    spawnObjects(system, code as unknown as typeof cleaned, 'issues', { shards: 2, durable: true, ...props });
}

/** What such a program gives. */
export type Issues = ReturnType<ReturnType<typeof program>>;

/** Starts version 0 with an issue of 'ann' for each key, which is due in June and has two notes. */
export async function withIssues(
  t: ExecutionContext,
  keys: readonly string[],
  options: Partial<TestDomainOptions<Issues>> = {},
  props: ObjectProps = {},
) {
  let code: Code = first;
  const spawn = (system: Ref<never>) => program(code, props)(system);
  const domain = await domainOf(t, { nodes: 1, groups: { directory: 'data' }, spawn, ...options });
  const issues = (node = 'a'): Issues => domain.node(node).actors;
  await domain.until(Promise.all(keys.map((key) => issues().of(key).create('ann', 'June', 2))));
  /** Restarts these nodes one by one with other code, and checks nothing. */
  const restart = async (next: Code, names = domain.nodes.map(({ name }) => name)): Promise<void> => {
    code = next;
    for (const name of names) {
      await domain.leave(name);
      domain.start(name);
      await domain.advance(4000);
    }
  };
  return { domain, issues, restart };
}
