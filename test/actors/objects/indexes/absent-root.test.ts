/** Queries that meet the intent of a transaction whose root nobody runs. */
import test from 'ava';
import type { Ref } from 'nact';
import { map } from 'rxjs';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { domainOf, never, seen } from '../scripted.js';

const counter = defineObject({
  state: () => 0,
  indexes: { byCount: (count) => count },
  methods: { up: (ctx) => ++ctx.state },
});

function spawn(system: Ref<never>, node: string) {
  const counters = spawnObjects(system, counter, 'counters', { shards: 1, durable: true, replica: node !== 'z' });
  const hang = (): Promise<never> =>
    counters
      .of('locked')
      .up()
      .then(() => never);
  const root = defineObject({ state: () => 0, atomic: ['hang'], methods: { hang } });
  return {
    counters,
    roots: node === 'z' ? spawnObjects(system, root, 'roots', { shards: 1, durable: true }) : undefined,
  };
}

test('a list fails clearly, and a live page goes on when the root is back', async (t) => {
  const domain = await domainOf(t, { nodes: ['a', 'b', 'z'], groups: { directory: 'data' }, spawn });
  const { counters } = domain.node('a').actors;
  const index = counters.index('byCount');
  const pages = seen(index.watch().pipe(map(({ items }) => items.map(({ key }) => key).join())));
  await domain.advance(2000);
  domain.node('z').actors.roots?.of('k').hang().catch(String);
  await domain.advance(1000);
  domain.crash('z');
  await domain.until(counters.of('free').up());
  await t.throwsAsync(domain.until(index.list()), { code: 'unavailable', message: /a transaction of 'roots'/ });
  await domain.join('z');
  await domain.advance(10_000);
  t.deepEqual(pages, ['', 'free']);
});
