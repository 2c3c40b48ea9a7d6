/** A process that has left with the old program has not got the new one (rule U10). */
import test, { type ExecutionContext } from 'ava';
import { versions } from '../../../../actors/index.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { Fleet, kinds, type Program, programOf } from './fleet.js';

const f = (sum: number, n: number): number => sum + n;

/** Takes steps such as `-a +a2`: a leave, and a start with this program. */
async function play(fleet: Fleet, program: Program, steps: string): Promise<void> {
  fleet.program = program;
  for (const step of steps.split(' ')) {
    if (step.startsWith('-')) await fleet.domain.leave(step.slice(1));
    else fleet.domain.start(step.slice(1));
    await fleet.domain.advance(2000);
  }
}

function versionOf({ domain }: Fleet): number | null {
  return versions(domain.nodes[0]!.actors.all).current;
}

for (const kind of sweep(kinds)) {
  const props = { initialState: 0, durable: kind === 'keyed', ...(kind === 'keyed' && { shards: 1 }) };
  const withVersion = (version: number): Program =>
    programOf(kind, f, { ...props, version, previous: { version: version - 1, f, initialState: 0 } });
  const [old, next] = [programOf(kind, f, props), withVersion(1)];
  const opened = async (t: ExecutionContext): Promise<Fleet> => {
    const fleet = await Fleet.open(t, old);
    await fleet.domain.advance(4000);
    return fleet;
  };

  for (const steps of ['-a +a -c -b', '-c +c -a +a -b', '-a -b +a2 +b2 -c'])
    secondTier(`${kind}: the old program can start again after ${steps}`, async (t) => {
      const fleet = await opened(t);
      await play(fleet, next, steps);
      t.is(versionOf(fleet), 0);
      const names = fleet.domain.nodes.map(({ name }) => name);
      for (const name of names) await fleet.domain.leave(name);
      fleet.program = old;
      for (const name of new Set([...names, 'a', 'b', 'c'])) fleet.domain.start(name);
      await fleet.domain.advance(8000);
      t.notRegex(fleet.errors.join(), phrases('needs version'));
      t.is(versionOf(fleet), 0);
    });

  test(`${kind}: the switch waits for the successor of the last old process`, async (t) => {
    const fleet = await opened(t);
    await play(fleet, next, '-a +a2 -b +b2 -c');
    t.is(versionOf(fleet), 0);
    await play(fleet, next, '+c2');
    t.is(versionOf(fleet), 1);
  });

  test(`${kind}: the switch waits 30 seconds for a successor that never comes`, async (t) => {
    const fleet = await opened(t);
    await play(fleet, next, '-a +a -b +b -c');
    await fleet.domain.advance(25_000);
    t.is(versionOf(fleet), 0);
    await fleet.domain.advance(5000);
    t.is(versionOf(fleet), 1);
  });

  for (const steps of ['+a2 -a +b2 -b +c2 -c', '+a2 +b2 +c2 -a -b -c', '+a2 -a -b -c +b2 +c2'])
    secondTier(`${kind}: successors that start first do not delay the switch: ${steps}`, async (t) => {
      const fleet = await opened(t);
      await play(fleet, next, steps);
      t.is(versionOf(fleet), 1);
      await play(fleet, withVersion(2), '+a3 -a2 +b3 -b2 +c3 -c2');
      t.is(versionOf(fleet), 2);
    });

  secondTier(`${kind}: old scripts before and during a deploy do not delay the switch`, async (t) => {
    const fleet = await opened(t);
    await play(fleet, old, '+script -script');
    await play(fleet, next, '+a2');
    await play(fleet, old, '+other -other');
    await play(fleet, next, '-a +b2 -b +c2 -c');
    t.is(versionOf(fleet), 1);
  });

  test(`${kind}: the switch waits for old processes that have come after the new one`, async (t) => {
    const fleet = await Fleet.open(t, old, 1);
    await play(fleet, next, '+new');
    await play(fleet, old, '+b +c');
    await fleet.domain.advance(30_000);
    await play(fleet, old, '-a -b -c');
    t.is(versionOf(fleet), 0);
  });
}
