/** Whole runs of `nact-groups import`, in virtual time. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { type ImportFlags, importObjects } from '../../../../actors/operations/cli/object-import.js';
import { lineOfObject } from '../../../../actors/operations/cli/object-lines.js';
import type { CommandContext } from '../../../../actors/operations/cli/operating.js';
import { environment, read } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { RequestFailed } from '../../../../actors/groups/admin/requests.js';
import type { TestDomain } from '../../../../actors/testkit/index.js';
import { stageOf } from '../../../harness/stage.js';
import { secondTier } from '../../../harness/tiers.js';
import { askingAt } from '../../groups/admin/asking.js';
import { domainOf, never } from '../scripted.js';
import { hour, person, spawnPeople } from './people.js';

/**
 * Gives the report. A second passes after each request, and the connection ends after so many `writes`.
 */
async function imported(
  t: ExecutionContext,
  domain: TestDomain<unknown>,
  lines: readonly object[],
  { writes = Infinity, ...flags }: Partial<ImportFlags> & { writes?: number } = {},
): Promise<string> {
  const file = join(stageOf(t).folder, 'file');
  writeFileSync(file, lines.map((line) => JSON.stringify(line)).join('\n'));
  const ask: CommandContext['ask'] = async (group, action, args) => {
    if (action === 'objects.import' && writes-- === 0) throw new RequestFailed('silent', 'cut');
    return askingAt(domain, 'a')(group, action, args).finally(() => domain.advance(1000));
  };
  const said: unknown[] = [];
  const say = (text: unknown) => Promise.resolve(void said.push(text));
  await importObjects({ ask, say, flags: { sends: 'deliver', ...flags } } as unknown as CommandContext, 'people', file);
  return said.join();
}

async function started(t: ExecutionContext, durable = true) {
  const domain = await domainOf(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn(system) {
      const teller = defineObject({
        state: () => ({ name: '', heard: [] as string[] }),
        unique: { name: ({ name }) => name || undefined },
        methods: {
          async tell(_, what: string): Promise<void> {
            await people.of('zoe').hear(what);
          },
          hear: (ctx, what: string): void => void ctx.state.heard.push(what),
          async stumble(_, what: string, fails: boolean): Promise<void> {
            await people.of('zoe').hear(what);
            if (!fails) await never;
            throw new Error('the courier is down');
          },
          rest: (_, millis: number) => new Promise<void>((resolve) => environment(system).after(millis, resolve)),
          calm: (ctx): void => ctx.cancel('tick'),
        },
      });
      const people = spawnObjects(system, teller, 'people', { shards: 1, durable, inboxMax: 2 });
      return people;
    },
  });
  await domain.expectConverged();
  return { domain, heard: () => domain.until(read(domain.node('a').actors.of('zoe'), ({ heard }) => heard)) };
}

/** It is so large that it ends a batch. */
const ann = {
  key: 'ann',
  version: 0,
  state: { name: 'Ann', heard: ['x'.repeat(600_000)] },
  timers: [
    { at: '1970-01-01T00:00:00.000Z', call: ['tell', 'timer'] },
    { name: 'tick', at: '1970-01-01T00:00:00.001Z', every: 10 ** 13, call: ['tell', 'tick'] },
  ],
  sends: [
    ['tell', 'one'],
    ['tell', 'two'],
  ],
};
const zoe = { key: 'zoe', state: { name: 'Zoe', heard: ['file'] } };
const all = ['file', 'timer', 'tick', 'one', 'two'];

for (const durable of [false, true]) {
  test(`timers and sends wait for the last line: ${durable ? 'on disk' : 'in memory'}`, async (t) => {
    const { domain, heard } = await started(t, durable);
    t.is(await imported(t, domain, [ann, zoe]), "Imported 2 objects into 'people'. Set 2 timers. Made 2 sends.");
    t.deepEqual(await heard(), all);
    const { objects } = await askingAt(domain, 'a')('people+0of1', 'objects.page', { shard: 0 });
    t.like(objects[0], { timers: [{ name: 'tick', at: 10 ** 13 + 1, every: 10 ** 13 }] });
  });
}

secondTier('the repetition of an interrupted import starts its timers and sends once', async (t) => {
  const { domain, heard } = await started(t);
  await t.throwsAsync(imported(t, domain, [ann, zoe], { writes: 1 }), {
    message: /after at least 1 of 2 objects; repeat/,
  });
  await t.throwsAsync(imported(t, domain, [ann, zoe], { writes: 2 }), { message: /all objects; repeat/ });
  domain.crash('a');
  domain.start('a');
  await domain.expectConverged();
  t.deepEqual(await heard(), ['file']);
  t.regex(await imported(t, domain, [ann, zoe]), /Kept 2.*Started .* 1 object/);
  t.notRegex(await imported(t, domain, [ann, zoe]), /Started/);
  t.deepEqual(await heard(), all);
});

test('no timer creates an object that the import has refused', async (t) => {
  const { domain, heard } = await started(t);
  await t.throwsAsync(imported(t, domain, [ann, { ...zoe, state: { name: 'Ann' } }]), { message: /refused 1/ });
  await imported(t, domain, [ann, zoe]);
  t.deepEqual(await heard(), all);
});

