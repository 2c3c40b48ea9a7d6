/**
 * The runs that are known to fail, each with its reason. Each is replayed, and has to fail exactly as recorded. If one
 * passes, either its cause is mended, or its seed now plays something else: find out which. Then remove the record and
 * its sentence in the manual, or record a seed that shows the cause again.
 *
 * One more cause has no seed here. A disk that an operator has given up can resume alone, and the nodes that were forced
 * on then stop rather than follow it. `npm run verify -- durable` reports that, rarely, as "stops again and again" after
 * "its old logs are there at the next restart". The node on that disk cannot know that it was given up.
 * test/verification/durable/copies.test.ts plays this situation, and docs/operating.md gives the remedy.
 */
import test from 'ava';
import { playCourse, readCourse } from './explorer/deployment/course.js';
import { readWords } from './explorer/deployment/plan.js';
import { libraryChecker, libraryCore } from './simulation/library.js';
import { run } from './simulation/run.js';

/** A run that breaks a property. */
interface Failing {
  readonly command: string;
  /** The property that it breaks, and a part of the report. */
  readonly outcome: RegExp;
  /** Plays it, and returns its violations. */
  readonly replay: () => Violations | Promise<Violations>;
}

type Violations = readonly { readonly property: string; readonly detail: string }[];

function seed(number: number, outcome: RegExp): Failing {
  const replay = () => run(number, libraryCore, libraryChecker).result.violations;
  return { command: `npm run verify -- sim --seed ${number}`, outcome, replay };
}

function course(text: string, outcome: RegExp): Failing {
  const replay = () => {
    const { setup } = readWords('--machines 3');
    const { violation } = playCourse(setup, readCourse(text, setup));
    return violation === null ? [] : [violation];
  };
  return { command: `npm run verify -- explore --deployment --course '${text}'`, outcome, replay };
}

const waitsForDeadJoiner = /^LIVE-VIEW: .*: it was never there/;

const known: readonly { readonly reason: string; readonly runs: readonly Failing[] }[] = [
  {
    reason:
      'A joiner lifts the domain above `minimumWeight`, and dies before it learns that it is in. No configuration ' +
      'change may take the weight back to the minimum (D17), so the domain waits for an operator. Nothing is lost. ' +
      'The nodes must not give the domain up by themselves: a group may have been decided with their votes.',
    runs: [29094209, 62000255, 63002196, 17983775520123].map((number) => seed(number, waitsForDeadJoiner)),
  },
  {
    reason:
      'The same wait, where other nodes go while a joiner has not yet shown that it is in, so that the weight ' +
      'comes to rest on that joiner. J10 keeps a quorum from resting on such a node, but not the weight.',
    runs: [31000354, 35000181].map((number) => seed(number, waitsForDeadJoiner)),
  },
  {
    reason:
      'Three voters without disks bootstrap the domain anew, and a partition separates b from c in that ' +
      'millisecond. Each bootstraps a domain of its own, and a and c confirm writes. Then c restarts without its ' +
      'memory, and makes a majority with b, which goes on from its older state. The loss need not be: b could stay ' +
      'bound to its old votes until it has the state of their successor.',
    runs: [
      course(
        'cut a|bc +0; start a +0; start b +0; start c; cut b|c +2453; cut b|ac; cut a|b|c; restart c; cut a|bc',
        /^KEPT: write \d+ is confirmed without the confirmed write \d+, which a had/,
      ),
    ],
  },
];

for (const { reason, runs } of known) {
  for (const { command, outcome, replay } of runs) {
    test(`fails as recorded: ${command}`, async (t) => {
      const reports = (await replay()).map(({ property, detail }) => `${property}: ${detail}`);
      t.is(reports.length, 1, `${reason}\nIt reports now: ${reports.join('\n') || 'no violation'}`);
      t.regex(reports.join(), outcome, reason);
    });
  }
}
