/**
 * The steps of `npm run release-check`, in their order. A step has the `minutes` that it takes on two idle cores, and:
 * - `jobs`: returns what it runs, one after the other. With `isDrawn` it begins no job after its minutes.
 * - or `searches`: the methods that share its minutes. This step comes last, and gives up the time that others overran.
 */
import { readFileSync } from 'node:fs';
import { chaosVariants, freshSeed, longVariants, methods } from './methods.mjs';
import { inPrivateNetwork } from './network.mjs';
import { jobOf } from './runner.mjs';
import { shuffled } from './search.mjs';

/** All jobs stop then. Two more minutes are for the build. */
export const minutesMax = 88;
/** The search begins no seed in so many minutes before that, so that its last seeds can finish. */
export const minutesSpare = 3;

const lastRelease = () => /^\| [\d.]+ \| `(\w+)`/m.exec(readFileSync('CONTRIBUTING.md', 'utf8'))[1];
const jobsOf = (name, variants) => variants.map((options) => jobOf(name, options));

/** `--deployment --faults 3` is missing: it alone takes over a quarter of an hour. */
const worlds = [
  '--joins 1 --crashes 1',
  '--joins 1 --crashes 1 --quick-votes --voters',
  '--mutants',
  '--deployment --whole-boot --faults 2 --hasty 1',
  '--deployment --folders --faults 2',
  '--deployment --folders --rejects --faults 2',
  '--deployment --machines 2 --faults 3 --crashes 3 --hasty 1',
  '--deployment --machines 5 --whole-boot --faults 1',
  '--deployment --mutants',
  '--lease --changes 3',
  '--lease --changes 3 --any-quorum',
  '--lease --length 3',
  '--lease --mutants',
];

export const steps = {
  tests: {
    minutes: 45,
    // as in CI, a skipped test fails
    jobs: () => [{ title: 'npm test -- --all', command: 'env CI=true npm test -- --all'.split(' '), hangMinutes: 60 }],
  },
  upgrade: {
    minutes: 4,
    jobs: () => [jobOf('bank'), { ...jobOf('long', 'dist/test/system/processes/rolling.long.js'), isOpenEnded: false }],
  },
  chaos: {
    minutes: 2,
    isDrawn: true,
    async jobs() {
      const { courses, scenarios } = await chaosVariants();
      if (courses.length === 0) throw new Error('the step chaos needs Linux, root, and the packages of .ci/packages');
      return jobsOf('chaos', [shuffled(courses)[0], ...shuffled(scenarios)]);
    },
  },
  long: {
    minutes: 4,
    isDrawn: true,
    jobs() {
      const { courses, files } = longVariants();
      return jobsOf('long', [shuffled(courses)[0], ...shuffled(files)]);
    },
  },
  models: {
    minutes: 2,
    isDrawn: true,
    // the first job runs to its end, so it is a short one
    jobs: () => [
      jobOf('commits', 'without'),
      ...shuffled([...jobsOf('explore', worlds), jobOf('splits'), jobOf('commits')]),
    ],
  },
  mutants: {
    minutes: 4,
    jobs: () => [jobOf('mutants', `--changed ${lastRelease()} --seed ${freshSeed()} --minutes 4`)],
  },
  packages: {
    minutes: 5,
    async jobs() {
      const { packages } = await import('../dist/test/actors/web/adapters/releases/packages.js');
      const adapter = jobOf('releases', `--only ${shuffled(packages)[0].name}`);
      return [jobOf('package'), shuffled([adapter, jobOf('nest'), jobOf('dev-servers'), jobOf('bundlers')])[0]];
    },
  },
  bench: {
    minutes: 4,
    jobs() {
      const title = 'npm run bench -- release --quick';
      return [{ title, command: inPrivateNetwork(title.split(' ')), isShown: true }];
    },
  },
  seeds: {
    minutes: 14,
    searches: Object.keys(methods).filter((name) => methods[name].variants && !methods[name].isAlone),
  },
};
