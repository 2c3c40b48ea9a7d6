/** Journals in each of their states, for a kept directory: `node dist/test/actors/storage/disk/kept/main.js journals-4`. */
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { read } from '../../../../../actors/index.js';
import { snapshotSoon } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { callAs, type Caller, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { ann, places } from './forms.js';
import { copyDisks } from './voters.js';

/** A call that has thrown `ctx.afresh`. */
export const undone = { user: ann, idempotencyKey: 'undone' };

/** A call of a gateway's client, which closes its earlier ones. */
export function numbered(number: number): Caller {
  const serial = `serial:${'a'.repeat(28)}:${number}:0`;
  return { user: ann, idempotencyKey: serial, serial };
}

function spawnPlace(system: Ref<never>, place: string, isMended: boolean) {
  const stall = (): Promise<void> => (isMended ? Promise.resolve() : new Promise(() => undefined));
  const order = defineObject({
    state: (): unknown[] => [],
    methods: {
      add: (ctx, item: string): number => ctx.state.push(item),
      addSlowly: (ctx): Promise<number> => stall().then(() => ctx.state.push('slow')),
      leave: (): void => void orders.of('straggler').addSlowly(),
      forward: (): Promise<void> => orders.of('middle').pay('stall'),
      async pay(ctx, end: 'stall' | 'throw' | 'undo'): Promise<void> {
        const wallet = orders.of(`wallet of ${ctx.key}`);
        const before = await read(wallet, ({ length }) => length);
        const when = await ctx.step('clock', () => (isMended ? 'after' : 'before'));
        await wallet.add('paid');
        if (end === 'stall') await stall();
        else if (!isMended && end === 'throw') throw new Error('not yet');
        else if (!isMended) throw ctx.afresh(new Error(`undone at ${await wallet.add('refund')}`));
        ctx.state.push(before, when, ctx.user?.id);
      },
    },
  });
  const orders = spawnObjects(system, order, `${place}-orders`, {
    durable: true,
    shards: 1,
    attempts: 1,
    timeLimit: 8000,
  });
  return orders;
}

/** The program of one node. */
export function spawnJournals(system: Ref<never>, isMended: boolean) {
  return { log: spawnPlace(system, 'log', isMended), snapshot: spawnPlace(system, 'snapshot', isMended) };
}

/** Writes the directory `journals`, of three killed nodes. */
export async function writeJournals(folder: string): Promise<void> {
  const domain = await testDomain({
    groups: { directory: 'journals' },
    spawn: (system) => spawnJournals(system, false),
  });
  await domain.join('gone');
  await domain.expectConverged();
  for (const place of places)
    callAs(domain.node('gone').actors[place].of('orphan'), { user: ann }).pay('stall').catch(String);
  await domain.advance(500);
  domain.crash('gone');
  await domain.advance(20_000);
  for (const place of places) {
    const orders = domain.node('a').actors[place];
    for (const number of [1, 2]) await domain.until(callAs(orders.of('likes'), numbered(number)).add('like'));
    dispatch(orders.of('sent'), ['pay', 'stall']);
    dispatch(orders.of('failed'), ['pay', 'throw']);
    void Promise.allSettled([
      orders.of('outer').forward(),
      orders.of('hasty').leave(),
      callAs(orders.of('keyed'), { user: ann, idempotencyKey: 'open' }).pay('stall'),
      callAs(orders.of('undone'), undone).pay('undo'),
    ]);
  }
  await domain.advance(1000);
  for (const { system } of domain.nodes)
    for (const [group, member] of hostOf(system).members) if (group.includes('snapshot-')) snapshotSoon(member);
  await domain.advance(500);
  copyDisks(domain, folder);
}
