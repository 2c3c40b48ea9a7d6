/** Durable sharded actors in real processes under load. `chaos/sharding.long.ts` has more of them, and more faults. */
import test from 'ava';
import { Cluster, row } from '../chaos/sharding/cluster.js';

test('no caller sees an error or loses a message when a holder is killed and a spare takes over', async (t) => {
  const cluster = await Cluster.open(t, { over: 'loopback', isDurable: true, shards: 4, rate: 50 });
  cluster.start(...row(1), 'a2');
  await cluster.settle();
  await cluster.end('SIGKILL', 'a1');
  await cluster.expectCalls();
  await cluster.conclude();
});
