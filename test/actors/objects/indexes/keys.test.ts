/** An object may have several keys in an index, and keys may have `null` and booleans. */
import test from 'ava';
import { defineObject, type IndexPage, spawnObjects } from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { phrases } from '../../../harness/phrases.js';
import { domainOf, seen, upTo } from '../scripted.js';
import { keysOf } from './kit.js';

interface Issue {
  labels: string[];
  aliases: (string | null)[];
  owner: string | null;
  isDone: boolean;
  note: string;
}

const blank = (): Issue => ({ labels: [], aliases: [], owner: null, isDone: false, note: '' });
const issue = defineObject({
  state: blank,
  indexes: {
    byLabel: (s) => new Set(s.labels.map((label) => [label, s.isDone])),
    byOwner: (s) => s.owner,
    isDone: (s) => s.isDone,
  },
  unique: { alias: (s) => new Set(s.aliases), open: (s) => [s.isDone, s.owner] },
  methods: { set: (ctx, patch: Partial<Issue>) => void Object.assign(ctx.state, patch), drop: (ctx) => ctx.remove() },
});

for (const durable of [false, true])
  test(`a query lists an object once for each matching key${durable ? ', beyond the cache' : ''}`, async (t) => {
    const domain = await domainOf(t, {
      groups: { directory: 'data', limits: { cacheBytesMax: 5000 } },
      spawn: (system) => spawnObjects(system, issue, 'issues', { shards: 4, durable, snapshotEvery: 5 }),
    });
    const issues = domain.node('a').actors;
    const { list, count, watch } = issues.index('byLabel');
    const live = seen(watch({ prefix: ['ui'] }));
    const set = (key: string, patch: Partial<Issue>) => domain.until(issues.of(key).set(patch));
    await set('1', { labels: ['ui', 'bug', 'ui'] });
    await set('2', { labels: ['ui'], isDone: true });
    for (const n of upTo(40)) await set(`filler ${n}`, { note: ''.padEnd(3000) });
    t.is(keysOf(await domain.until(list())), '1 1 2');
    t.is(await domain.until(count({ prefix: ['ui', false] })), 1);
    const first = await domain.until(list({ limit: 1 }));
    t.is(keysOf(await domain.until(list({ cursor: first.cursor }))), '1 2');
    await set('1', { labels: ['bug', 'docs'] });
    await domain.advance(500);
    t.is(keysOf(live.at(-1) as IndexPage<Issue>), '2');
    domain.crash('b');
    await domain.until(issues.of('2').drop());
    t.is(keysOf(await domain.until(list())), '1 1');
    // @ts-expect-error a label is a string
    t.is(await domain.until(count({ prefix: [1] })), 0);
    t.notRegex(domain.log.join(), phrases('and is built again'));
  });

test('null and booleans come first, and null claims nothing', async (t) => {
  const domain = await domainOf(t, { nodes: 1, spawn: (system) => spawnObjects(system, issue, 'issues') });
  const issues = domain.node('a').actors;
  const set = (key: string, patch: Partial<Issue>) => domain.until(issues.of(key).set(patch));
  await set('1', { owner: '', aliases: ['x-1', 'y'] });
  await set('2', { isDone: true, aliases: [null] });
  await set('3', { isDone: true, aliases: [null, 'z'] });
  t.is(keysOf(await domain.until(issues.index('byOwner').list())), '2 3 1');
  t.is(keysOf(await domain.until(issues.index('byOwner').list({ after: null }))), '1');
  t.is(keysOf(await domain.until(issues.index('isDone').list({ from: true }))), '2 3');
  t.is(keysOf(await domain.until(issues.index('open').list({ prefix: [true] }))), '2 3');
  t.like(await domain.until(issues.index('byOwner').get(null)), { key: '2' });
  t.is(await domain.until(issues.index('alias').get(null)), undefined);
  await t.throwsAsync(set('2', { aliases: ['a', 'x-1'] }), { name: 'NotUnique', message: /‹x-1›.*'alias'/ });
  await t.throwsAsync(set('4', { owner: '' }), { name: 'NotUnique', message: /‹\[false,""\]›.*'open'/ });
  await set('1', { aliases: ['y'] });
  await set('2', { aliases: ['a', 'x-1'] });
});

test('a unique index that is built over many nulls reports no duplicates', async (t) => {
  const before = await domainOf(t, {
    nodes: 1,
    groups: { directory: 'data' },
    spawn: (system) => spawnObjects(system, { ...issue, unique: {} }, 'issues', { durable: true }),
  });
  for (const key of 'abc') await before.until(before.node('a').actors.of(key).set({ isDone: true }));
  const domain = await before.deploy((system) => spawnObjects(system, issue, 'issues', { durable: true }), {
    atOnce: true,
  });
  t.is(await domain.until(domain.node('a').actors.index('open').count()), 3);
  await domain.advance(15_000);
  t.notRegex(domain.log.join(), phrases('has duplicates'));
});

test('testObject has the same keys, and too many are refused', async (t) => {
  const first = testObject(issue);
  const second = first.other(issue, 'second');
  await first.ref.set({ labels: ['ui'], aliases: [null, 'x'] });
  await second.ref.set({ aliases: [null] });
  t.deepEqual(first.indexes.byLabel, new Set([['ui', false] as [string, boolean]]));
  await t.throwsAsync(second.ref.set({ aliases: ['y', 'x'] }), { name: 'NotUnique' });
  await t.throwsAsync(second.ref.set({ aliases: [undefined as never] }), { message: /each of its keys must be/ });
  await t.throwsAsync(second.ref.set({ labels: upTo(5000).map(String) }), {
    message: /its 5000 keys take .* 65000 may/,
  });
});
