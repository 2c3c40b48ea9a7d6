/** A founder's death at each step of a hand-over, and each other fault at one or two. faults.long.ts has all pairs. */
import { sweep } from '../../../harness/tiers.js';
import { testFault } from './faults.js';
import { allSteps } from './steps.js';

for (const step of sweep(allSteps, ['the child has a holder'])) testFault('the founder dies for good', step, 1);
testFault('one of two holders dies, and other hosts are free', 'the child has a holder', 1);
testFault('the founder is cut off', 'the child has a state', 1);
testFault('the only holder leaves', 'the parent has split', 1);
testFault('the only holder stalls', 'the child has a member', 1);
testFault('all holders lose power', 'the child has a holder', 1);
testFault('all nodes lose power', 'the child has a slot', 1);
testFault('all nodes lose power', 'the child is open', 1);
testFault('a single node loses power', 'the child has a member', 1);
