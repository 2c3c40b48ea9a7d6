/** An object that `upgrade`, the schema or an index cannot take hurts only itself, and is never hidden. */
import test from 'ava';
import type { Ref } from 'nact';
import { z } from 'zod';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { explain } from '../../../../actors/index.js';
import { defineObject, type IndexPage, NotUnique, removeObject } from '../../../../actors/objects/index.js';
import type { Code } from '../../../../actors/objects/model/code.js';
import { fail, seen } from '../scripted.js';
import { first, program, upgrading, withIssues, withUniqueOwner } from './issues.js';

const byDay = (s: { owner: string; due: string }) => (s.due === 'never' ? fail('no day') : s.owner);

/** Releases that cannot take an issue which is never due. */
const releases: Record<string, Code> = {
  upgrade: upgrading,
  'the schema': { ...first, schema: z.looseObject({ due: z.string().max(4).default('') }) },
  'an index': { ...first, indexes: { byOwner: { by: byDay, revision: 2 } } },
};

for (const [cause, release] of Object.entries(releases)) {
  test(`an object that ${cause} cannot take is named at once, and pages and counts say that they lack one`, async (t) => {
    const { domain, issues, restart } = await withIssues(t, ['plain']);
    await domain.until(issues().of('odd').create('bob', 'never', 0));
    await restart(release);
    t.regex(domain.log.join('\n'), /warn .*issues\.of\('odd'\)/);
    t.regex(explain(issues()).waiting.join('\n'), /issues\.of\('odd'\)/);
    const index = issues().index('byOwner');
    const pages = seen(index.watch({ prefix: 'ann' })) as IndexPage<unknown>[];
    const page = await domain.until(index.list({ prefix: 'ann' }));
    t.deepEqual([page.items.map(({ key }) => key), page.isIncomplete], [['plain'], true]);
    t.is(await domain.until(index.get('carl')), undefined);
    t.regex(domain.log.at(-1) ?? '', /a get of the index 'byOwner' of 'issues' may lack objects/);
    let told = 0;
    t.deepEqual([await domain.until(index.count({ onIncomplete: () => ++told })), told], [1, 1]);
    await domain.until(index.count());
    t.regex(domain.log.at(-1) ?? '', /a count of the index 'byOwner' of 'issues' may lack objects/);
    await domain.until(removeObject(issues().of('odd')));
    await domain.advance(100);
    t.deepEqual(
      pages.map(({ isIncomplete }) => isIncomplete),
      [true, undefined],
    );
  });

  test(`a rehearsed deploy fails for an object that ${cause} cannot take`, async (t) => {
    const { domain, issues } = await withIssues(t, []);
    await domain.until(issues().of('odd').create('bob', 'never', 0));
    await t.throwsAsync(domain.deploy(program(release), { atOnce: true }), { message: /issues\.of\('odd'\)/ });
  });
}

test('an object that the schema takes again returns to its pages', async (t) => {
  const { domain, issues, restart } = await withIssues(t, []);
  await domain.until(issues().of('odd').create('bob', 'never', 0));
  await restart(releases['the schema']!);
  await restart(first);
  const { items, isIncomplete } = await domain.until(issues().index('byOwner').list());
  t.deepEqual([items.map(({ key }) => key), isIncomplete], [['odd'], undefined]);
  t.notRegex(domain.log.join('\n'), /is built again/);
});

test('an object that the schema refuses keeps its unique value', async (t) => {
  const { unique } = withUniqueOwner;
  const { domain, issues, restart } = await withIssues(t, []);
  await restart(withUniqueOwner);
  await domain.until(issues().of('odd').create('bob', 'never', 0));
  await restart({ ...releases['the schema']!, unique });
  await t.throwsAsync(domain.until(issues().of('other').create('bob', 'June', 0)), { instanceOf: NotUnique });
  await t.throwsAsync(
    domain.until(
      issues()
        .index('owner' as 'byOwner')
        .get('bob'),
    ),
    { message: /of\('odd'\).*schema refuses/ },
  );
  await t.notThrowsAsync(domain.until(issues().of('other').create('ann', 'June', 0)));
});

test("a gateway's page says that it lacks an object, and does not name it", async (t) => {
  const { domain, issues, restart } = await withIssues(t, ['plain']);
  await domain.until(issues().of('odd').create('bob', 'never', 0));
  await restart(upgrading);
  const rules = { watch: () => 'shown', queries: { all: { index: 'byOwner', range: () => ({ all: true }) } } } as const;
  const api = gateway(domain.node('a').system as Ref<never>, {
    authenticate: () => ({ id: 'ann' }),
    expose: { issues: expose(issues(), { ...rules, allow: () => true }) },
  });
  const request = new Request('http://localhost/api/issues/:query', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '["all"]',
  });
  const page = await domain.until(api.fetch(request).then((response) => response.json()));
  t.deepEqual(page, { items: [{ key: 'plain', value: 'shown' }], isIncomplete: true });
});

test('a changed default of the schema rebuilds the index that reads it, before any query', async (t) => {
  const ranked = (rank: number) =>
    defineObject({
      schema: z.looseObject({ rank: z.number().default(rank) }),
      indexes: { byOwner: { by: (s) => s.rank, revision: 2 } },
      methods: first.methods as never,
    });
  const keys = Array.from({ length: 30 }, (_, n) => `k${n}`);
  const { domain, issues, restart } = await withIssues(t, keys);
  for (const rank of [1, 2]) {
    await restart(ranked(rank));
    t.is(
      await domain.until(
        issues()
          .index('byOwner')
          .count({ from: rank, to: rank } as never),
      ),
      keys.length,
    );
  }
  t.notRegex(domain.log.join('\n'), /is built again/);
});

test('a state that a transaction may not commit is not named as a stored one', async (t) => {
  const { domain, issues, restart } = await withIssues(t, []);
  await restart({ ...withUniqueOwner, atomic: ['create'] });
  await t.throwsAsync(
    domain.until(
      issues()
        .of('k')
        .create('ann', 5 as never, 0),
    ),
    { message: /state\.due is ‹5›/ },
  );
  t.notRegex([...explain(issues()).waiting, ...domain.log].join(), /is stored in a shape/);
});

test('an object for which a unique function throws keeps its value, and pages say that they may lack it', async (t) => {
  const { domain, issues, restart } = await withIssues(t, []);
  await restart(withUniqueOwner);
  await domain.until(issues().of('odd').create('bob', 'never', 0));
  await restart({ ...first, unique: { owner: { by: byDay, revision: 2 } } });
  await t.throwsAsync(domain.until(issues().of('other').create('bob', 'June', 0)), { instanceOf: NotUnique });
  const owners = issues().index('owner' as 'byOwner');
  t.like(await domain.until(owners.list({ prefix: 'z' })), { items: [], isIncomplete: true });
  await domain.until(issues().of('odd').create('bob', 'June', 0));
  t.is((await domain.until(owners.list())).isIncomplete, undefined);
});

test('a unique index is complete again once a helper of its function is mended', async (t) => {
  const { domain, issues, restart } = await withIssues(t, []);
  await restart(withUniqueOwner);
  await domain.until(issues().of('odd').create('bob', 'never', 0));
  let helper = byDay;
  const release = { ...first, unique: { owner: { by: (s: Parameters<typeof byDay>[0]) => helper(s), revision: 2 } } };
  const page = () =>
    domain.until(
      issues()
        .index('owner' as 'byOwner')
        .list(),
    );
  await restart(release);
  t.true((await page()).isIncomplete);
  helper = ({ owner }) => owner;
  await restart(release);
  t.is((await page()).isIncomplete, undefined);
});
