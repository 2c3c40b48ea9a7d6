/** One broken link takes the quorum from two nodes of a bare majority. The third has to let the next voter in. */
import test from 'ava';
import { phrases } from '../../harness/phrases.js';
import { cutOnly } from '../../harness/simulated-faults.js';
import { Site } from './site.js';

// the oldest node is a
for (const cuts of ['ab ba', 'ac ca', 'bc cb', 'ab', 'ba', 'ac', 'ca']) {
  test(`E7: a voter joins a bare majority in which nothing passes on ${cuts}`, async (t) => {
    const site = await Site.forced('abc', { voters: 5 }, 1);
    await site.write('a', 'before');
    cut(site, cuts);
    await site.domain.advance(4000);
    site.start('d');
    await site.write('d', 'after');
    t.deepEqual(await site.settle('a'), ['before', 'after']);
  });
}

/** `c` has crashed, so the domain needs `a` and `b`. The `light` nodes weigh nothing, and are older than `b`. */
async function needingBoth(light: string): Promise<Site> {
  const site = await Site.forced('ac', { voters: 3 }, 1);
  site.start(light, { weights: 0 });
  for (const name of light) await site.write(name, `first at ${name}`);
  site.start('b');
  await site.write('b', 'second');
  site.domain.crash('c');
  await site.write('a', 'before');
  return site;
}

function cut(site: Site, cuts: string): void {
  cutOnly(
    site.domain,
    cuts.split(' ').map(([from = '', to = '']) => [from, to]),
  );
}

// the younger end goes, unless the older has more broken links
for (const { first, later, stay } of [
  { first: 'bd', later: 'bd db', stay: 'abce' },
  { first: 'db', later: 'bd db', stay: 'abce' },
  { first: 'db', later: 'bd db be eb', stay: 'acde' },
  { first: 'bd db', later: 'bd db be eb', stay: 'acde' },
]) {
  test(`E7: the order of the reports does not decide who goes: ${first}, then ${later}`, async (t) => {
    const site = await Site.open('abcde', { voters: 5 }, {}, 1);
    await site.write('a', 'before');
    await site.domain.advance(1500);
    cut(site, first);
    await site.domain.advance(300);
    cut(site, later);
    await site.domain.advance(4000);
    await site.write('a', 'after');
    t.is(site.domain.node('a').actors.nodes, stay);
  });
}

test('E7: links that are broken for a moment weigh less than those that stay broken', async (t) => {
  const site = await Site.open('abcde', { voters: 5 }, {}, 1);
  await site.write('a', 'before');
  await site.domain.advance(1500);
  cut(site, 'bd db be eb');
  await site.domain.advance(900);
  cut(site, 'bd db be eb cd dc ce ec');
  await site.domain.advance(1200);
  cut(site, 'bd db be eb');
  await site.domain.advance(4000);
  await site.write('a', 'after');
  t.is(site.domain.node('a').actors.nodes, 'acde');
});

const faults = [
  { light: 'n', cuts: 'bn nb' },
  { light: 'n', cuts: 'bn' },
  { light: 'n', cuts: 'nb' },
  { light: 'nm', cuts: 'bn nb bm mb' },
  { light: 'nmk', cuts: 'bn nb bm mb bk kb' },
  { light: 'nmkjl', cuts: 'bn bm bk bj bl' },
];

for (const { light, cuts } of faults) {
  test(`E7: a node that the quorum needs stays, and the other ends of its broken links go: ${cuts}`, async (t) => {
    const site = await needingBoth(light);
    cut(site, cuts);
    await site.domain.advance(4000);
    await site.write('b', 'after');
    t.is(site.domain.node('a').actors.nodes, 'ab');
  });
}

test('E7: nobody goes if a needed voter is cut off, and its links come back one by one', async (t) => {
  const site = await needingBoth('nm');
  await site.domain.advance(1500);
  const lines = site.domain.log.length;
  cut(site, 'ab ba bn nb bm mb');
  await site.domain.advance(4000);
  cut(site, 'bn nb bm mb');
  await site.domain.advance(400);
  site.split();
  await site.domain.advance(4000);
  await site.write('b', 'after');
  t.notRegex(site.domain.log.slice(lines).join('\n'), phrases('starts anew'));
});

test('E7: nobody goes while a link between two needed voters is broken', async (t) => {
  const site = await Site.forced('abc', { voters: 5 }, 1);
  site.start('n', { weights: 0 });
  await site.write('n', 'before');
  cut(site, 'bc bn');
  await site.domain.advance(8000);
  await site.write('a', 'after');
  t.is(site.domain.node('a').actors.nodes, 'abcn');
});

test('E7: nobody goes if no quorum hears a needed proposer for a while', async (t) => {
  const site = await Site.open('ab', { voters: 2 }, {}, 1);
  site.start('nm', { weights: 0 });
  for (const name of 'nm') await site.write(name, `first at ${name}`);
  await site.domain.advance(1500);
  const lines = site.domain.log.length;
  cut(site, 'ab an am');
  await site.domain.advance(4000);
  site.split();
  await site.domain.advance(4000);
  await site.write('m', 'after');
  t.notRegex(site.domain.log.slice(lines).join('\n'), phrases('starts anew'));
});
