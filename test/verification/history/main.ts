/** `npm run verify -- history`: plays deployments on several machines under faults, and checks that each has one history. */
import { openProgress } from '../../../actors/operations/cli/progress.js';
import { announce, readCommandLine, understood, wholeNumber } from '../../harness/command-line.js';
import { Tally } from '../excusing/tally.js';
import { excuses } from './excuses.js';
import { faults, faultsWith, leaseFaults } from './faults.js';
import { type Choices, describe, firewallKinds, restartKinds } from './plan.js';
import { play } from './run.js';
import { firstOfEach, timelineOf } from './timeline.js';

const usage = `npm run verify -- history [options]
  --setup voters|dynamic  states the number of voters (the default), or lets the majority follow the nodes
  --seeds N               how many seeds, default 200 (1 with --seed)
  --seed S                the first seed, default 1
  --machines N            from 2 to 9; by default the seed chooses, as for the next seven
  --disks yes|no          a directory for each node
  --durable yes|no        with disks: whether the groups are durable
  --restarts KIND         ${restartKinds.join(', ')}: a process has the last one's address, a new port, or a new container
  --firewall KIND         ${firewallKinds.join(', ')}: what a cut does to connections
  --non-voter yes|no      one more machine holds replicas without a vote
  --names fixed|new       whether a machine's processes all have one name
  --faults A,B            some of: ${Object.keys(faults).join(', ')}
  --leases                the processes also read under leases; adds the faults ${Object.keys(leaseFaults).join(', ')}
  --timelines N           prints the timelines of the first N seeds that fail, default 1
  --verbose               prints every fact, failed call and line of the logs
  --stop                  ends at the first violation
  --help`;

const { values } = readCommandLine(usage, {
  setup: { type: 'string', default: 'voters' },
  seeds: { type: 'string' },
  seed: { type: 'string' },
  machines: { type: 'string' },
  disks: { type: 'string' },
  durable: { type: 'string' },
  restarts: { type: 'string' },
  firewall: { type: 'string' },
  'non-voter': { type: 'string' },
  names: { type: 'string' },
  faults: { type: 'string' },
  leases: { type: 'boolean', default: false },
  timelines: { type: 'string', default: '1' },
  verbose: { type: 'boolean', default: false },
  stop: { type: 'boolean', default: false },
});

function oneOf<const Word extends string>(name: string, text: string, words: readonly Word[]): Word {
  const word = words.find((each) => each === text);
  if (word === undefined) throw new Error(`--${name}: ${text} is none of ${words.join(', ')}`);
  return word;
}

function isChosen(name: 'disks' | 'durable' | 'non-voter'): boolean | undefined {
  const text = values[name];
  return text === undefined ? undefined : oneOf(name, text, ['yes', 'no']) === 'yes';
}

function readChoices(): Choices {
  const { setup, machines, restarts, firewall, names, leases } = values;
  return {
    setup: oneOf('setup', setup, ['voters', 'dynamic']),
    machines: machines === undefined ? undefined : Number(oneOf('machines', machines, [...'23456789'])),
    disks: isChosen('disks'),
    durable: isChosen('durable'),
    nonVoter: isChosen('non-voter'),
    restarts: restarts === undefined ? undefined : oneOf('restarts', restarts, restartKinds),
    firewall: firewall === undefined ? undefined : oneOf('firewall', firewall, firewallKinds),
    fixedNames: names === undefined ? undefined : oneOf('names', names, ['fixed', 'new']) === 'fixed',
    faults: values.faults?.split(',').map((name) => oneOf('faults', name, Object.keys(faultsWith(leases)))),
    leases,
  };
}

function replayOf(seed: number): string {
  const fixed = (
    ['setup', 'machines', 'disks', 'durable', 'restarts', 'firewall', 'non-voter', 'names', 'faults'] as const
  ).flatMap((name) => (values[name] === undefined ? [] : `--${name} ${values[name]}`));
  const flags = values.leases ? ['--leases'] : [];
  return `replay: npm run verify -- history ${[...fixed, ...flags].join(' ')} --seed ${seed}   (--verbose adds the full logs)`;
}

const { choices, first, seeds, timelines } = understood(usage, () => ({
  choices: readChoices(),
  first: wholeNumber('seed', values.seed ?? '1'),
  seeds: wholeNumber('seeds', values.seeds ?? (values.seed === undefined ? '200' : '1')),
  timelines: values.timelines === '0' ? 0 : wholeNumber('timelines', values.timelines),
}));

const progress = openProgress(seeds);
const seedsByTitle = new Map<string, number[]>();
const tally = new Tally(excuses);
const totals = { seeds: 0, failed: 0, writes: 0, grants: 0, reads: 0, quietReads: 0 };
for (let seed = first; seed < first + seeds && !(values.stop && totals.failed > 0); seed++) {
  announce(seed);
  const { world, problems, excused, quietReads } = await play(seed, choices);
  tally.add(`seed ${seed}`, excused);
  for (const title of new Set(problems.map(({ property }) => property)))
    seedsByTitle.set(title, [...(seedsByTitle.get(title) ?? []), seed]);
  totals.seeds += 1;
  totals.writes += world.facts.filter(({ kind }) => kind === 'wrote').length;
  totals.grants += world.facts.filter(({ kind }) => kind === 'granted').length;
  totals.reads += world.facts.filter(({ kind }) => kind === 'leased').length;
  totals.quietReads += quietReads;
  const hasFailed = problems.length > 0;
  const isTold = values.verbose || seeds === 1 || (hasFailed && totals.failed < timelines);
  if (hasFailed) totals.failed += 1;
  const lines = [
    `${hasFailed ? '✘ ' : ''}seed ${seed}: ${describe(world.plan)}`,
    ...(isTold ? timelineOf({ world, problems }, values.verbose) : []),
    ...firstOfEach(problems).map((each) => `  ${each.property} at ${(each.at / 1000).toFixed(3)} s: ${each.detail}`),
    replayOf(seed),
  ];
  if (hasFailed || isTold) progress.say(`${lines.join('\n')}\n`, process.stdout);
  progress.to(totals.seeds, `${totals.failed} with violations`);
}
progress.close();
for (const [title, list] of [...seedsByTitle].sort())
  console.log(`${String(list.length).padStart(6)}  ${title}: ${list.slice(0, 20).join(' ')}`);
for (const line of tally.summary()) console.log(line);
console.log(`${totals.seeds} seeds, ${totals.writes} confirmed writes, ${totals.grants} grants of the lock`);
if (values.leases) console.log(`${totals.reads} reads with a lease, ${totals.quietReads} of them without a message`);
console.log(totals.failed === 0 ? 'no violation' : `${totals.failed} seeds with violations`);
process.exitCode = totals.failed === 0 ? 0 : 1;
