/** The rows of the benchmark of shards: their verdicts, their check of the answers, and their floor. */
import test from 'ava';
import { secondTier } from '../harness/tiers.js';
import { audit, Caller } from '../../bench/shards/counters/load.js';
import { judge } from '../../bench/shards/counters/report.js';
import { Team } from '../../bench/shards/counters/team.js';

test('a rate must reach its goal, and a time must stay within it', (t) => {
  for (const [row, values, expected] of [
    ['ask-12', [60, 100, 500], ',reached,'],
    ['ask-12', [59, 100, 500], ',missed,'],
    ['ask-12', [60, undefined, 500], ',skipped,'],
    ['single', [120, 100, 50], ',reached,'],
    ['single', [121, 100, 50], ',missed,'],
    ['hosts', [10, 10], ',missed'],
    ['restart', [2, 0.1, 0.1], 'reached,,'],
    ['restart', [2.1, 9, 9], 'missed,,'],
  ] as const) {
    const figures = values.map((value) => value && { values: [value] });
    const verdicts = judge(row, figures).map(({ verdict }) => verdict);
    t.is(verdicts.join(), expected, `${row} ${values.join()}`);
  }
});

test('the audit notices a lost call and a repeated one', async (t) => {
  async function auditOf(...answers: number[]): Promise<void> {
    const callers = answers.map((answer) => new Caller(() => Promise.resolve(answer), 1));
    for (const caller of callers) await caller.run(0, 1);
    const ledgers = callers.map(({ ledger }) => ledger);
    audit('it', ledgers);
  }
  await auditOf(2, 1, 3);
  await t.throwsAsync(auditOf(1, 2, 2), { message: /add up to 5, not 6/ });
  await t.throwsAsync(auditOf(1, 2, 4), { message: /add up to 7, not 6/ });
});

secondTier('the bare program keeps one order and its log, and answers nothing without the third copy', async (t) => {
  const team = new Team({ label: 'bare', system: 'bare', durable: true }, { kind: 'rate', keys: 10, modules: '' });
  t.teardown(() => team.dismiss());
  await team.start();
  await team.run(20);
  await team.restart();
  await team.run(20);
  await team.audit();
  await team.nodes[2]?.kill();
  await t.throwsAsync(async () => team.nodes[0]?.call('run', { millis: 0, lanes: 1 }, 200), { message: /no answer/ });
});
