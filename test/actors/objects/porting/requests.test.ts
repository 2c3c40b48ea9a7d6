/** The requests behind export and import, in virtual time. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { lineOfObject } from '../../../../actors/operations/cli/object-lines.js';
import { inDomain } from '../../../../actors/operations/cli/object-sources.js';
import type { CommandContext } from '../../../../actors/operations/cli/operating.js';
import type { ImportPart, ObjectPage } from '../../../../actors/groups/admin/object-records.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { callAs, defineObject, spawnObjects, watch, watchRange } from '../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import { deferred } from '../../../../actors/groups/queues/deferred.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { askingAt } from '../../groups/admin/asking.js';
import { domainOf } from '../scripted.js';
import { hour, partsIn, person, spawnPeople } from './people.js';

const notes = (count: number, value: unknown) => ({
  notes: Array.from({ length: count }, (_, key) => ({ key, value })),
});
const pairs = (count: number, value: unknown) => notes(count, value).notes.map(({ key }) => [key, value]);

async function started(t: ExecutionContext, durable: boolean) {
  const gate = deferred<boolean>();
  const domain = await domainOf(t, {
    groups: durable ? { directory: 'data' } : {},
    spawn(system) {
      const people = spawnPeople(system, 'people', { durable });
      const desk = defineObject({
        state: () => 0,
        atomic: ['mark'],
        methods: {
          mark: ({ key }) =>
            people
              .of(key)
              .set({ isMarked: true })
              .then(() => gate.promise),
        },
      });
      return { people, desks: spawnObjects(system, desk, 'desks', { shards: 1, durable }) };
    },
  });
  const operator = operatorWithin(hostOf(domain.node('c').system));
  const begin = (parts: ImportPart[], overwrites = false, id = 'one') =>
    operator.ask('people', 'objects.import', { id, overwrites, parts });
  async function lines(): Promise<unknown[]> {
    const found: unknown[] = [];
    for (let next: ObjectPage['next'] = {}; next;) {
      const page: ObjectPage = await operator.ask('people+0of1', 'objects.page', { shard: 0, limit: 2, ...next });
      found.push(...page.objects.map((record): unknown => JSON.parse(lineOfObject(record))));
      next = page.next;
    }
    return found;
  }
  const write: typeof begin = (...args) => domain.until(begin(...args));
  return { domain, gate, begin, write, lines, ...domain.node('c').actors };
}

for (const [where, durable] of sweep(
  [
    ['in memory', false],
    ['on disk', true],
  ] as const,
  [['on disk', true]],
)) {
  test(`pages have each object once, also one with only a timer or a send: ${where}`, async (t) => {
    const { domain, people, lines } = await started(t, durable);
    for (const key of 'hgfba') await domain.until(people.of(key).set({ key }));
    for (const key of 'jdca') await domain.until(people.of(key).plan());
    for (const key of 'kie') dispatch(people.of(key), ['hang']);
    await domain.advance(100);
    const found = (await domain.until(lines())) as { key: string }[];
    t.is(found.map(({ key }) => key).join(''), 'abcdefghijk');
    t.like(found[0], { version: 0, state: { key: 'a' }, timers: [{ name: 'ring', every: hour }] });
    t.deepEqual(found[4], { key: 'e', sends: [['hang']] });
  });

  secondTier(`an object of many parts appears whole, after an interruption and a crash: ${where}`, async (t) => {
    const { domain, people, write, lines } = await started(t, durable);
    const sizes: number[] = [];
    watchRange(people.of('ann'), 'notes').subscribe({ next: (rows) => sizes.push(rows.length), error: String });
    await write(partsIn({ key: 'ann', state: {}, collections: notes(30, 'stale') }).slice(0, -1));
    t.deepEqual(await domain.until(lines()), []);
    t.deepEqual(await domain.until(people.of('ann').notes()), []);
    const parts = partsIn({ key: 'ann', state: { n: 1 }, collections: notes(12, 'new') });
    await write(parts.slice(0, 1), false, 'two');
    domain.crash('a');
    t.is((await write(parts.slice(1), false, 'two')).at(-1), 'created');
    t.deepEqual(await domain.until(people.of('ann').notes()), pairs(12, 'new'));
    await domain.until(people.of('ann').set({ n: 2 }));
    t.deepEqual(new Set(await write(parts, false, 'three')), new Set(['kept']));
    t.deepEqual(await domain.until(people.of('ann').get()), { n: 2 });
    await domain.expectConverged();
    t.deepEqual([...new Set(sizes)], [0, 12]);
  });

  test(`a removal drops the draft of an interrupted import: ${where}`, async (t) => {
    const { domain, people, write } = await started(t, durable);
    await domain.until(people.of('stored').set({ n: 1 }));
    for (const key of ['stored', 'absent']) {
      const parts = partsIn({ key, state: {}, collections: notes(9, 'secret') });
      await write(parts.slice(0, -1), true);
      await domain.until(people.of(key).erase());
      t.regex(JSON.stringify(await write(parts.slice(-1), true)), /removed meanwhile/);
    }
    await domain.expectConverged();
  });

  secondTier(`overwriting replaces state, rows, timers and unique values, or else nothing: ${where}`, async (t) => {
    const { domain, people, write, lines } = await started(t, durable);
    const ann = people.of('ann');
    await domain.until(
      Promise.all([ann.set({ mail: 'a' }), ann.note(20, 'old'), ann.plan(), people.of('bob').set({ mail: 'b' })]),
    );
    const seen: unknown[] = [];
    watch(ann).subscribe({ next: ({ mail }) => seen.push(mail), error: String });
    const before = await domain.until(lines());
    const withMail = (mail: string) => partsIn({ key: 'ann', state: { mail }, collections: notes(9, 'new') });
    t.regex(JSON.stringify((await write(withMail('b'), true)).at(-1)), /‹b› of the unique index 'mail' is taken/);
    t.deepEqual(await domain.until(lines()), before);
    t.is((await write(withMail('c'), true)).at(-1), 'replaced');
    t.deepEqual(await domain.until(ann.notes()), pairs(9, 'new'));
    t.like((await domain.until(lines()))[0], { state: { mail: 'c' }, timers: undefined });
    await domain.until(people.of('cy').set({ mail: 'a' }));
    await t.throwsAsync(domain.until(people.of('cy').set({ mail: 'c' })), { name: 'NotUnique' });
    t.is(await domain.until(people.count()), 3);
    t.deepEqual([...new Set(seen)], ['a', 'c']);
    await domain.expectConverged();
  });
}

test('an export goes on within a shard after a split and a crash', async (t) => {
  const domain = await domainOf(t, { spawn: (system) => spawnPeople(system, 'people', { shards: 2 }) });
  const keys = Array.from('abcdefghijkl');
  await domain.until(Promise.all(keys.map((key) => domain.node('c').actors.of(key).set({ key }))));
  const ask = askingAt(domain, 'c');
  const found: string[] = [];
  for await (const pageOf of inDomain({ ask, flags: { wait: 60 } } as CommandContext, 'people')) {
    for (let next: ObjectPage['next'] = {}; next;) {
      const page: ObjectPage = await pageOf({ limit: 1, ...next });
      next = page.next;
      if (found.push(...page.objects.map(({ key }) => key)) !== keys.length - 1) continue;
      await ask('people', 'shards.split', { shard: 0 });
      domain.crash('a');
    }
  }
  t.deepEqual(found.sort(), keys);
});

test('two imports of one object do not mix their rows', async (t) => {
  const { write, domain, people } = await started(t, false);
  const partsOf = (id: string) => partsIn({ key: 'ann', state: {}, collections: notes(9, id) });
  for (const id of ['one', 'two']) await write(partsOf(id).slice(0, 1), false, id);
  t.regex(JSON.stringify(await write(partsOf('one').slice(1))), /meanwhile/);
  await write(partsOf('two').slice(1), false, 'two');
  t.deepEqual(await domain.until(people.of('ann').notes()), pairs(9, 'two'));
});

test('an import waits for a lock, and the call behind it sees all its rows', async (t) => {
  const { domain, people, desks, gate, write, begin } = await started(t, true);
  const parts = partsIn({ key: 'ann', state: { n: 1 }, collections: notes(9, 'new') });
  await write(parts.slice(0, -1), true);
  const marking = desks.of('ann').mark();
  await domain.advance(200);
  const importing = begin(parts.slice(-1), true);
  await domain.advance(200);
  const behind = [people.of('ann').notes(), people.of('ann').get()];
  await domain.advance(200);
  gate.resolve(true);
  t.deepEqual(await domain.until(Promise.all([marking, importing, ...behind])), [
    true,
    ['replaced'],
    pairs(9, 'new'),
    { n: 1 },
  ]);
});

test('a page shows no open transaction, and waits for a decided one', async (t) => {
  const { domain, desks, gate, lines } = await started(t, true);
  desks.of('ann').mark().catch(String);
  await domain.advance(200);
  t.deepEqual(await domain.until(lines()), []);
  const ends = domain.nodes.map(({ system }) => hostOf(system).members.relayPauses.begin());
  gate.resolve(true);
  await domain.advance(200);
  const reading = lines();
  await domain.advance(200);
  for (const end of ends) end();
  t.deepEqual(await domain.until(reading), [{ key: 'ann', version: 0, state: { isMarked: true } }]);
});

test('imported timers and sends run, and a repetition doubles none', async (t) => {
  const { domain, people, write, lines } = await started(t, false);
  const timer = (at: string) => [{ at, call: ['set', { hasRung: true }] }];
  const later = { key: 'bob', timers: timer('2999-01-01T00:00:00.000Z') };
  const parts = partsIn(
    {
      key: 'ann',
      state: {},
      timers: timer('1970-01-01T00:00:00Z'),
      sends: [
        ['set', { n: 1 }],
        ['set', { n: 2 }],
      ],
    },
    later,
  );
  t.deepEqual(
    [await write(parts), await write(parts)],
    [
      ['created', 'created'],
      ['kept', 'kept'],
    ],
  );
  const start = () =>
    askingAt(domain, 'c')('people', 'objects.import', { id: 'two', overwrites: false, starts: true, parts });
  t.deepEqual([...(await start()), ...(await start())], ['started', 'started', 'kept', 'kept']);
  await domain.advance(1000);
  t.deepEqual(await domain.until(people.of('ann').get()), { n: 2, hasRung: true });
  t.deepEqual((await domain.until(lines()))[1], later);
});

test('no message and no caller can import', async (t) => {
  const { domain, people } = await started(t, false);
  const [part] = partsIn({ key: 'ann', state: { n: 1 } });
  const call = { id: 'one', overwrites: true, part };
  dispatch(people.of('ann'), ['import', call] as never);
  await domain.advance(500);
  await domain.until(callAs(people.of('ann'), { user: { id: 'eve', isImport: true } } as never).set(call));
  t.is((await domain.until(people.of('ann').get()))['n'], undefined);
});

test('an import upgrades, checks limits, and replaces an object whose upgrade throws', async (t) => {
  function upgrade(old: Record<string, unknown>): Record<string, unknown> {
    if (old['isBad']) throw new Error('it is bad');
    return { ...old, isNew: true };
  }
  let code = person;
  const domain = await domainOf(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn: (system) => spawnObjects(system, code, 'people', { shards: 1, durable: true, stateBytesMax: 200 }),
  });
  const ann = () => domain.node('a').actors.of('ann');
  await domain.until(ann().set({ mail: 'a', isBad: true }));
  code = { ...person, version: 1, previous: person, upgrade };
  domain.crash('a');
  domain.start('a');
  await domain.advance(120_000);
  await t.throwsAsync(domain.until(ann().get()), { message: /it is bad/ });
  const ask = askingAt(domain, 'a');
  for (const [fields, why] of [
    [{ version: null }, /add "version":1/],
    [{ version: 2 }, /has version 2/],
    [{ state: { isBad: true } }, /it is bad/],
    [{ state: { text: 'x'.repeat(200) } }, /stateBytesMax/],
    [{ state: { mail: {} } }, /index 'mail'/],
    [{ collections: { nots: [{ key: 1, value: 1 }] } }, /notes.*nots/],
    [{ collections: { notes: [{ key: null, value: 1 }] } }, /a key of 'notes'/],
  ] as const) {
    const parts = partsIn({ key: 'bob', version: 0, state: {}, ...fields });
    t.regex((await ask('people', 'objects.check', { parts })).fault?.why ?? '', why);
    t.like(await ask('people', 'objects.import', { id: 'one', overwrites: true, parts }), [{ isPassing: false }]);
  }
  const parts = partsIn({ key: 'ann', version: 0, state: { mail: 'a' } });
  t.deepEqual(await ask('people', 'objects.import', { id: 'one', overwrites: true, parts }), ['replaced']);
  t.deepEqual(await domain.until(ann().get()), { mail: 'a', isNew: true });
});
