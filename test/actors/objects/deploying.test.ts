/** New methods and new shapes of objects: in a deploy, and by the option `reload`. */
import test from 'ava';
import type { Ref } from 'nact';
import { read, switchVersion, versions } from '../../../actors/index.js';
import {
  defineObject,
  type ObjectDefinition,
  type ObjectProps,
  spawnObjects,
  watch,
} from '../../../actors/objects/index.js';
import { domainOf, seen } from './scripted.js';

const euros = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => `${(ctx.state += n)} euros` } });
const doubled = defineObject({
  state: () => 0,
  methods: { add: (ctx, n: number) => `${(ctx.state += 2 * n)} euros`, sum: (ctx) => ctx.state },
});
const cents = defineObject({
  version: 1,
  previous: euros,
  upgrade: (old: number, { key, version }) => ({ cents: 100 * old, from: `${key} ${version}` }),
  state: () => ({ cents: 0, from: '' }),
  methods: { add: (ctx, n: number) => `${(ctx.state.cents += 100 * n)} cents` },
});
const groups = { directory: 'data' };

function program<State, Methods extends object>(code: ObjectDefinition<State, Methods>, props: ObjectProps = {}) {
  return (system: Ref<never>) => spawnObjects(system, code, 'tills', { shards: 1, durable: false, ...props });
}

test('previous runs until the switch, so a rollback is free; then each object is upgraded at its next call', async (t) => {
  const props = { switchWhen: 'told' } as const;
  const domain = await domainOf(t, { nodes: 2, spawn: program(euros) });
  const tills = () => domain.node('a').actors;
  const add = (key: string) => domain.until(tills().of(key).add(1));
  await add('idle');
  await domain.deploy(program(cents, props));
  t.is(await add('k'), '1 euros');
  const states = seen(watch(tills().of('k')));
  await domain.until(() => states.length > 0);
  t.deepEqual(states, [{ cents: 100, from: 'k 0' }]);
  t.deepEqual(await domain.until(read(tills().of('k'), (state): unknown => state)), states[0]);
  await domain.deploy(program(euros));
  t.is(await add('k'), '2 euros');
  await domain.deploy(program(cents, props));
  await domain.until(switchVersion(tills()));
  await domain.until(() => versions(tills()).unneeded.includes(0));
  t.deepEqual([await add('k'), await add('k')], ['300 cents', '400 cents']);
  await domain.deploy(program({ ...cents, previous: undefined }));
  t.is(await add('idle'), '200 cents');
});

test('a changed method needs no version, also on disk', async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups, spawn: program(euros, { durable: true }) });
  await domain.until(domain.node('a').actors.of('k').add(1));
  await domain.deploy(program(doubled, { durable: true }), { atOnce: true });
  t.is(await domain.until(domain.node('a').actors.of('k').add(1)), '3 euros');
});

test('an upgrade that gives no state fails its key, and a mended one finds the old state', async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups, spawn: program(euros, { durable: true }) });
  const add = (key: string) => domain.until(domain.node('a').actors.of(key).add(1));
  await add('k');
  const broken = program({ ...cents, upgrade: () => undefined as never }, { durable: true });
  await t.throwsAsync(domain.deploy(broken, { atOnce: true }), { message: /tills.of\('k'\).*upgrade must return/ });
  await t.throwsAsync(add('k'), { code: 'unknown', message: /version 0.*upgrade must return/ });
  t.is(await add('new'), '100 cents');
  await domain.deploy(program(cents, { durable: true }), { atOnce: true });
  t.is(await add('k'), '200 cents');
});

test('code never sees a newer state than it knows', async (t) => {
  const domain = await domainOf(t, { nodes: 2, spawn: () => undefined });
  await domain.until(
    program({ ...cents, previous: undefined })(domain.node('a').system)
      .of('k')
      .add(1),
  );
  const old = program(euros, { replica: false })(domain.node('b').system);
  await t.throwsAsync(domain.until(read(old.of('k'), String)), { message: /version 1/ });
});

test('a call of a method that the coordinator lacks names those that it has', async (t) => {
  const domain = await domainOf(t, { nodes: 2, spawn: (system, node) => node === 'a' && program(euros)(system) });
  const tills = program(doubled, { replica: false })(domain.node('b').system);
  await t.throwsAsync(domain.until(tills.of('k').sum()), { code: 'unknown', message: /sum is no method.*has add/ });
});

test('a reload changes methods and limits, and keeps states and watchers', async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups: { reload: true }, spawn: program(euros) });
  const { system, actors } = domain.node('a');
  const ref = actors.of('k');
  await domain.until(ref.add(1));
  const states = seen(watch(ref));
  const tills = program(doubled)(system);
  t.deepEqual(
    [await domain.until(tills.of('k').sum()), await domain.until(ref.add(1)), states],
    [1, '3 euros', [1, 3]],
  );
  program(doubled, { stateBytesMax: 1 })(system);
  await t.throwsAsync(domain.until(ref.add(1)), { code: 'too-large' });
});

test('a reload that is refused changes nothing', async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups: { reload: true }, spawn: program(euros) });
  const { system, actors } = domain.node('a');
  t.throws(() => program({ ...doubled, version: 1 })(system), { message: /reload cannot change version/ });
  t.throws(() => program(doubled, { shards: 2 })(system), { message: /reload cannot change shards/ });
  t.is(await domain.until(actors.of('k').add(1)), '1 euros');
});
