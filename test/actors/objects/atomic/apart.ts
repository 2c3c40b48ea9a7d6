/** Processes that each hold one type. */
import type { ExecutionContext } from 'ava';
import { explain, read } from '../../../../actors/index.js';
import type { TestDomainOptions } from '../../../../actors/testkit/index.js';
import { domainOf } from '../scripted.js';
import { type Spawned, spawnServices } from './services.js';

/** Only `a` and `e` hold the buyers, `b` the shops and `c` the carriers. Each spawns only what it calls. */
export async function apart(t: ExecutionContext, durable = false, groups: TestDomainOptions<unknown>['groups'] = {}) {
  const holds = { durable, replicas: 1 };
  const calls = { ...holds, replica: false };
  const spawned: Record<string, Spawned> = {
    a: { buyers: holds, shops: calls },
    b: { shops: holds, carriers: calls },
    c: { carriers: holds },
    d: { buyers: calls },
    e: { buyers: holds, shops: calls },
  };
  const domain = await domainOf(t, {
    nodes: ['a', 'b', 'c', 'd'],
    groups: { ...groups, ...(durable && { directory: 'data' }) },
    spawn: (system, node) => spawnServices(system, spawned[node] ?? {}),
  });
  await domain.expectConverged();
  const { buyers } = domain.node('a').actors;
  const { carriers } = domain.node('c').actors;
  const begin = async (millis: number): Promise<void> => {
    void buyers.of('k').pay(millis).catch(String);
    await domain.advance(1500);
  };
  return { domain, spawned, buyers, carriers, begin, waits: () => explain(carriers).waiting.join('\n') };
}

/** Loses the root of a running transaction, and gives its shard up. */
export async function giveUpRoot(t: ExecutionContext, durable: boolean): Promise<void> {
  const { domain, carriers, begin, waits } = await apart(t, durable);
  await begin(5000);
  domain.crash('a');
  const { buyers } = domain.start('e').actors;
  await domain.until(() => /is locked by.*outcome is unknown.*'buyers'.* has no replica/.test(waits()), 90_000);
  const message = /cannot be read: the outcome of the atomic method 'pay' of 'buyers' is unknown.* has no replica/;
  await t.throwsAsync(domain.until(read(carriers.of('k'), Number)), { code: 'unavailable', message });
  await t.throwsAsync(domain.expectConverged(1000), { message: /has 'k' locked by a transaction/ });
  await domain.until(buyers.giveUp(buyers.shardOf('k')));
  t.is(await domain.until(carriers.of('k').add(0), 1000), 0);
  await domain.advance(200);
  for (const text of [waits(), domain.log.join('\n')]) t.regex(text, /in doubt.*carriers.of\('k'\) by buyers.*pay/);
}
