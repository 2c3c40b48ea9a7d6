/** Runs the code of docs/changing.md: deploys its releases one after another under load, and checks each confirmed write. */
// @alone because it loads the bundle
import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { read } from 'nact-groups';
import { type ObjectContext, type ObjectDefinition, spawnObjects } from 'nact-groups/objects';
import { NotInTime, type TestDomain, testDomain, type TestNode } from 'nact-groups/testkit';
import ts from 'typescript';

/** An issue in any release. */
interface State {
  readonly title: string;
  readonly labels?: readonly string[];
  readonly due?: string;
  readonly dueAt?: string;
}
type Methods = Record<'retitle' | 'schedule', (ctx: ObjectContext<State>, value: string) => void>;
type Issue = ObjectDefinition<State, Methods, never, unknown, { byDue: (state: State) => string }>;
type Issues = ReturnType<typeof spawnIssues>;

const guide = readFileSync(new URL('../../../docs/changing.md', import.meta.url), 'utf8');
const blocks = [...guide.matchAll(/^```(?:ts|diff)\n([^]*?)^```$/gm)].map(([, code = '']) => code);
assert.equal(blocks.length, 6, 'this test knows each block of code');
// guides.second.ts runs the fourth block, the rehearsal
const [first = '', newField = '', rename = '', , migration = '', cleanUp = ''] = blocks;

/** The text with a diff that only adds lines. */
function patched(text: string, diff: string): string {
  const before = diff.replace(/^\+.*\n/gm, '').replace(/^ /gm, '');
  assert.ok(text.includes(before), 'the diff fits the text');
  return text.replace(before, diff.replace(/^[ +]/gm, ''));
}

/** The exports of a module with this TypeScript. */
function load<Exports>(code: string): Promise<Exports> {
  const resolved = code.replace(/(?<= from ')[^']+/g, (name) => import.meta.resolve(name));
  const compilerOptions = { target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext };
  const { outputText } = ts.transpileModule(resolved, { compilerOptions });
  return import(`data:text/javascript,${encodeURIComponent(outputText)}`) as Promise<Exports>;
}

function spawnIssues(system: Ref<unknown>, issue: Issue) {
  return spawnObjects(system, issue, 'issues');
}

/** The program of the release whose issue.ts has this text. */
async function programOf(code: string): Promise<(system: Ref<unknown>) => Issues> {
  const { issue } = await load<{ issue: Issue }>(code);
  return (system) => spawnIssues(system, issue);
}

/** Runs the guide's migration, and resolves with the count that it has printed last. */
async function migrateAsShown(issues: Issues): Promise<number | undefined> {
  const [imports = '', body = ''] = migration.split('\n\n');
  const { run } = await load<{ run: (issues: Issues, console: object) => Promise<void> }>(
    `${imports}\nexport async function run(issues, console) {\n${body}}`,
  );
  const printed: number[] = [];
  await run(issues, { log: (count: number) => printed.push(count) });
  return printed.at(-1);
}

/** Writes issues, and knows what each must hold. No write hides another, since each sets a field for the first time. */
class Load {
  /** By key: the values whose calls were confirmed. */
  readonly confirmed = new Map<string, { retitle?: string; schedule?: string }>();
  #count = 0;

  /** Gives a new issue one field, and an older one the other. So many issues get their two writes from different releases. */
  readonly during = ({ actors }: TestNode<Issues>): Promise<unknown> => {
    const n = this.#count++;
    const write = async (number: number, turn: number): Promise<void> => {
      const key = `issue ${number}`;
      const method = (number + turn) % 2 === 0 ? 'retitle' : 'schedule';
      const value = new Date(number * 86_400_000).toISOString().slice(0, 10);
      await actors.of(key)[method](value);
      this.confirmed.set(key, { ...this.confirmed.get(key), [method]: value });
    };
    return Promise.all([write(n, 0), n % 2 === 0 && write(n / 2, 1), n % 10 === 0 && this.#query(actors)]);
  };

  /** A query must list each issue that was scheduled before it began. */
  async #query(issues: Issues): Promise<void> {
    const scheduled = [...this.confirmed].filter(([, { schedule }]) => schedule);
    const { items, isIncomplete } = await issues.index('byDue').list();
    const days = new Map(items.map(({ key, state }) => [key, state.due ?? state.dueAt]));
    assert.equal(isIncomplete, undefined);
    for (const [key, { schedule }] of scheduled) assert.equal(days.get(key), schedule, key);
  }

  /** Checks each confirmed write, and that the day is in this field alone. */
  async check(t: ExecutionContext, domain: TestDomain<Issues>, field: 'due' | 'dueAt'): Promise<void> {
    const { actors } = domain.node('a');
    const reads = [...this.confirmed].map(async ([key, { retitle, schedule }]) => {
      const state = await read(actors.of(key), (each) => each);
      t.like(state, { labels: [], ...(retitle && { title: retitle }), ...(schedule && { [field]: schedule }) }, key);
      t.false((field === 'due' ? 'dueAt' : 'due') in state, key);
    });
    await domain.until(Promise.all([...reads, this.#query(actors)]));
  }
}

/** Three machines with the first release, and with an issue that no later call touches. */
async function firstRelease(t: ExecutionContext, load: Load): Promise<TestDomain<Issues>> {
  const domain = await testDomain({
    nodes: 3,
    groups: { voters: 3, directory: 'data' },
    spawn: await programOf(first),
  });
  t.teardown(() => domain.stop());
  await domain.until(domain.node('a').actors.of('idle').schedule('2030-06-01'));
  load.confirmed.set('idle', { schedule: '2030-06-01' });
  return domain;
}

test("the guide's rename keeps each confirmed write, from the first release to the clean-up", async (t) => {
  const load = new Load();
  const { during } = load;
  const domain = await firstRelease(t, load);
  t.is(newField.match(/^\+/gm)?.length, 1, 'a new field is one line');
  await domain.deploy(await programOf(patched(first, newField)), { during });
  await load.check(t, domain, 'due');

  await domain.deploy(await programOf(rename), { during, crashes: 1 });
  await load.check(t, domain, 'dueAt');

  let isMigrating = true;
  const migrating = migrateAsShown(domain.node('b').actors).finally(() => (isMigrating = false));
  const writing = async (): Promise<void> => {
    do await during(domain.node('c'));
    while (isMigrating);
  };
  const [rewritten = 0] = await domain.until(Promise.all([migrating, writing()]));
  t.true(rewritten > 0);

  t.notRegex(cleanUp, /previous|upgrade/);
  await domain.deploy(await programOf(cleanUp), { during });
  await load.check(t, domain, 'dueAt');
  t.true(load.confirmed.size > 200);
});

test("the guide's clean-up halts without its migration", async (t) => {
  const domain = await firstRelease(t, new Load());
  await domain.deploy(await programOf(rename));
  await t.throwsAsync(domain.deploy(await programOf(cleanUp)), {
    instanceOf: NotInTime,
    message: /'issues' has no upgrade here, but has states of version 0/,
  });
});
