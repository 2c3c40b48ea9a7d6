/** The plans of `npm run verify -- objects` ask only for what the workload can do. */
import test from 'ava';
import { rowStore } from '../../../actors/objects/replica/rows/rows.js';
import { createRandom } from '../../../transport/simulation/random.js';
import { planOf } from './plan.js';

test('some seeds have cold rows, but no durable one, whose joiners get their rows into volumes', (t) => {
  const plans = Array.from({ length: 40 }, (_, seed) => planOf(seed, createRandom(seed), false));
  const cold = plans.filter(({ props }) => rowStore in props);
  t.true(cold.length > 0);
  t.false(cold.some(({ props }) => props.durable));
});
