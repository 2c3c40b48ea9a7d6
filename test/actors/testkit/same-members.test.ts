/** A joiner that crashes leaves two views with the same members. Nodes have not converged before the second. */
import test from 'ava';
import { play } from './programs/play.js';

test('expectConverged waits for a view change that changes no member', async (t) => {
  const { problems, log } = await play({
    seed: 280495,
    begin: 0,
    quorum: 'majority',
    steps: [
      { when: 0, do: 'start again' },
      { when: 847, do: 'start', count: 4 },
      { when: 4, do: 'start again' },
      { when: 46, who: 'oldest', do: 'leave group' },
      { when: 13, who: 'newcomers', do: 'crash' },
    ],
  });
  t.deepEqual(problems, []);
  const lines = log.join('\n');
  t.regex(lines, /f info in the domain[^]*d warn suspected[^]*d info view[^]*d info view/);
  t.false(lines.includes('f info view'), 'the joiner has crashed before its first view');
});
