/**
 * Short forms of the trials: the same code and the same limits with less load. The scenario `kill` of test/system/chaos
 * measures how soon a killed process is missed.
 */
import test, { type ExecutionContext } from 'ava';
import { garbage } from './bad-input.js';
import { crashes } from './many-views.js';
import { stageOf, type Stage } from '../../harness/stage.js';
import { slowJoiner, transferOnce } from './transfer.js';
import { lineOf, reportTo, type Figure, type Report } from './trial.js';

/** Runs part of a trial; every bar must be met. */
async function hold(
  t: ExecutionContext,
  name: string,
  run: (stage: Stage, report: Report) => Promise<void>,
): Promise<void> {
  const figures: Figure[] = [];
  const report = reportTo(name, (figure) => figures.push(figure));
  const stage = stageOf(t);
  await run(stage, report).catch((error: unknown) => {
    throw new Error(`${figures.map(lineOf).join('\n')}`, { cause: error });
  });
  const missed = figures.filter(({ ok }) => !ok);
  t.deepEqual(missed, [], `${figures.map(lineOf).join('\n')}`);
  t.true(figures.some(({ bar }) => bar !== ''));
}

test.serial('200 groups change their views soon after a crash', (t) =>
  hold(t, 'many-views', (stage, report) => crashes(stage, report, 200, [{ who: 'oldest', rate: 0 }])),
);

test.serial('a joiner gets 5 MB of state under load without a pause or a suspicion', (t) =>
  hold(t, 'transfer', (stage, report) =>
    transferOnce(stage, report, '5 MB', { kind: 'buckets', entries: 50_000, bytes: 100 }),
  ),
);

test.serial('nobody suspects a joiner that is slow with its state', (t) =>
  hold(t, 'slow-joiner', (stage, report) => slowJoiner(stage, report, { kind: 'map', entries: 500_000, bytes: 100 })),
);

test.serial('members drop and count garbage on every port while traffic flows', (t) =>
  hold(t, 'garbage', (stage, report) => garbage(stage, report, 1500)),
);
