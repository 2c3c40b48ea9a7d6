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

for (const cuts of ['bn nb', 'bn', 'nb']) {
  test(`E7: a node without a vote goes, and not a younger voter that the quorum needs: ${cuts}`, async (t) => {
    const site = await Site.open('ac', { voters: 3 }, {}, 1);
    site.start('n', { weights: 0 });
    await site.write('n', 'first');
    site.start('b');
    await site.write('b', 'second');
    site.domain.crash('c');
    await site.write('a', 'before');
    cutOnly(
      site.domain,
      cuts.split(' ').map(([from = '', to = '']) => [from, to]),
    );
    await site.domain.advance(4000);
    await site.write('b', 'after');
    t.is(site.domain.node('a').actors.nodes, 'ab');
  });
}

const needed = [
  { why: 'the quorum', options: { voters: 3 }, light: 'nm', cuts: 'bn nb bm mb' },
  { why: 'minimumWeight', options: { minimumWeight: 1 }, light: 'n', cuts: 'bn nb' },
  { why: 'minimumWeight', options: { minimumWeight: 1 }, light: 'nm', cuts: 'bn nb bm mb' },
];

for (const { why, options, light, cuts } of needed) {
  test(`E7: a node that ${why} needs stays, however many report it: ${cuts}`, async (t) => {
    const site = await Site.open('ac', options, {}, 1);
    site.start(light, { weights: 0 });
    for (const name of light) await site.write(name, `first at ${name}`);
    site.start('b');
    await site.write('b', 'second');
    site.domain.crash('c');
    await site.write('a', 'before');
    cutOnly(
      site.domain,
      cuts.split(' ').map(([from = '', to = '']) => [from, to]),
    );
    await site.domain.advance(4000);
    await site.write('b', 'after');
    t.is(site.domain.node('a').actors.nodes, 'ab');
  });
}
