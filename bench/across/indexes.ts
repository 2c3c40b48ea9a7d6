/** The measurements of indexes. Each side has its own servers. */
import { Deployment, everyServer } from '../app/deployment.js';
import { keys, type OrdersSetup } from '../app/work.js';
import { inTurns, type ObjectsPlan } from '../objects/measure.js';
import { mean } from '../statistics.js';
import type { OrdersNode } from './orders-node.js';
import { fewOrders } from './work.js';

const serversOf = (side: Deployment) => everyServer.map((index) => side.server<OrdersNode>(index));

type Side = Omit<OrdersSetup, 'system'>;

function withOrders<T>(
  own: Side,
  other: Side,
  measure: (sides: readonly [Deployment, Deployment]) => Promise<T>,
): Promise<T> {
  const setupOf = (side: Side): OrdersSetup => ({ system: 'orders', ...side });
  return Deployment.with([setupOf(own), setupOf(other)], async (sides) => {
    for (const side of sides) {
      await Promise.all(serversOf(side).map((server) => server.call('fill', null, 180_000 + 2 * own.keys)));
      await side.start();
    }
    return measure(sides);
  });
}

/** The rates of writes with two indexes and so many live pages, and of writes with `otherIndexes` and no page. */
export function measureWrites(plan: ObjectsPlan, pages: number, otherIndexes: Side['indexes']): Promise<number[][]> {
  const count = Math.min(keys, plan.objects);
  return withOrders({ keys: count, indexes: 2 }, { keys: count, indexes: otherIndexes }, async (sides) => {
    const servers = serversOf(sides[0]);
    await Promise.all(servers.map((server) => server.call('watch', pages)));
    const turns = sides.map((side) => (millis: number) => side.rate(millis));
    const rates = await inTurns(plan, turns);
    await Promise.all(servers.map((server) => server.call('checkLive', null)));
    for (const side of sides) {
      await side.audit();
      await side.server<OrdersNode>(0).call('checkEntries', null);
    }
    return rates;
  });
}

/** For many orders and for few: the microseconds of any buyer's page, those of the same page each time, and the groups. */
export function measurePages(plan: ObjectsPlan): Promise<number[][]> {
  return withOrders({ keys: plan.objects, indexes: 1 }, { keys: fewOrders, indexes: 1 }, async (sides) => {
    // a coordinator answers itself sooner, so each server has a part of each turn
    const turnOf = (side: Deployment, of: 'first' | 'any') => async (millis: number) => {
      const micros: number[] = [];
      for (const server of serversOf(side))
        micros.push(await server.call('page', { of, millis: millis / everyServer.length }));
      return mean(micros);
    };
    const turns = (['any', 'first'] as const).flatMap((of) => sides.map((side) => turnOf(side, of)));
    const times = await inTurns(plan, turns);
    const layouts = await Promise.all(sides.map((side) => side.layout()));
    return [...times, ...layouts.map(({ groups = [] }) => [groups.length])];
  });
}
