/**
 * The methods of docs/internals/verification.md. `npm run verify` starts one of them, and .ci/runner.mjs runs the steps of all.
 *
 * A method has:
 * - `what`: its line in the help.
 * - `program`: the script that Node.js runs, with its fixed arguments.
 * - `needsRegistry`: it installs packages. All other methods run in a private network.
 * - `hasNoOptions`: its program takes none, not even `--help`.
 * - `steps`: its part of a night. The argument has the night's first `seed`, and the `share` of a whole night.
 * - `sample`: its part of the release check, if a small `share` does not shorten it. The check begins these `steps` one
 *   after the other, until they have taken so many `minutes`.
 */
import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { inPrivateNetwork } from './network.mjs';

/** A step that computes on one core, and whose result does not depend on real time. Several run side by side. */
const computing = (words = '') => ({ words, isAlone: false });
/** A step that runs in real time, or uses all cores. */
const alone = (words = '') => ({ words, isAlone: true });

const scaled = (amount, { share }) => Math.ceil(amount * share);
const seeds = (night, count) => `--seed ${night.seed} --seeds ${scaled(count, night)}`;

/** Splits seeds into steps of a few minutes, so that all cores end together and an interruption loses little. */
function batches(night, { count, size }, words = '') {
  const all = scaled(count, night);
  return Array.from({ length: Math.ceil(all / size) }, (_, i) =>
    computing(`${words} --seed ${night.seed + i * size} --seeds ${Math.min(size, all - i * size)}`.trim()),
  );
}

/** These texts in an order that the seed draws. */
function shuffled({ seed }, texts) {
  const lotOf = (text) => createHash('sha256').update(`${seed} ${text}`).digest().readUInt32BE();
  return texts.toSorted((one, other) => lotOf(one) - lotOf(other));
}

/** `--only NAME` for each of these, in an order that the seed draws. */
function oneByOne(night, list) {
  const words = list.map(({ name }) => `--only ${name}`);
  return shuffled(night, words);
}

/** For programs whose seeds have 32 bits. */
const smallSeed = ({ seed }) => `--seed ${1 + (seed % 999_983)}`;

/** The built test files of a tier. */
function testFiles(tier) {
  const files = readdirSync('test', { recursive: true }).filter((file) => file.endsWith(`.${tier}.ts`));
  return files.sort().map((file) => `dist/test/${file.replace(/ts$/, 'js')}`);
}

const ava = 'node_modules/.bin/ava';

const worlds = [
  '--joins 1 --crashes 1',
  '--joins 1 --crashes 1 --quick-votes --voters',
  '--mutants',
  '--deployment --faults 3',
  '--deployment --whole-boot --faults 2 --hasty 1',
  '--deployment --folders --faults 2',
  '--deployment --folders --rejects --faults 2',
  '--deployment --minimum-nodes 2 --faults 2',
  '--deployment --machines 2 --faults 3 --crashes 3 --hasty 1',
  '--deployment --machines 5 --whole-boot --faults 1',
  '--deployment --mutants',
  '--lease --changes 3',
  '--lease --changes 3 --any-quorum',
  '--lease --length 3',
  '--lease --mutants',
];

/** This file takes longer than a whole sample may, so the sample has one of its courses. */
const shardingFile = 'dist/test/system/chaos/sharding.long.js';
const shardingCourses = ['TCP', 'UDP', 'NATS'].flatMap((over) =>
  ['memory*nine', 'disk*nine', 'memory*rolling', 'disk*rolling', 'SIGKILL', 'SIGTERM'].map(
    (words) => `${shardingFile} --match=${over}*${words}*`,
  ),
);

/** The same holds for this one. */
const objectsFile = 'dist/test/system/chaos/objects.long.js';
const objectsCourses = ['TCP', 'UDP', 'NATS'].flatMap((over) =>
  ['memory*stall', 'disk*stall', 'memory*deploys', 'disk*deploys'].map(
    (words) => `${objectsFile} --match=${over}*${words}*`,
  ),
);

/** A method of its own runs this file, so that each release check has it. */
const bankFile = 'dist/test/system/bank/bank.long.js';
const longFiles = () => testFiles('long').filter((file) => file !== bankFile);

