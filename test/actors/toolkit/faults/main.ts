/** The long form of the tools' tests under faults. `--help` says what can be chosen. */
import { announce, readCommandLine, understood, wholeNumber } from '../../../harness/command-line.js';
import { openStage } from '../../../harness/stage.js';
import { violationsIn } from './checkers.js';
import type { Fact } from './facts.js';
import { playReal } from './real.js';
import { simulate } from './simulated.js';

const usage = `npm run verify -- toolkit [options]
  --seeds N      so many simulated runs, default 100
  --seed N       the first seed, default 1
  --real N       so many faults of real processes instead
  --stop         ends at the first violation
  --help`;

const { values } = readCommandLine(usage, {
  seeds: { type: 'string', default: '100' },
  seed: { type: 'string', default: '1' },
  real: { type: 'string' },
  stop: { type: 'boolean', default: false },
});
const numberOf = (name: 'seeds' | 'seed' | 'real') => understood(usage, () => wholeNumber(name, values[name] ?? ''));

async function passes(title: string, replay: string, run: Promise<Fact[]>): Promise<boolean> {
  const violations = await run.then(violationsIn, (error: unknown) => [String(error)]);
  if (violations.length === 0) console.log(`✔ ${title}: ${(await run).length} facts`);
  else {
    console.log(`✘ ${title}\n  ${violations.join('\n  ')}\nreplay: npm run verify -- toolkit ${replay}`);
    process.exitCode = 1;
  }
  return violations.length === 0;
}

if (values.real === undefined) {
  const first = numberOf('seed');
  for (let seed = first; seed < first + numberOf('seeds'); seed++) {
    announce(seed);
    if (!(await passes(`seed ${seed}`, `--seed ${seed} --seeds 1`, simulate(seed))) && values.stop) break;
  }
} else {
  const count = numberOf('real');
  const stage = openStage('tools');
  stage.clear(!(await passes(`${count} faults in ${stage.folder}`, `--real ${count}`, playReal(stage, count))));
}
