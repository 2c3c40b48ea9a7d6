/**
 * The methods of docs/internals/verification.md. `npm run verify` starts any of them.
 *
 * A method has:
 * - `what`: its line in the help.
 * - `program`: the script that Node.js runs, with its fixed arguments.
 * - `needsRegistry`: it installs packages. All other methods run in a private network.
 * - `hasNoOptions`: its program takes none, not even `--help`.
 * - `variants`: returns the options with which the hunt runs it. Without them the hunt leaves it out.
 * - `playsSeeds`: it takes `--seed`, `--seeds` and `--stop`, and calls `announce` of test/harness/command-line.ts.
 * - `isAlone`: it runs in real time, so nothing runs beside it.
 * - `isOpenEnded`: nobody knows how long a run takes. So it ends with the budget, and does not count as a hang.
 * - `hangMinutes`: a seed or a run that takes longer hangs; default 10.
 * - `replay`: finds options in its output that repeat a failure better than the seed does.
 */
import { randomInt } from 'node:crypto';
import { readdirSync } from 'node:fs';

/** Leaves room for the seeds that follow it, also in programs whose seeds have 32 bits. */
export const freshSeed = () => randomInt(1, 2 ** 31);

/** A simulator of whole nodes, or of the protocol. */
function simulator(folder, what, variants = ['', '--voters']) {
  return { what, program: `dist/test/${folder}/main.js`, playsSeeds: true, variants: () => variants };
}

/** The options for each black-box course and each scenario that this machine can play. Prints why it cannot play others. */
export async function chaosVariants() {
  const { courses } = await import('../dist/test/system/chaos/black-box/courses.js');
  const { scenarios } = await import('../dist/test/system/chaos/scenarios.js');
  const noHosts = (await import('../dist/test/system/chaos/hosts.js')).whyNoHosts();
  const reasons = new Set();
  const isPlayable = ({ onHosts, whyNot }) => {
    const why = (onHosts && noHosts) || whyNot?.();
    if (why) reasons.add(why);
    return !why;
  };
  const optionsOf = ({ name }) => `--short --only ${name} --seed ${freshSeed()}`;
  const playable = scenarios.filter(isPlayable).map(optionsOf);
  for (const why of reasons) console.log(`chaos leaves scenarios out: ${why}`);
  return { courses: noHosts ? [] : courses.map((course) => `${optionsOf(course)} --times 1`), scenarios: playable };
}

/** These files take longer than a budget, so their tests run one by one. */
const coursesByFile = {
  'dist/test/system/chaos/objects.long.js': [
    'memory*stall',
    'disk*stall',
    'memory*deploys',
    'disk*deploys',
    'blackout',
  ],
  'dist/test/system/chaos/sharding.long.js': [
    'memory*nine',
    'disk*nine',
    'memory*roll',
    'disk*roll',
    'SIGKILL',
    'SIGTERM',
  ],
};
const bankFile = 'dist/test/system/bank/bank.long.js';
const longAva = 'node_modules/.bin/ava --config .ci/ava-long.config.js';

/** The options for each of those courses, and for each other file `*.long.ts`. */
export function longVariants() {
  const courses = Object.entries(coursesByFile).flatMap(([file, titles]) =>
    ['TCP', 'UDP', 'NATS'].flatMap((over) => titles.map((title) => `${file} --match=${over}*${title}*`)),
  );
  const files = readdirSync('test', { recursive: true })
    .filter((file) => file.endsWith('.long.ts'))
    .map((file) => `dist/test/${file.replace(/ts$/, 'js')}`)
    .filter((file) => file !== bankFile && !(file in coursesByFile));
  return { courses, files: [...files, 'dist/test/system/chaos/objects.long.js --match=memos*'] };
}