/** The long files that run in virtual time. */
const simulatedFiles = [
  'actors/backup/minority',
  'actors/backup/stored/lives',
  'actors/composing/splits',
  'actors/disk/crash-points',
  'actors/gateway/peers/faults',
  'actors/objects/indexes/model',
  'actors/objects/unique/faults',
  'actors/objects/unique/rollouts',
  'actors/sharding/moving',
  'actors/splitting/faults',
  'actors/store/keeping/crashes',
  'actors/store/transfers/crashes',
  'actors/testkit/sharded',
  'actors/toolkit/map-shards',
  'actors/toolkit/sends',
  'lib/costs',
  'lib/eaten',
  'lib/membership/random',
  'lib/trace/fuzz',
  'verification/explorer/explorer',
  'verification/fuzz/moments',
  'verification/growth/many',
  'verification/simulation/simulation',
  'verification/stalls/links',
].map((name) => `dist/test/${name}.long.js`);

const mutantParts = Array.from({ length: 40 }, (_, i) => `--part ${i + 1}/40`);

/** All that `chaos` can play. */
async function chaosLists() {
  const { courses } = await import('../dist/test/system/chaos/black-box/courses.js');
  const { scenarios } = await import('../dist/test/system/chaos/scenarios.js');
  return { courses, scenarios };
}

