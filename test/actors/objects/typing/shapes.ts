/** A user's file with schemas and a rename: see programs.ts. */
export const shapes = `
const title = z.string().default('');
const day = z.string().nullable().default(null);
const issue = defineObject({
  schema: z.object({ title, due: day, kind: z.enum(['bug', 'wish']) }),
  state: () => ({ kind: 'bug' }),
  collections: { notes: collection({ schema: z.object({ likes: z.number().default(0) }) }) },
  indexes: { byDue: (s) => s.due ?? undefined },
  methods: {
    update: (ctx, patch: { title?: string; due?: string }) => void Object.assign(ctx.state, patch),
    wish: (ctx) => void (ctx.state.kind = 'wish'),
    size: (ctx) => ctx.state.title.length,
    wrong: (ctx) => void (ctx.state.kind = 'chore'), // error: "chore"
    likes: async (ctx) => (await ctx.collections.notes.get(1))?.likes.toFixed(),
  },
});
const issues = spawnObjects(system, issue, 'issues');
export const size: Promise<number> = issues.of('a').size();
export const due: Promise<string | null | undefined> = issues.index('byDue').get('June').then((found) => found?.state.due);

testObject(issue, { initialState: { kind: 'wish' } });
testObject(issue, { initialState: { title: 'Tea' } }); // error: 'kind'
export const copy = defineObject({ ...issue, version: 1, previous: issue });

defineObject({ schema: z.object({ title }), methods: { size: (ctx) => ctx.state.title.length } });
defineObject({ schema: z.object({ title: z.string() }), methods: { f() {} } }); // error: 'state'
defineObject({ methods: { f() {} } }); // error: 'state'
defineObject({ schema: z.object({ title }), state: () => ({ title: 5 }), methods: { f() {} } }); // error: number

const schema = z.object({ title, dueAt: day });
const upgrade = ({ due, ...rest }: { due: string | null }) => ({ ...rest, dueAt: due });
export const renamed = defineObject({
  version: 1,
  schema,
  upgrade,
  indexes: { byDue: (s) => s.dueAt ?? undefined },
  methods: {
    retitle: (ctx, to: string) => void (ctx.state.title = to),
    schedule: (ctx, to: string, isFirm = false) => void (ctx.state.dueAt = to),
    added: (ctx, at: Date) => at,
  },
  previous: {
    schema: z.object({ title, due: day }),
    indexes: { byDue: (s) => s.due ?? undefined },
    methods: {
      schedule: (ctx, to: string, isFirm = false) => void (ctx.state.due = to),
      stale: (ctx) => ctx.state.dueAt, // error: 'dueAt'
      added: undefined,
    },
  },
});
export const scheduled: Promise<void> = spawnObjects(system, renamed, 'renamed').of('a').schedule('June');

const unfit = defineObject({
  version: 1,
  schema,
  upgrade,
  previous: issue,
  indexes: { byTitle: (s) => s.title },
  methods: {
    update: (ctx, patch: { title?: string; dueAt?: string }) => void Object.assign(ctx.state, patch), // error: parameters differ
    size: (ctx) => ctx.state.title.length,
  },
});
export const found = spawnObjects(system, unfit, 'unfit').index('byTitle').get('tea');
export const after: Promise<number> = spawnObjects(system, unfit, 'unfit').of('a').size();

defineObject({
  version: 1,
  schema,
  upgrade,
  methods: {
    schedule: (ctx, at: number) => at, // error: parameters differ
    tag: (ctx, tags: { name: string; at: Date }[], ids: Map<string, number>) => tags,
  },
  previous: { methods: { schedule: (ctx, at: string) => at, tag: (ctx, tags: { name: string; at: Date }[], ids: Map<string, number>) => tags } },
});

defineObject({
  version: 1,
  schema: z.object({ kind: z.enum(['bug', 'wish']).default('bug') }),
  upgrade: (old: { isBug: boolean }) => (old.isBug ? { kind: 'bug' } : {}),
  methods: { f() {} },
});

const incomplete = defineObject({
  version: 1,
  schema: z.object({ title, owner: z.string() }),
  state: () => ({ owner: '' }),
  upgrade: (old: { title: string }) => old, // error: 'owner'
  methods: { owner: (ctx) => ctx.state.owner },
});
export const owner: Promise<string> = spawnObjects(system, incomplete, 'incomplete').of('a').owner();
`;