test('paused work waits for other files, is exported as it came, and can be cancelled', async (t) => {
  const { domain, heard } = await started(t);
  await imported(t, domain, [ann], { paused: true });
  const { objects } = await askingAt(domain, 'a')('people+0of1', 'objects.page', { shard: 0 });
  t.like(JSON.parse(lineOfObject(objects[0]!)), { timers: ann.timers, sends: ann.sends });
  const { actor } = await askingAt(domain, 'a')('people+0of1', 'actor.get', { key: 'ann' });
  const paused = { isPaused: true };
  t.like(actor, { timers: [paused, paused], inbox: [paused, paused] });
  t.deepEqual(
    actor?.timers.map(({ dueIn }) => dueIn < 0),
    [true, true],
  );
  await imported(t, domain, [zoe]);
  await domain.until(domain.node('a').actors.of('ann').calm());
  await t.throwsAsync(imported(t, domain, [ann], { start: true, sends: 'drop' }), { message: /starts all/ });
  t.regex(await imported(t, domain, [ann, { ...ann, key: 'removed' }], { start: true }), /^Started .* 1 object/);
  t.deepEqual(await heard(), ['file', 'timer', 'one', 'two']);
});

test('overwriting mends an object whose upgrade throws, with its index and its waiting sends', async (t) => {
  function upgrade(old: Record<string, unknown>): Record<string, unknown> {
    if (old['isBad']) throw new Error('it is bad');
    return { ...old, isNew: true };
  }
  let code = person;
  const domain = await domainOf(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn: (system) => spawnObjects(system, code, 'people', { shards: 1, durable: true }),
  });
  await domain.until(domain.node('a').actors.of('ann').set({ mail: 'old', isBad: true }));
  code = { ...person, version: 1, upgrade };
  domain.crash('a');
  domain.start('a');
  const people = domain.node('a').actors;
  dispatch(people.of('ann'), ['set', { isSent: true }]);
  await domain.advance(5000);
  const lines = [{ key: 'ann', version: 0, state: { mail: 'new' } }];
  t.regex(await imported(t, domain, lines), /Kept 1/);
  await t.throwsAsync(domain.until(people.of('ann').get()), { message: /it is bad/ });
  t.regex(await imported(t, domain, lines, { overwrite: true }), /Replaced 1/);
  await domain.advance(30_000);
  t.deepEqual((await domain.until(people.index('mail').list())).items, [
    { key: 'ann', state: { mail: 'new', isNew: true, isSent: true } },
  ]);
  await domain.until(people.of('bob').set({ mail: 'old' }));
});

for (const durable of [true, false]) {
  test(`a table's row overwrites only the state, and keeps rows and timers (durable: ${durable})`, async (t) => {
    const domain = await domainOf(t, {
      nodes: ['a', 'b'],
      groups: { directory: 'data' },
      spawn: (system) => spawnPeople(system, 'people', { durable }),
    });
    const people = domain.node('a').actors;
    const ann = people.of('ann');
    await domain.until(Promise.all([ann.set({ mail: 'old', age: 30 }), ann.note(2, 'kept'), ann.plan()]));
    const notes = await domain.until(ann.notes());
    t.regex(
      await imported(t, domain, [{ id: 'ann', mail: 'new' }], { keyColumn: 'id', overwrite: true }),
      /Replaced 1/,
    );
    t.deepEqual(await domain.until(ann.notes()), notes);
    await domain.advance(hour);
    const { items } = await domain.until(people.index('mail').list());
    t.deepEqual(items, [{ key: 'ann', state: { mail: 'new', hasRung: true } }]);
    await domain.until(people.of('bob').set({ mail: 'old' }));
    await t.throwsAsync(domain.until(people.of('cid').set({ mail: 'new' })), { name: 'NotUnique' });
    await domain.expectConverged();
  });
}

for (const fails of [true, false]) {
  for (const box of ['sends', 'timers'] as const) {
    test(`work that has run in part is imported only afresh: ${box} that ${fails ? 'throw' : 'run'}`, async (t) => {
      const { domain, heard } = await started(t);
      const call = ['stumble', 'once', fails];
      await imported(t, domain, [{ key: 'ann', [box]: [box === 'sends' ? call : { at: ann.timers[0]?.at, call }] }]);
      t.deepEqual(await heard(), ['once']);
      const { objects } = await askingAt(domain, 'a')('people+0of1', 'objects.page', { shard: 0 });
      const lines = objects.map((record) => JSON.parse(lineOfObject(record)) as object);
      const other = await started(t);
      const message = /file:1: .*\["stumble","once",\w+\] is "unfinished".*--afresh.*nothing was imported/;
      await t.throwsAsync(imported(t, other.domain, lines), { message });
      await imported(t, other.domain, lines, box === 'sends' ? { sends: 'drop' } : { timers: false });
      t.deepEqual(await other.heard(), ['once']);
      await imported(t, other.domain, lines, { afresh: true });
      t.deepEqual(await other.heard(), ['once', 'once']);
    });
  }
}

secondTier(
  'a node answers for the objects that it writes in a second, and the command sends the rest again',
  async (t) => {
    const { domain } = await started(t);
    const { actors } = domain.node('a');
    const lines = Array.from({ length: 200 }, (_, i) => ({ key: `k${i}`, state: { name: `n${i}`, heard: [] } }));
    const occupy = (): void => lines.slice(0, 64).forEach(({ key }) => void actors.of(key).rest(6000));
    occupy();
    await t.throwsAsync(imported(t, domain, lines, { writes: 1 }), { message: /after at least 64 of 200 objects/ });
    t.is(await domain.until(actors.count()), 64);
    occupy();
    t.regex(await imported(t, domain, lines), /^Imported 136 objects .* Kept 64 /);
    t.is(await domain.until(actors.count()), 200);
  },
);
