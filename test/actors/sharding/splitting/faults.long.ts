/** Each fault at each step of a hand-over, with several seeds. */
import { faults, testFault } from './faults.js';
import { allSteps } from './steps.js';

for (const seed of [1, 2, 3])
  for (const what of Object.keys(faults) as (keyof typeof faults)[])
    for (const step of allSteps) testFault(what, step, seed);
