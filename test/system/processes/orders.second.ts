/** Orders through three durable actors under SIGKILL of one process and of all. `orders.long.ts` has many more. */
import test from 'ava';
import { stageOf } from '../../harness/stage.js';
import { runOrders } from './orders.js';

test('no order is lost or doubled, and the traces violate no property', async (t) => {
  const stage = stageOf(t);
  const kills = ['oldest', 'all'] as const;
  await runOrders(t, stage, { orders: 600, kills, isDurable: true, isTraced: true, expiry: 1000, snapshotEvery: 400 });
});
