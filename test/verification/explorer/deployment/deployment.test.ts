/** The search of deployments, with bounds that are small enough for a test, and courses that it has found. */
import test from 'ava';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { playCourse, readCourse, writeCourse } from './course.js';
import { excuses } from './excuses.js';
import { readWords } from './plan.js';
import { type Found, search } from './search.js';
import type { Trial } from './trial.js';

function explore(words: string): Found {
  const { setup, bound } = readWords(words);
  return search(setup, bound, ({ counterexamples }) => counterexamples.length === 0);
}

function play(course: string, words = '--machines 3'): Trial {
  const { setup } = readWords(words);
  return playCourse(setup, readCourse(course, setup));
}

for (const words of ['--faults 0', '--whole-boot --faults 1']) {
  secondTier(`every course of faults, and three voters keep all promises: ${words}`, (t) => {
    const { counterexamples, excused, frontier, states } = explore(words);
    const found = counterexamples.map(({ course, violation }) => `${violation.property}: ${writeCourse(course)}`);
    t.deepEqual(found, []);
    t.deepEqual([...excused.keys()], words === '--faults 0' ? [excuses.founding] : []);
    t.is(frontier, 0);
    t.true(states > 15, `${states} states`);
  });
}

const boot = 'start a +0; start b +0; start c';

test('a partition that moves after the boot makes no second history', (t) => {
  const course = `cut a|bc +0; ${boot}; cut b|ac`;
  t.is(play(course).violation, null);
});

for (const [title, course] of sweep([
  ['a joiner that cannot hear its donor holds up no write', `cut a>c +0; ${boot}`],
  ['a majority goes past a proposer that has missed a roll call', `cut b|c +0; ${boot}; cut bc>a`],
  [
    'a majority that still listens gives way to later writes',
    `${boot}; cut b|c; restart a +1523; cut b|ac; crash a; heal +0; start a`,
  ],
  [
    'a majority that still listens gives way to later writes, also after a later cut',
    `${boot}; cut b|c; restart a +1700; cut b|ac; crash a; heal +0; start a`,
  ],
  ['a majority that falls apart while it listens gives way', `cut a|bc +0; ${boot}; cut b|c; crash a; start a; heal`],
  [
    'a voter that has missed a bootstrap does not go on from its old copy',
    `cut a|bc +0; ${boot}; cut b|c; cut a|b|c; restart c; cut a|bc; heal`,
  ],
  [
    'a partition in the moment of a recovery loses no write',
    `cut a|bc +0; ${boot}; cut b|c +2453; cut b|ac; cut a|b|c; restart c; cut a|bc; heal`,
  ],
  ['a majority without the state goes past a deaf proposer', `${boot} +522; cut a|bc; cut ab>c; heal`],
  ['a voter that nobody hears stops soon after its exclusion', `${boot}; cut a|b +956; cut b>ac`],
  ['a voter that nobody hears counts on no newcomer', `${boot}; restart b +39; cut a>bc; heal`],
] as const)) {
  test(title, (t) => {
    const { violation, waitsBy, world } = play(course);
    t.deepEqual([violation, waitsBy], [null, null]);
    t.true(world.writes.confirmed.length > 0);
  });
}

for (const [title, course] of sweep([
  ['a voter that hears nobody', `cut ac>b +0; ${boot}`],
  ['a voter that has stopped hearing', `cut a|bc +0; ${boot}; cut ab>c`],
  ['a voter that never learned that it was let in', `cut a|b +0; ${boot}; cut ac>b; cut a|bc`],
] as const)) {
  test(`Q13: the founding waits for ${title}, until the network is whole`, (t) => {
    t.like(play(course), { violation: null, waitsBy: excuses.founding });
    t.like(play(`${course}; heal`), { violation: null, waitsBy: null });
  });
}

test('J13: a deaf node of a lineage that has ended holds no bootstrap back', (t) => {
  t.is(play('cut a|bc +0; start a +0; start b +0; start c; restart b; restart c; cut ac>b').violation, null);
});

test('voters with folders give up a lineage that never had its majority', (t) => {
  const course = 'cut a|bc +0; start a +0; start b; crash b; heal +0; start b +0; start c';
  t.is(play(course, '--folders').violation, null);
});

test('Q13: a restarted majority waits by a known limit, and loses no write', (t) => {
  const course = `${boot}; cut a|bc; restart b +0; restart c`;
  t.like(play(course), { violation: null, waitsBy: excuses.votes });
  t.like(play(`${course}; heal`), { violation: null, waitsBy: null });
});
