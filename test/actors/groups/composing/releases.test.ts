/** Effects that release 0.3.0 lacks throw again in the replay of a view that had that release. */
import test from 'ava';
import { dispatch, Nobody } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { InvalidOption, multicast, read, type ReplicatedContext, spawnReplicated } from '../../../../actors/index.js';
import { started } from './kit.js';

let isUpgraded = false;

/** Keeps how each call has ended. */
function attempt(ends: string[], call: string, ctx: ReplicatedContext<string>): string[] {
  if (call === 'view') return ends;
  try {
    if (!isUpgraded) throw new InvalidOption('as in release 0.3.0');
    if (call === 'send') ctx.send(new Nobody(), 1);
    else ctx.after(3_600_000, 'tick', { name: 'beat', every: 1000 });
    return [...ends, 'works'];
  } catch (error) {
    return [...ends, (error as Error).name];
  }
}

test('every and a send to an actor end in a replay as they did at first', async (t) => {
  const domain = await started(t, {
    nodes: ['a'],
    groups: { directory: 'data' },
    spawn(system) {
      return spawnReplicated(system, attempt, 'actor', { initialState: [], durable: true });
    },
  });
  const ends = (): Promise<string[]> => domain.until(read(domain.node('a').actors, (all) => all));
  const wal = hostOf(domain.node('a').system).disk!.wals.get('actor')!;
  const write = wal.write.bind(wal);
  wal.write = (record) => write(record.kind === 'view' ? { ...record, rules: '0.3.0' } : record);
  multicast(domain.node('a').actors, 'view', { order: 'barrier' });
  await domain.advance(1000);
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
