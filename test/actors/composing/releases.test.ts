/**
 * Effects that release 0.3.0 lacks throw while a member is taken for it, and again in a replay of that time.
 * test/system/processes/effects-upgrade.test.ts has the real release, which mutants cannot reach.
 */
import test from 'ava';
import { dispatch, Nobody } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import { read, type ReplicatedContext, spawnReplicated } from '../../../actors/index.js';
import { started } from './kit.js';

/** Keeps how each call has ended. */
function attempt(ends: string[], call: string, ctx: ReplicatedContext<string>): string[] {
  try {
    if (call === 'send') ctx.send(new Nobody(), 1);
    else ctx.after(3_600_000, 'tick', { name: 'beat', every: 1000 });
    return [...ends, 'works'];
  } catch (error) {
    return [...ends, (error as Error).name];
  }
}

test('every and a send to an actor end in a replay as they did at first', async (t) => {
  let isUpgraded = false;
  const domain = await started(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn(system) {
      if (!isUpgraded) hostOf(system).releases.areCurrent = () => false;
      return spawnReplicated(system, attempt, 'actor', { initialState: [], durable: true });
    },
  });
  const ends = (): Promise<string[]> => domain.until(read(domain.node('a').actors, (all) => all));
  const expected: string[] = [];
  for (const end of ['InvalidOption', 'works']) {
    for (const call of ['send', 'after']) dispatch(domain.node('a').actors, call);
    expected.push(end, end);
    await domain.advance(1000);
    t.deepEqual(await ends(), expected);
    domain.crash('a');
    isUpgraded = true;
    domain.start('a');
    await domain.advance(5000);
    t.deepEqual(await ends(), expected);
  }
});