/** The hunt gives the methods their first turns in this order. */
export const methods = {
  objects: simulator(
    'verification/objects',
    'calls and watches objects whose methods use chance, clocks and I/O, under faults and deploys',
  ),
  methods: simulator(
    'verification/methods',
    'generates methods that call objects, and interrupts, repeats and retries them at each point',
    ['--family classics', '--family smallest', '--points 1000'],
  ),
  transactions: simulator(
    'verification/transactions',
    'generates atomic and ordinary methods that append to lists, under faults; seeks cycles in the history',
  ),
  shards: simulator('verification/shards', 'runs random keyed actors whose shards move, under faults'),
  composing: simulator(
    'verification/composing',
    'runs random groups that send to each other and keep timers, under faults',
  ),
  sim: simulator(
    'verification/simulation',
    'simulates the protocol core under crashes, partitions, stalls and bad networks',
    ['--workers 1', '--workers 1 --voters', '--workers 1 --twice 1000'],
  ),
  history: simulator(
    'verification/history',
    'simulates deployments under faults, and judges only what callers were told',
    ['', '--setup dynamic', '--leases', '--leases --setup dynamic'],
  ),
  durable: simulator('verification/durable', 'simulates whole nodes that lose processes, power and disks'),
  programs: simulator('actors/testkit/programs', 'runs random programs over the public API'),
  cuts: simulator('verification/partitions', 'simulates groups that go on at both sides of a partition'),
  deploys: simulator(
    'verification/deploys',
    'deploys changed functions under load and kills, with versions and without',
  ),
  toolkit: simulator(
    'actors/toolkit/faults',
    'puts maps, locks, jobs and limits under faults, simulated or with --real processes',
    [''],
  ),
  fuzz: {
    what: 'feeds damaged and random input to every parser',
    program: 'dist/test/verification/fuzz/main.js',
    replay: /--only \S+ --input \S+/,
    async variants() {
      const { targets } = await import('../dist/test/verification/fuzz/targets.js');
      return targets.map(({ name }) => `--only ${name} --seed ${freshSeed()} --seconds 10`);
    },
  },
  chaos: {
    what: 'breaks real processes, links and hosts',
    program: 'dist/test/system/chaos/main.js',
    isAlone: true,
    variants: async () => Object.values(await chaosVariants()).flat(),
  },
  long: {
    what: 'runs the test files *.long.ts, or those of them that you name',
    program: longAva,
    isAlone: true,
    isOpenEnded: true,
    variants: () => Object.values(longVariants()).flat(),
  },
  bank: {
    what: 'audits a bank behind gateways after an upgrade from the last release and kills of real processes',
    program: `${longAva} ${bankFile}`,
    isAlone: true,
    variants: () => [''],
  },
  explore: {
    what: 'model-checks a small group, with --deployment a deployment from its cold boot, with --lease the lease rule',
    program: 'dist/test/verification/explorer/main.js',
    isOpenEnded: true,
  },
  splits: {
    what: 'tries every order of events in models of a group that splits, with all rules and without each',
    program: 'dist/test/verification/splits/main.js',
    isOpenEnded: true,
  },
  commits: {
    what: 'tries every order of events in a model of transactions, with all rules and without each',
    program: 'dist/test/verification/transactions/model/main.js',
    isOpenEnded: true,
  },
  mutants: {
    what: 'takes one rule out of the code at a time; a test must notice',
    program: 'dist/test/verification/mutants/main.js',
  },
  growth: {
    what: 'counts how packets and steps grow with members, groups and nodes',
    // one heap holds 1,000 hosts, and each of these knows all others
    program: '--max-old-space-size=12288 dist/test/verification/growth/main.js',
  },
  trials: {
    what: 'measures recovery, state transfer, idle traffic and floods against their limits',
    program: 'dist/test/system/trials/main.js',
  },
  soak: {
    what: 'writes and removes durable objects through rolling restarts; memory and disk must stay level',
    program: 'dist/test/system/soak/main.js',
  },
  reproduce: {
    what: 'compares the traces of the same seeds on two versions of Node.js',
    program: 'dist/test/verification/reproduction/main.js',
    needsRegistry: true,
  },
  releases: {
    what: "tests each adapter with its package's last two releases",
    program: 'dist/test/actors/web/adapters/releases/main.js',
    needsRegistry: true,
  },
  nest: {
    what: 'tries the package in new NestJS projects',
    program: 'dist/test/system/jest/nest/main.js',
    needsRegistry: true,
  },
  'dev-servers': {
    what: 'edits a module under the development servers of the newest Next.js and Vite',
    program: 'dist/test/system/dev-servers/main.js',
    needsRegistry: true,
  },
  bundlers: {
    what: "runs a job's module under the newest webpack, Next.js, esbuild and Vite",
    program: 'dist/test/system/bundlers/main.js',
    needsRegistry: true,
  },
  package: {
    what: 'installs the package from its file, its repository and its folder, and prints its size',
    program: '.ci/installed.mjs --tree --sources',
    hasNoOptions: true,
    needsRegistry: true,
  },
  coverage: {
    what: 'runs `npm test`, with its options, and writes the coverage to coverage/index.html',
    program: '.ci/node_modules/.bin/c8 node .ci/check.mjs',
    needsRegistry: true,
  },
};
