/** A sleep of the machine is a stall of its processes (rule E6). A clock that is set is not. */
import test, { type ExecutionContext } from 'ava';
import { GroupWedged, type GroupRef, isWritable, multicast, spawnReplicated } from '../../../actors/index.js';
import { testDomain, type TestDomain } from '../../../actors/testkit/index.js';
import { haveSlept, setClockAhead } from '../../harness/simulated-faults.js';

/** Three voters, and a group that only c has, so that it needs no packet to confirm. */
async function open(t: ExecutionContext): Promise<[TestDomain<unknown>, GroupRef<number>]> {
  const domain = await testDomain({ nodes: [], groups: { voters: 3 }, spawn: () => undefined });
  t.teardown(() => domain.stop());
  for (const name of 'abc') domain.startApart(name, name);
  await domain.expectConverged();
  const sum = spawnReplicated(domain.node('c').system, (all: number, n: number) => all + n, 'sum', { initialState: 0 });
  await domain.until(multicast(sum, 1).delivered);
  await domain.advance(3000);
  return [domain, sum];
}

async function wakeCutOff(domain: TestDomain<unknown>, millis = 6000): Promise<void> {
  domain.partition(['c']);
  domain.pause('c');
  await domain.advance(millis);
  haveSlept(domain, 'c', millis);
  domain.resume('c');
}

for (const millis of [980, 6000])
  test(`a machine that wakes in a minority after ${millis} ms confirms nothing`, async (t) => {
    const [domain, sum] = await open(t);
    await wakeCutOff(domain, millis);
    const outcomes: string[] = [];
    multicast(sum, 1).delivered.then(
      () => outcomes.push('confirmed'),
      () => outcomes.push('failed'),
    );
    await domain.advance(300);
    t.false(outcomes.includes('confirmed'));
    t.throws(() => multicast(sum, 1), { instanceOf: GroupWedged });
  });

test('a probe learns of the sleep before the node has run', async (t) => {
  const [domain, sum] = await open(t);
  await wakeCutOff(domain);
  t.false(isWritable(sum));
});

test('a clock that is set ahead makes no call fail', async (t) => {
  const [domain, sum] = await open(t);
  setClockAhead(domain, 'c', 6000);
  for (let position = 2; position < 50; position++) {
    t.is(await domain.until(multicast(sum, 1).delivered), position);
    await domain.advance(10);
  }
});
