/** The test kit with sharded actors. */
import {
  type DeterminismCheck,
  expectDeterministic,
  Misused,
  NotDeterministic,
  testDomain,
} from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { domainOf, testResting } from './sharded-checks.js';

testResting(false);

secondTier('the options machine and metadata decide where replicas go', async (t) => {
  const side = (node: string): string => ('ab'.includes(node) ? 'left' : 'right');
  for (const [props, more] of [
    [{}, { machine: side }],
    [{ spreadBy: 'zone' }, { metadata: (node: string) => ({ zone: side(node) }) }],
  ] as const) {
    const { placement } = await domainOf(t, { ...props, replicas: 2 }, { nodes: 4, ...more });
    for (const { holders } of placement().shards) t.deepEqual(holders.map(side), ['left', 'right']);
  }
  const misused = (metadata: unknown) => testDomain({ spawn: () => null, metadata: metadata as never });
  await t.throwsAsync(misused({ zone: 'a' }), { instanceOf: Misused, message: /metadata must be a function/ });
  await t.throwsAsync(misused(String), { instanceOf: Misused, message: /must return an object.* not 'a'/ });
});

function check(name: string, more: Partial<DeterminismCheck<string>> = {}): Promise<void> {
  return expectDeterministic({
    module: new URL('./keyed-functions.js', import.meta.url),
    name,
    messages: ['ann add', 'bob add', 'ann count', 'ann end', 'ann add'],
    key: (message) => message.slice(0, 3),
    initialStateFunc: ({ key }) => ({ owner: key, count: 0 }),
    ...more,
  });
}

secondTier('expectDeterministic checks a keyed function', async (t) => {
  await t.notThrowsAsync(check('cart'));
  t.like(await t.throwsAsync(check('removesAtOneMember'), { instanceOf: NotDeterministic }), { at: 3 });
  await t.throwsAsync(check('cart', { key: () => 5 as never }), { instanceOf: Misused, message: /string, not 5/ });
  await t.throwsAsync(check('cart', { order: 'fifo' }), { instanceOf: Misused, message: /total order/ });
  await t.throwsAsync(check('cart', { key: undefined }), { instanceOf: Misused, message: /give key too/ });
});
