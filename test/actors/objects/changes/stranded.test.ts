/** A definition that leaves stored data behind is told so, with a remedy that works. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { explain, read } from '../../../../actors/index.js';
import { collection, defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import { askingAt } from '../../groups/admin/asking.js';
import { partsIn } from '../porting/people.js';
import { domainOf } from '../scripted.js';
import { phrases } from '../../../harness/phrases.js';

const doc = defineObject({
  state: () => 0,
  collections: { kept: collection(), rows: collection(), lines: collection() },
  methods: {
    fill(ctx, name: 'kept' | 'rows') {
      ctx.state = 1;
      for (let key = 0; key < 200; key++) ctx.collections[name].set(key, key);
    },
    async move({ collections: { rows, lines } }) {
      for (const [key, value] of await rows.list()) {
        lines.set(key, value);
        rows.delete(key);
      }
    },
    count: async (ctx) => (await ctx.collections.lines.list()).length,
    a: (ctx) => ++ctx.state,
    plan(ctx) {
      ctx.after(20_000, this).a();
    },
  },
});

function program(change: object = {}, props: ObjectProps = {}) {
  return (system: Ref<never>) =>
    spawnObjects(system, { ...doc, ...change }, 'docs', { shards: 1, durable: true, attempts: 1, ...props });
}

async function started(t: ExecutionContext, first: object = {}) {
  const domain = await domainOf(t, { nodes: 1, groups: { directory: 'data' }, spawn: program(first) });
  const docs = () => domain.node('a').actors;
  await domain.until(docs().of('k').fill('kept'));
  return {
    domain,
    docs,
    /** Gives what the new process has logged. */
    async deploy(this: void, change: object): Promise<string> {
      const before = domain.log.length;
      await domain.deploy(program(change), { atOnce: true });
      await domain.advance(1500);
      return domain.log.slice(before).join('\n');
    },
  };
}

test('an upgrade without a version is logged, and the program runs', async (t) => {
  const { domain, docs, deploy } = await started(t);
  const upgrade = (old: number): number => 100 * old;
  const error = /the upgrade of 'docs' never runs.*version: 1/;
  t.regex(await deploy({ collections: { kept: collection({ upgrade }) } }), error);
  t.regex(await deploy({ upgrade }), error);
  t.is(await domain.until(docs().of('k').a()), 2);
  t.notRegex(await deploy({ upgrade, version: 1 }), error);
  t.is(await domain.until(docs().of('k').a()), 201);
});

test('a renamed or dropped collection is reported until its rows have moved', async (t) => {
  const { domain, docs, deploy } = await started(t);
  const renamed = { collections: { kept: collection(), lines: collection() } };
  const warning = /'docs' has rows in the collection 'rows', which this code lacks: declare it/;
  for (const name of ['kept', 'rows'] as const) await domain.until(docs().of('second').fill(name));
  t.regex(await deploy({ collections: undefined }), warning);
  t.regex(await deploy(renamed), warning);
  t.regex(JSON.stringify(explain(docs())), warning);
  t.notRegex(await deploy({}), phrases('this code lacks'));
  await domain.until(docs().of('second').move());
  t.notRegex(await deploy(renamed), phrases('this code lacks'));
  t.is(await domain.until(docs().of('second').count()), 200);
});

test('an index that shifts names upgrade as a cause', async (t) => {
  const { deploy } = await started(t);
  let runs = 0;
  const change = { version: 1, upgrade: () => ++runs, indexes: { token: (state: number) => state } };
  await deploy(change);
  t.regex(await deploy(change), /another key.*upgrade depend on the state alone/);
});

test('a timer that a second rename has left behind names formerly, and can be retried', async (t) => {
  const { domain, docs, deploy } = await started(t);
  const methods = { c: doc.methods.a };
  await domain.until(docs().of('k').plan());
  await deploy({ methods, formerly: { c: 'b' } });
  await domain.advance(20_000);
  const { rows } = await askingAt(domain, 'a')('docs+0of1', 'failed.list', { offset: 0 });
  t.regex(rows[0]!.why, /\.a is no method.*all its old names.*formerly: { newName: \[/);
  await deploy({ methods, formerly: { c: ['a', 'b'] } });
  await askingAt(domain, 'a')('docs+0of1', 'failed.retry', { id: rows[0]!.id });
  await domain.advance(1000);
  t.is(await domain.until(read(docs().of('k'), Number)), 2);
});

test('an import is refused for a method or a collection that the type lacks', async (t) => {
  const { domain, deploy } = await started(t);
  const cases = [
    [{ timers: [{ at: '1970-01-01T00:00:00Z', call: ['gone'] }] }, /timer.*gone.*formerly.*--no-timers/],
    [{ sends: [['gone']] }, /send.*gone.*formerly.*--sends drop/],
    [{ collections: { gone: [{ key: 1, value: 1 }] } }, /gone.*declare it, or rename or delete it in the file/],
  ] as const;
  const faultOf = async (line: object) =>
    (await askingAt(domain, 'a')('docs', 'objects.check', { parts: partsIn({ key: 'k', state: 1, ...line }) })).fault;
  for (const [line, why] of cases) t.regex((await faultOf(line))?.why ?? '', why);
  await deploy({ formerly: { a: 'gone' }, collections: { gone: collection() } });
  for (const [line] of cases) t.is(await faultOf(line), null);
});

test('a program that forgets durable gets no advice to delete its data', async (t) => {
  let durable = true;
  const spawn = (system: Ref<never>) => program({}, { durable })(system);
  const domain = await domainOf(t, { nodes: 2, groups: { directory: 'data' }, spawn });
  await domain.until(domain.node('a').actors.of('k').a());
  durable = false;
  for (const name of 'ab') domain.crash(name);
  for (const name of 'ab') domain.start(name);
  await domain.advance(15_000);
  t.regex(domain.log.join('\n'), /leave out durable: false/);
  t.notRegex(domain.log.join('\n'), phrases('no process spawns', 'group delete'));
});
