/** A method that repeats a call itself: the errand takes effect once, and what its tries are told is true. */
import { type Entry, type Evidence, type Told, wordsOf } from '../told.js';

/** A run of a root. Its tries and their ends are in the order of their numbers; the last try may have no end. */
interface RootRun extends Told<'errand'> {
  readonly tries: Told<'try'>[];
  readonly ends: Told<'tried'>[];
  readonly hasCommitted: boolean;
}

/** An errand: the runs of its root, and the marks of its entries. */
interface Course {
  readonly runs: RootRun[];
  readonly marks: string[];
}

/** No fault explains these. A `conflict` refuses a try that a later one has overtaken. */
const misuses = ['cycle', 'unknown', 'too-large'];

function coursesIn({ told, errands }: Evidence): Map<string, Course> {
  const [courses, runs, roots] = [new Map<string, Course>(), new Map<string, RootRun>(), new Set(errands.roots)];
  const courseOf = ({ id }: Pick<Entry, 'id'>): Course =>
    courses.getOrInsertComputed(id, () => ({ runs: [], marks: [] }));
  for (const word of wordsOf(told, 'errand')) {
    const run: RootRun = { ...word, tries: [], ends: [], hasCommitted: roots.has(word.run) };
    runs.set(word.run, run);
    courseOf(word).runs.push(run);
  }
  for (const word of wordsOf(told, 'try')) runs.get(word.run)?.tries.push(word);
  for (const word of wordsOf(told, 'tried')) runs.get(word.run)?.ends.push(word);
  for (const entry of errands.entries) courseOf(entry).marks.push(entry.mark);
  return courses;
}

/**
 * The most entries that can be put down to tries which were repeated after an unknown outcome. A try is known by its
 * number, and explains one entry. An entry that some try has got as its result is that try's, and no other's.
 */
function excusedIn({ runs, marks }: Course): number {
  const repeated = runs.flatMap(({ tries, ends }) => ends.filter(({ number }) => number < tries.length));
  const doubtful = [...new Set(repeated.flatMap(({ end, number }) => (end === 'unknown' ? number : [])))];
  const ends = runs.flatMap((run) => run.ends);
  const most = ([mark, ...rest]: readonly string[], free: readonly number[]): number => {
    if (mark === undefined) return 0;
    const owners = ends.flatMap((each) => (each.mark === mark ? each.number : []));
    const fitting = free.filter((number) => owners.length === 0 || owners.includes(number));
    const without = (number: number): number[] => free.filter((each) => each !== number);
    return Math.max(most(rest, free), ...fitting.map((number) => 1 + most(rest, without(number))));
  };
  return most(marks, doubtful);
}

/** How each try of each run has ended, such as `a1.7 [thrown, unknown timeout, entered b2.9] committed`. */
function storyOf({ runs }: Course): string {
  const ofTry = (word: Told<'tried'> | undefined): string =>
    word ? [word.end, word.end === 'entered' ? word.mark : word.code].join(' ').trim() : 'open';
  const ofRun = ({ run, tries, ends, hasCommitted }: RootRun): string =>
    `${run} [${tries.map((_, i) => ofTry(ends[i])).join(', ')}]${hasCommitted ? ' committed' : ''}`;
  return runs.map(ofRun).join('; ');
}

function* faultsOf(course: Course, began: ReadonlyMap<string, number>): Iterable<readonly [string, string]> {
  const { runs, marks } = course;
  if (marks.length > 1 + excusedIn(course)) yield ['ONCE', `has committed as ${marks.join(' and ')}`];
  if (runs.filter(({ hasCommitted }) => hasCommitted).length > 1) yield ['ONCE', 'has a root that has committed twice'];
  for (const { ends, hasCommitted } of runs) {
    for (const { end, mark = '', code = '' } of ends) {
      if (end === 'entered' && !marks.includes(mark)) yield ['KEPT', `was confirmed as ${mark}, which is lost`];
      if (end === 'broken' || misuses.includes(code)) yield ['SERVED', `has failed with ${code}`];
    }
    // such a run has used each number that any run can
    const last = hasCommitted && ends.every(({ end }) => end === 'thrown') ? ends.at(-1) : undefined;
    if (!last) continue;
    for (const mark of marks) {
      const when = (began.get(mark) ?? Infinity) > last.time ? 'after' : 'before';
      yield ['REFUSED', `has committed as ${mark}, ${when} its root was told that each try had thrown`];
    }
  }
}

/** See the head of this file. */
export function* faultsInErrands({ evidence }: { readonly evidence: Evidence }): Iterable<string> {
  const began = new Map(wordsOf(evidence.told, 'desk').map(({ mark, time }) => [mark, time]));
  for (const [id, course] of coursesIn(evidence)) {
    const { how = 'root', isRelayed = false } = course.runs[0] ?? {};
    const errand = `the ${isRelayed ? 'relayed ' : ''}errand ${id} of a ${how}`;
    for (const [property, what] of faultsOf(course, began)) yield `${property}: ${errand} ${what}: ${storyOf(course)}`;
  }
}

/** One text for each thing that has happened which these checks are about. */
export function* happeningsInErrands(evidence: Evidence): Iterable<string> {
  for (const { runs, marks } of coursesIn(evidence).values()) {
    for (const { how, isRelayed } of runs.slice(0, 1)) yield `errands: of a ${how}${isRelayed ? ', relayed' : ''}`;
    if (runs.length > 1) yield 'errands: with several runs';
    if (marks.length !== 1) yield `errands: with ${marks.length === 0 ? 'no entry' : 'several entries'}`;
    for (const { end, code } of runs.flatMap(({ ends }) => ends)) yield `tries: ${end}${code ? ` (${code})` : ''}`;
  }
}
