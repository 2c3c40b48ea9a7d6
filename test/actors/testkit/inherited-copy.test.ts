/** A copy from an earlier lineage keeps its rank while its node passes through further lineages. */
import test from 'ava';
import { play } from './programs/play.js';

test('H3: a refounded domain resumes from the latest copy, although its holder has lost a lineage in between', async (t) => {
  const { problems, excused, log } = await play({
    ...{ seed: 836, begin: 4, quorum: 'majority', voters: 4 },
    steps: [
      { when: 0, who: 'youngest', do: 'cut', way: 'both' },
      { when: 5444, who: 'newcomers', do: 'cut', way: 'both' },
      { when: 2094, who: 'oldest', do: 'say', how: 'ask' },
      { when: 673, who: 'second', do: 'crash' },
      { when: 755, who: 'oldest', do: 'crash' },
      { when: 'in view', do: 'start', count: 4 },
      { when: 7247, who: 'newcomers', do: 'cut', way: 'in' },
      { when: 'in', who: 'newcomers', do: 'say', how: 'request' },
      { when: 28, who: 'youngest', do: 'cut', way: 'both' },
      { when: 'in view', who: 'oldest', do: 'cut', way: 'both' },
      { when: 4762, who: 'youngest', do: 'cut', way: 'in' },
    ],
  });
  t.deepEqual({ problems, excused }, { problems: [], excused: [] });
  t.regex(log.join('\n'), /founded anew[^]*c#\d+ starts anew[^]*c#\d+ starts anew[^]*goes on with the state of c#/);
});
