/** What an operator learns of a send whose journal is in no backup. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../../actors/groups/admin/admin-endpoint.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { lastBackup, restoreAnew, startRestored } from '../office.js';

let charges = 0;
const cart = defineObject({
  state: () => '',
  methods: {
    async pay(ctx): Promise<void> {
      await ctx.step('charge', () => ++charges);
      throw new Error('no van');
    },
    close: (ctx): void => ctx.remove(),
  },
});
const spawn = (system: Ref<never>) => spawnObjects(system, cart, 'carts', { durable: true, shards: 1, attempts: 2 });

test('the log and the failed list name --afresh and its price, only while a send needs it', async (t) => {
  const first = await testDomain({ nodes: 1, groups: { directory: 'data' }, spawn });
  t.teardown(() => first.stop());
  dispatch(first.node('a').actors.of('ann'), ['pay']);
  await first.until(() => charges === 1);
  await first.until(first.node('a').actors.of('ann').close());
  await first.advance(1000);
  const domain = await startRestored(t, [(await restoreAnew(t, await lastBackup(t, first))).directory], spawn);
  await domain.until(domain.node('a').actors.count());
  const operator = operatorWithin(hostOf(domain.node('a').system));
  const failed = async () => (await domain.until(operator.ask('carts+0of1', 'failed.list', { offset: 0 }))).rows[0]!;
  const whyAfter = async (action: 'failed.retry' | 'failed.afresh'): Promise<string> => {
    await domain.until(operator.ask('carts+0of1', action, { id: (await failed()).id }));
    await domain.advance(1000);
    return (await failed()).why;
  };
  const hint = /retry it with --afresh, which repeats/;
  t.regex(await whyAfter('failed.retry'), hint);
  t.regex(domain.log.join('\n'), hint);
  t.regex(await whyAfter('failed.retry'), hint);
  t.is(charges, 1);
  t.notRegex(await whyAfter('failed.afresh'), /--afresh/);
  t.is(charges, 2);
});
