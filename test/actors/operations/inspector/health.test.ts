/** The health of types: no page or terminal calls a type ok that has failing sends, unreadable objects or lost shards. */
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { plain } from '../../../../actors/operations/cli/terminal.js';
import { watchScreen } from '../../../../actors/operations/cli/watch-screen.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { type GroupsOptions, leaveDomain, memory, memoryHub } from '../../../../actors/index.js';
import { Monitor } from '../../../../actors/operations/inspector/monitor.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { snapshotOf } from '../../../../actors/operations/inspector/snapshot.js';
import { type Vantage, vantageOf } from '../../../../actors/operations/inspector/vantage.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import { rememberingLogger, system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';

/** Node a holds all orders, and node b only calls them. */
async function twoNodes(t: ExecutionContext, more: Partial<GroupsOptions> = {}) {
  t.timeout(120_000);
  const [hub, { logger, lines }] = [memoryHub(), rememberingLogger()];
  const broken = { mail: true, schema: false };
  const order = defineObject({
    schema: z.object({ cents: z.number().default(0) }).refine(({ cents }) => cents === 0 || !broken.schema),
    methods: {
      price: (ctx, cents: number): void => void (ctx.state.cents = cents),
      place(ctx): void {
        ctx.send(this).mail();
      },
      mail(): void {
        if (broken.mail) throw new Error('no address');
      },
    },
  });
  const a = system(t, hub, 'a', { logger, ...more });
  await spawnObjects(a, order, 'orders', { shards: 2, replicas: 1 }).ready();
  const b = system(t, hub, 'b');
  const orders = spawnObjects(b, order, 'orders', { shards: 2, replicas: 1, replica: false });
  await orders.ready();
  return { hub, a, b, orders, broken, lines };
}

function watching(t: ExecutionContext, vantage: Vantage) {
  const nothing = (): void => undefined;
  const monitor = new Monitor(vantage, nothing, nothing);
  t.teardown(monitor.stop);
  const snapshot = () => snapshotOf(monitor, [], null);
  const health = () => snapshot().groups.find(({ name }) => name === 'orders')?.health;
  const says = (words: RegExp) => eventually(() => words.test(health()?.words ?? ''), String(words));
  return { snapshot, health, says };
}

test.serial("a node's page learns what fails at another node, and no node logs the question", async (t) => {
  const { b, orders, broken, lines } = await twoNodes(t);
  await orders.of('bob').price(5);
  await orders.of('ann').place();
  const { health, says } = watching(t, vantageOf(hostOf(b)));
  t.not(health()?.level, 'good');
  await says(/^1 message keeps failing$/);
  t.like(health(), { level: 'bad', failing: 1 });
  broken.mail = false;
  broken.schema = true;
  await t.throwsAsync(orders.of('bob').price(6), { message: /schema refuses/ });
  await says(/1 object was unreadable/);
  t.deepEqual(
    lines.filter((line) => line.includes('operator')),
    [],
  );
});

secondTier.serial('the terminal says ok only while nothing fails', async (t) => {
  const { hub, orders, broken } = await twoNodes(t);
  const { vantage, close } = lookFromOutside({ domain: 'd', transport: memory(hub) });
  t.teardown(close);
  const { snapshot, says } = watching(t, vantage);
  const screen = (): string =>
    watchScreen({ snapshot: snapshot() }, { columns: 100, rows: 99, paint: plain, scrolled: 0 }).lines.join('\n');
  await says(/^ok$/);
  await orders.of('ann').place();
  await says(/failing/);
  t.regex(screen(), /\norders +2 shards in 1 group: 1 message keeps failing *$/m);
  broken.mail = false;
  await says(/^ok$/);
});

secondTier.serial('a type with lost shards is not ok', async (t) => {
  const { a, b, orders } = await twoNodes(t);
  await orders.of('bob').price(5);
  const { health, says } = watching(t, vantageOf(hostOf(b)));
  await leaveDomain(a);
  await says(/2 shards are lost/);
  t.is(health()?.level, 'bad');
});

secondTier.serial('a node tells nothing of a type that authorize keeps from the one who asks', async (t) => {
  const authorize: GroupsOptions['authorize'] = (asked) => asked.kind === 'join' || asked.node.name !== 'c';
  const { hub, b } = await twoNodes(t, { authorize });
  const typesFor = async (asker: typeof b): Promise<string[]> => {
    const operator = operatorWithin(hostOf(asker));
    const [node] = (await operator.domain()).nodes;
    const answer = await operator.sendTo(node!, { group: null, action: 'shards.troubles', args: null });
    return [...(answer as Map<string, unknown>).keys()];
  };
  t.deepEqual(await typesFor(b), ['orders']);
  t.deepEqual(await typesFor(system(t, hub, 'c')), []);
});
