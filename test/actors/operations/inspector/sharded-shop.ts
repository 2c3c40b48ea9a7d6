/** Sharded actors for the tests of `watch` and the page. */
import type { ExecutionContext } from 'ava';
import { filter, firstValueFrom } from 'rxjs';
import { memoryHub, multicast } from '../../../../actors/index.js';
import { system } from '../../../harness/systems.js';
import { recorder } from '../../groups/composing/kit.js';
import { keysUpTo, lists } from '../../sharding/kit.js';

/** Two nodes with so many shards. Twenty keys have a timer, and a group 'orders' has come after the shards. */
export async function shardedShop(t: ExecutionContext, shards: number) {
  const hub = memoryHub();
  const [a, b] = ['a', 'b'].map((name) => {
    const node = system(t, hub, name, { metadata: { zone: `zone-${name}` } });
    const props = { shards, replicas: 1, moves: shards, spreadBy: 'zone', rebalanceAfter: 0 };
    return { node, actors: lists(node, props, (message, ctx) => message === 'set' && ctx.after(900_000, 'rang')) };
  });
  if (!a || !b) throw new Error('two nodes were started');
  await firstValueFrom(a.actors.placement.pipe(filter(({ isSettled, nodes }) => isSettled && nodes.length === 2)));
  await Promise.all(keysUpTo(20).map((key) => multicast(a.actors.of(key), 'set').delivered));
  const orders = recorder(a.node, 'orders', (_: string, ctx) => ctx.after(900_000, 'rang'));
  await multicast(orders, 'set').delivered;
  return { hub, a, b };
}
