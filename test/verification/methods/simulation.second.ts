/** A short form of `npm run verify -- methods`. Its seeds are fixed. */
import test from 'ava';
import { courses } from './courses.js';
import { commandOf, type Plan, play } from './round.js';

function round(title: string, faults: string, rest: Partial<Plan>): void {
  const plan: Plan = { family: 'classics', course: courses.find(({ name }) => name === faults)!, seed: 1, ...rest };
  test.serial(`${title}: ${commandOf(plan)}`, async (t) => {
    const verdicts = await play(plan);
    t.is(verdicts.find(({ violation }) => violation !== undefined)?.report(), undefined);
    t.true(verdicts.some(({ it }) => (faults === 'calm' ? it.runs.length > 1 : it.wasTakenOver)));
  });
}

round('retries and repetitions', 'calm', { points: 50 });
round('a takeover', 'crash-orders', { manner: 'followed', points: 600 });
round('a lost commit and a dead caller', 'cut-orders+crash-caller', { manner: 'call', points: 400 });
round('an orderly leave', 'leave-shared', { manner: 'repeated', points: 150 });
round('two takeovers of random methods', 'crash-shared+crash-shared', { family: 'random', points: 200 });
