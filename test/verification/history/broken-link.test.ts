/** One broken link takes the quorum from two nodes of a bare majority. The third has to let the next voter in. */
import test from 'ava';
import { cutOnly } from '../../harness/simulated-faults.js';
import { Site } from './site.js';

// the oldest node is a
for (const cuts of ['ab ba', 'ac ca', 'bc cb', 'ab', 'ba', 'ac', 'ca']) {
  test(`E7: a voter joins a bare majority in which nothing passes on ${cuts}`, async (t) => {
    const site = await Site.open('abc', { voters: 5 }, {}, 1);
    await site.write('a', 'before');
    cutOnly(
      site.domain,
      cuts.split(' ').map(([from = '', to = '']) => [from, to]),
    );
    await site.domain.advance(4000);
    site.start('d');
    await site.write('d', 'after');
    t.deepEqual(await site.settle('a'), ['before', 'after']);
  });
}
