/** A `label` that throws hinders nobody, and its error does not show the key. */
import test from 'ava';
import { switchVersion } from '../../../actors/index.js';
import { encodeValue } from '../../../actors/storage/codec/values.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { Fleet, programOf } from '../groups/deploying/fleet.js';
import { askingAt } from '../groups/admin/asking.js';
import { lists, readAll, started, writeAll } from './kit.js';

function label(key: string): string {
  throw new Error(`no label for secret ${key}`);
}

test('an operator sends to a key whose label throws', async (t) => {
  const domain = await started(t, { spawn: (system) => lists(system, { label }) });
  const ask = askingAt(domain, 'a');
  const message = encodeValue('tea', hostOf(domain.node('a').system).refs);
  await ask('lists', 'actor.send', { key: 'ann', message, timeout: 5000 });
  t.deepEqual(await readAll(domain, ['ann']), [['tea']]);
  t.regex(domain.log.join('\n'), /sends a message to '\(label has thrown\)'/);
  t.notRegex(domain.log.join('\n'), /secret/);
});

test('an operator removes an object whose label throws', async (t) => {
  const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
  const domain = await testDomain({ spawn: (system) => spawnObjects(system, counter, 'counters', { label }) });
  t.teardown(() => domain.stop());
  const ann = domain.node('a').actors.of('ann');
  t.is(await domain.until(ann.add()), 1);
  await askingAt(domain, 'a')('counters', 'actor.remove', { key: 'ann' });
  t.is(await domain.until(ann.add()), 1);
  t.regex(domain.log.join('\n'), /removes '\(label has thrown\)'/);
  t.notRegex(domain.log.join('\n'), /secret/);
});

test('the log says why a state cannot be sent, although the label of its key throws', async (t) => {
  const spoil = (message: object): object => Object.assign(message, { total: () => 1 });
  const domain = await started(t, { spawn: (system) => lists(system, { shards: 1, label }, spoil) });
  await writeAll(domain, ['ann'], {});
  await domain.advance(1200);
  t.regex(domain.log.join('\n'), /key '\(label has thrown\)': state\[0\].total/);
  t.notRegex(domain.log.join('\n'), /secret/);
});

test('a refused switch gives the error of upgrade, although the label of the key throws', async (t) => {
  const add = (sum: number, n: number, ctx: { reply(answer: string): void }): number => (ctx.reply('ok'), sum + n);
  const upgrade = (): never => {
    throw new Error('no price');
  };
  const props = { initialState: 0, label };
  const fleet = await Fleet.open(t, programOf('keyed', add, props));
  await fleet.ask(1);
  await fleet.roll(
    programOf('keyed', add, {
      ...props,
      version: 2,
      previous: { version: 0, f: add, initialState: 0, upgrade },
      switchWhen: 'told',
    }),
  );
  await t.throwsAsync(fleet.domain.until(switchVersion(fleet.domain.node('a').actors.all)), {
    message: /key '\(label has thrown\)': no price/,
  });
});
