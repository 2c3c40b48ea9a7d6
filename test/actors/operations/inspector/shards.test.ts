/** The terminal folds shards under the name of their actors. */
import test from 'ava';
import { plain } from '../../../../actors/operations/cli/terminal.js';
import { watchScreen } from '../../../../actors/operations/cli/watch-screen.js';
import { memory } from '../../../../actors/index.js';
import { foldRates, foldWaits } from '../../../../actors/operations/inspector/folding.js';
import { Monitor } from '../../../../actors/operations/inspector/monitor.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { snapshotOf } from '../../../../actors/operations/inspector/snapshot.js';
import { eventually } from '../../../harness/waiting.js';
import { shardedShop } from './sharded-shop.js';

test('shards take one row, their timers add up over the nodes, and one of them can be selected', async (t) => {
  const { hub } = await shardedShop(t, 16);
  const { vantage, close } = lookFromOutside({ domain: 'd', transport: memory(hub) });
  t.teardown(close);
  const nothing = (): void => undefined;
  const monitor = new Monitor(vantage, nothing, nothing);
  const groupsOf = (group: string | null) => snapshotOf(monitor, [], group).groups;
  await eventually(
    () =>
      groupsOf(null)
        .map(({ timers }) => timers?.count)
        .join() === '20,1',
    'the timers',
  );
  const picture = { snapshot: snapshotOf(monitor, [], null), rates: null, sending: new Map(), said: [] };
  const screen = watchScreen(picture, { columns: 80, rows: 60, paint: plain, scrolled: 0 }).lines.join('\n');
  t.regex(screen, /2 groups[^]*\nlists \(16 shards\) [^]*\nlists +20 [^]*Hosts · lists[^]*\nb +zone-b +\S+ +8 /);
  t.notRegex(screen, /of16/);
  t.like(groupsOf('lists+7of16').at(-1), { shard: { name: 'lists', shard: 7 }, members: { length: 1 } });
  for (const none of ['lists+16of16', 'lists+7of32', 'other+7of16']) t.is(groupsOf(none).length, 2);
});

test('the waits and the rates of shards add up', (t) => {
  const waitOf = (group: string, who: string, millis: number) =>
    ({ group, node: 'a#1', status: 'changing', waiting: [{ what: 'votes', who: [who], millis }] }) as const;
  const waits = [waitOf('c', 'b', 1), waitOf('c+0of4', 'b', 5), waitOf('c+1of4', 'd', 9), waitOf('c+2of4', 'e', 1)];
  t.deepEqual(
    foldWaits(waits, 'c+2of4', () => 'c'),
    [
      waits[0],
      {
        group: 'c',
        node: 'a#1',
        status: 'changing',
        shards: 2,
        waiting: [{ what: 'votes', who: ['b', 'd'], millis: 9 }],
      },
      waits[3],
    ],
  );
  t.deepEqual(
    foldRates(Object.entries({ c: 1, 'c+0of4': 2, 'c+1of4': 4 }), () => 'c'),
    { c: 7, 'c+0of4': 2, 'c+1of4': 4 },
  );
});
