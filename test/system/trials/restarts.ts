/** Hundreds of rounds in which processes with a durable group are killed or stopped under load, and started again. */
import { randomInt } from 'node:crypto';
import { createRandom, shuffled } from '../../../transport/simulation/random.js';
import type { Setup } from '../../verification/durable/processes/fleet.js';
import { allBlows, playSeries, type Blow } from '../../verification/durable/processes/rounds.js';
import { apart, keyed, shared } from '../../verification/durable/processes/setups.js';
import { openStage } from '../../harness/stage.js';
import type { Report, Trial } from './trial.js';

/** The rounds of a long series. Each series has directories and traces of its own. */
const longCourse: readonly Blow[] = [...allBlows, ...allBlows, ...allBlows, 'kill all', 'kill during recovery'];

/** 80 rounds in each of three setups, which run side by side. */
export const restarts: Trial = {
  name: 'restarts',
  shows: 'what was durable is there exactly once after kill -9 or SIGTERM of one, some or all processes',
  async run(stage, report, length) {
    const courses = length === 'long' ? Array.from({ length: 4 }, () => longCourse) : [allBlows];
    await Promise.all(
      [shared, apart, keyed].map(async (setup) => {
        for (const course of courses) await series(report, setup, course);
      }),
    );
  },
};

async function series(report: Report, setup: Setup, course: readonly Blow[]): Promise<void> {
  const stage = openStage('restarts');
  const seed = randomInt(2 ** 31);
  const what = `${course.length} rounds, ${setup.name}`;
  try {
    const { processes, confirmed, bytesMax } = await playSeries(
      stage,
      setup,
      seed,
      shuffled(createRandom(seed), course),
    );
    report.must(
      what,
      true,
      `${processes} processes, ${confirmed} confirmed, at most ${(bytesMax / 1e6).toFixed(1)} MB`,
    );
    stage.clear(false);
  } catch (error) {
    report.must(what, false, `${String(error)}\ntraces, logs and directories: ${stage.folder}`);
    stage.clear(true);
  }
}
