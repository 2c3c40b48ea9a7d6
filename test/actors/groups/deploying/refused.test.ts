/** A process that was refused beside old ones says how it gets back (rule U7). */
import test from 'ava';
import { readiness } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { domainOf } from '../../objects/scripted.js';

const old = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
const next = defineObject({
  version: 1,
  upgrade: (sum: number) => 100 * sum,
  state: () => 0,
  methods: { add: (ctx) => ++ctx.state },
});

test('a process without previous names its restart as the remedy, which works once the old ones have gone', async (t) => {
  let code = old;
  const domain = await domainOf(t, {
    nodes: 2,
    groups: { directory: 'data' },
    spawn: (system) => spawnObjects(system, code, 'tills', { shards: 1, durable: true }),
  });
  const add = (name: string): Promise<number> => domain.until(domain.node(name).actors.of('k').add());
  const restart = async (name: string): Promise<void> => {
    await domain.leave(name);
    domain.start(name);
    await domain.advance(4000);
  };
  await add('a');
  code = next;
  await restart('a');
  await restart('b');
  t.is(await add('b'), 101);
  const remedy = /needs version 0.*does not try again: restart it/;
  await t.throwsAsync(add('a'), { message: remedy });
  t.regex(readiness(domain.node('a').system).reasons.join(), remedy);
  await restart('a');
  t.is(await add('a'), 102);
  t.true(readiness(domain.node('a').system).isSafe);
});
