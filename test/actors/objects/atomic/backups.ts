/** Backups of payments under load. */
import type { ExecutionContext } from 'ava';
import { environment, read } from '../../../../actors/index.js';
import { Operator } from '../../../../actors/groups/admin/operator.js';
import type { TestDomain } from '../../../../actors/testkit/index.js';
import { keys, restoreAnew, startRestored } from '../../operations/backup/office.js';
import { outcomesOf } from '../../operations/backup/packing.js';
import { upgraded } from '../../groups/deploying/last-release.js';
import { phrases } from '../../../harness/phrases.js';
import { type Spawned, spawnServices, types } from './services.js';

const holds = { durable: true, replicas: 1 };
/** A process that only calls need not say `durable`. A backup then does not hold its connections. */
const spawned: Record<string, Spawned> = {
  a: { buyers: holds, shops: { ...holds, replica: false }, carriers: { replica: false } },
  b: { shops: holds, carriers: holds },
};

/** The request to pin reaches one node half a second after the other. Gives the number of cuts so far. */
export function delayPins(t: ExecutionContext, domain: TestDomain<unknown>, late: string, meanwhile?: () => void) {
  const sendTo = Reflect.get(Operator.prototype, 'sendTo');
  let cuts = 0;
  t.teardown(() => (Operator.prototype.sendTo = sendTo));
  Operator.prototype.sendTo = async function (this: Operator, ...args: Parameters<typeof sendTo>) {
    if (args[0].name === late && args[1].action === 'backup.pin') {
      if (++cuts === 1) meanwhile?.();
      await new Promise<void>((resolve) => environment(domain.node('a').system).after(500, resolve));
    }
    return sendTo.apply(this, args);
  };
  return () => cuts;
}

/** The types begin before the switch, so that a restore has to pack them. */
export async function underLoad() {
  const domain = await upgraded({
    nodes: 2,
    spawn: (system, node, library) => spawnServices(system, spawned[node] ?? {}, library),
  });
  const confirmed = keys.map(() => 0);
  void Promise.allSettled(
    keys.map(async (key, i) => {
      for (let n = 0; n < 30; n++)
        confirmed[i] = await domain
          .node('a')
          .actors.buyers.of(key)
          .pay(15 * i);
    }),
  );
  await domain.until(() => confirmed.every(Boolean));
  return { domain, confirmed: [...confirmed] };
}

/** The balances of each type after a restore. */
export async function expectWhole(
  t: ExecutionContext,
  folder: string,
  confirmed: readonly number[],
): Promise<number[][]> {
  const made = await restoreAnew(t, folder);
  t.deepEqual(outcomesOf(made), { buyers: 1, shops: 1, carriers: 1 });
  const domain = await startRestored(t, [made.directory], (system) =>
    spawnServices(system, { buyers: holds, shops: holds, carriers: holds }),
  );
  const { actors } = domain.node('a');
  const reads = types.map((type) => Promise.all(keys.map((key) => read(actors[type].of(key), Number))));
  const [paid = [], ...others] = await domain.until(Promise.all(reads));
  for (const got of others)
    t.deepEqual(
      got,
      paid.map((sum) => sum / -2),
    );
  t.true(paid.every((sum, i) => sum <= confirmed[i]!));
  await domain.expectConverged();
  await domain.advance(200);
  t.notRegex(domain.log.join(), phrases('in doubt'));
  return [paid, ...others];
}