/** A night begins its steps in this order, so the long ones come first. */
export const methods = {
  sim: {
    what: 'simulates the protocol core under crashes, partitions, stalls and bad networks',
    program: 'dist/test/verification/simulation/main.js',
    // no batches: the simulator demands each rare moment only of a run with 3000 seeds (`seedsToMark`)
    steps: (night) => [
      computing(`--workers 1 --voters ${seeds(night, 3000)}`),
      computing(`--workers 1 ${seeds(night, 3000)} --twice ${scaled(1000, night)}`),
    ],
  },
  reproduce: {
    what: 'compares the traces of the same seeds on two versions of Node.js',
    program: 'dist/test/verification/reproduction/main.js',
    needsRegistry: true,
    steps: (night) => [alone(seeds(night, 200))],
  },
  explore: {
    what: 'model-checks a small group, with --deployment a deployment from its cold boot, with --lease the lease rule',
    program: 'dist/test/verification/explorer/main.js',
    steps: () => worlds.map(computing),
    sample: { minutes: 2, steps: (night) => shuffled(night, worlds).map(computing) },
  },
  growth: {
    what: 'counts how packets and steps grow with members, groups and nodes',
    // one heap holds 1,000 hosts, and each of these knows all others
    program: '--max-old-space-size=12288 dist/test/verification/growth/main.js',
    steps: ({ share }) => [computing(share < 1 ? '--quick' : '')],
  },
  history: {
    what: 'simulates deployments under faults, and judges only what callers were told',
    program: 'dist/test/verification/history/main.js',
    steps: (night) => [
      ...batches(night, { count: 700, size: 200 }),
      ...batches(night, { count: 300, size: 200 }, '--setup minimum'),
      ...batches(night, { count: 200, size: 100 }, '--leases'),
      ...batches(night, { count: 200, size: 100 }, '--leases --setup minimum'),
    ],
  },
  durable: {
    what: 'simulates whole nodes that lose processes, power and disks',
    program: 'dist/test/verification/durable/main.js',
    steps: (night) => [
      ...batches(night, { count: 1250, size: 250 }),
      ...batches(night, { count: 750, size: 250 }, '--voters'),
    ],
  },
  cuts: {
    what: 'simulates groups that go on at both sides of a partition',
    program: 'dist/test/verification/partitions/main.js',
    steps: (night) => [
      ...batches(night, { count: 500, size: 250 }),
      ...batches(night, { count: 500, size: 250 }, '--voters'),
    ],
  },
  composing: {
    what: 'runs random groups that send to each other and keep timers, under faults',
    program: 'dist/test/verification/composing/main.js',
    steps: (night) => [
      ...batches(night, { count: 200, size: 100 }),
      ...batches(night, { count: 200, size: 100 }, '--voters'),
    ],
  },
  shards: {
    what: 'runs random keyed actors whose shards move, under faults',
    program: 'dist/test/verification/shards/main.js',
    steps: (night) => [
      ...batches(night, { count: 200, size: 100 }),
      ...batches(night, { count: 200, size: 100 }, '--voters'),
    ],
  },
  splits: {
    what: 'tries every order of events in models of a group that splits, with all rules and without each',
    program: 'dist/test/verification/splits/main.js',
    steps: () => [computing('')],
  },
  commits: {
    what: 'tries every order of events in a model of transactions, with all rules and without each',
    program: 'dist/test/verification/transactions/model/main.js',
    steps: () => [computing('')],
    sample: { minutes: 0.5, steps: () => [computing('without')] },
  },
  deploys: {
    what: 'deploys changed functions under load and kills, with versions and without',
    program: 'dist/test/verification/deploys/main.js',
    steps: (night) => [
      ...batches(night, { count: 100, size: 50 }),
      ...batches(night, { count: 100, size: 50 }, '--voters'),
    ],
  },
  objects: {
    what: 'calls and watches objects whose methods use chance, clocks and I/O, under faults and deploys',
    program: 'dist/test/verification/objects/main.js',
    steps: (night) => [
      ...batches(night, { count: 200, size: 25 }),
      ...batches(night, { count: 200, size: 25 }, '--voters'),
    ],
  },
  methods: {
    what: 'generates methods that call objects, and interrupts, repeats and retries them at each point',
    program: 'dist/test/verification/methods/main.js',
    // 38 seeds in a row try each course of faults
    steps: (night) => [
      ...batches(night, { count: 38, size: 4 }, '--family classics'),
      ...batches(night, { count: 38, size: 10 }, '--family smallest'),
      ...batches(night, { count: 76, size: 19 }, '--points 1000'),
    ],
  },
  transactions: {
    what: 'generates atomic and ordinary methods that append to lists, under faults; seeks cycles in the history',
    program: 'dist/test/verification/transactions/main.js',
    steps: (night) => [
      ...batches(night, { count: 200, size: 100 }),
      ...batches(night, { count: 200, size: 100 }, '--voters'),
    ],
  },
  programs: {
    what: 'runs random programs over the public API',
    program: 'dist/test/actors/testkit/programs/main.js',
    steps: (night) => [
      ...batches(night, { count: 6000, size: 1500 }),
      ...batches(night, { count: 3000, size: 750 }, '--voters'),
    ],
  },
  toolkit: {
    what: 'puts maps, locks, jobs and limits under faults, simulated or with --real processes',
    program: 'dist/test/actors/toolkit/faults/main.js',
    steps: (night) => [
      ...batches(night, { count: 30, size: 5 }),
      // fewer faults would leave out some kinds
      alone(`--real ${Math.max(12, scaled(24, night))}`),
    ],
  },
  fuzz: {
    what: 'feeds damaged and random input to every parser',
    program: 'dist/test/verification/fuzz/main.js',
    async steps(night) {
      const { targets } = await import('../dist/test/verification/fuzz/targets.js');
      const words = `${smallSeed(night)} --seconds ${scaled(90, night)}`;
      return targets.map(({ name }) => computing(`--only ${name} ${words}`));
    },
  },
  long: {
    what: 'runs the second tier of test files, *.long.ts, or those of them that you name',
    program: `${ava} --config .ci/ava-long.config.js`,
    steps: () => longFiles().map((file) => (simulatedFiles.includes(file) ? computing(file) : alone(file))),
    sample: {
      minutes: 6,
      steps(night) {
        const others = longFiles().filter((file) => file !== shardingFile && file !== objectsFile);
        const courses = [objectsCourses, shardingCourses].map((each) => shuffled(night, each)[0]);
        return [...courses, ...shuffled(night, others)].map(alone);
      },
    },
  },
  bank: {
    what: 'audits a bank behind gateways after a rolling upgrade from 0.4.0 and kills of real processes',
    program: `${ava} --config .ci/ava-long.config.js ${bankFile}`,
    steps: () => [alone()],
  },
  mutants: {
    what: 'takes one rule out of the code at a time; a simulator or a test must notice',
    program: 'dist/test/verification/mutants/main.js',
    steps: () => mutantParts.map(alone),
    sample: { minutes: 2, steps: (night) => shuffled(night, mutantParts).map(alone) },
  },
  chaos: {
    what: 'breaks real processes, links and hosts',
    program: 'dist/test/system/chaos/main.js',
    async steps(night) {
      const { courses, scenarios } = await chaosLists();
      return [...scenarios, ...courses].map(({ name }) => alone(`--short --only ${name} ${smallSeed(night)}`));
    },
    sample: {
      minutes: 4,
      async steps(night) {
        const { courses, scenarios } = await chaosLists();
        // the black-box courses are few, and every second step is one of them
        const blackBox = oneByOne(night, courses).map((words) => `${words} --times 1 ${smallSeed(night)}`);
        const mixed = oneByOne(night, scenarios).flatMap((words, i) => [...blackBox.slice(i, i + 1), words]);
        return mixed.map((words) => alone(`--short ${words}`));
      },
    },
  },
  trials: {
    what: 'measures recovery, state transfer, idle traffic and floods against their limits',
    program: 'dist/test/system/trials/main.js',
    async steps({ share }) {
      const { trials } = await import('../dist/test/system/trials/list.js');
      return trials.map(({ name }) => alone(`${share < 1 ? '--short' : '--long'} --only ${name}`));
    },
    sample: {
      minutes: 1,
      async steps(night) {
        const { trials } = await import('../dist/test/system/trials/list.js');
        return oneByOne(night, trials).map((words) => alone(`--short ${words}`));
      },
    },
  },
  soak: {
    what: 'writes and removes durable objects through rolling restarts; memory and disk must stay level',
    program: 'dist/test/system/soak/main.js',
    steps: (night) => [alone(`--minutes ${scaled(60, night)}`)],
    sample: { minutes: 1, steps: () => [alone('--minutes 1 --size 20')] },
  },
  releases: {
    what: "tests each adapter with its package's last two releases",
    program: 'dist/test/actors/adapters/releases/main.js',
    needsRegistry: true,
    steps: () => [alone()],
    sample: {
      minutes: 0.5,
      async steps(night) {
        const { packages } = await import('../dist/test/actors/adapters/releases/packages.js');
        return oneByOne(night, packages).map(alone);
      },
    },
  },
  nest: {
    what: 'tries the package in new NestJS projects, on Node.js 20 and 22',
    program: 'dist/test/system/jest/nest/main.js',
    needsRegistry: true,
    steps: () => [alone()],
  },
  'dev-servers': {
    what: 'edits a module under the development servers of the newest Next.js and Vite',
    program: 'dist/test/system/dev-servers/main.js',
    needsRegistry: true,
    steps: () => [alone()],
  },
  bundlers: {
    what: "runs a job's module under the newest webpack, Next.js, esbuild and Vite",
    program: 'dist/test/system/bundlers/main.js',
    needsRegistry: true,
    steps: () => [alone()],
  },
  package: {
    what: 'installs the package from its file, its repository and its folder, and prints its size',
    program: '.ci/installed.mjs --tree --sources',
    hasNoOptions: true,
    needsRegistry: true,
    steps: () => [alone()],
  },
  coverage: {
    what: 'runs the first tier of test files, and writes their coverage to coverage/index.html',
    program: `.ci/node_modules/.bin/c8 ${ava}`,
    steps: () => [alone()],
    sample: { minutes: 0.5, steps: (night) => shuffled(night, testFiles('test')).map(alone) },
  },
};

/** The command and arguments that run a method in the repository's root. */
export function commandOf(name, args) {
  const { program, needsRegistry } = methods[name];
  const command = [process.execPath, ...program.split(' '), ...args];
  return needsRegistry ? command : inPrivateNetwork(command);
}

/** The methods as lines of a help text. */
export const methodsHelp = Object.entries(methods)
  .map(([name, { what }]) => `  ${name.padEnd(10)} ${what}`)
  .join('\n');
