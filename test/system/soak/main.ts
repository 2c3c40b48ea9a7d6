/** `npm run verify -- soak`: see "The soak" in docs/internals/benchmarks.md. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MeasurementFailed } from '../../../bench/crew.js';
import { Domain } from '../../../bench/large/domain.js';
import { peakOf, type Usage } from '../../../bench/large/usage.js';
import { documents } from '../../../bench/large/work.js';
import { number, readArgs, UsageError } from '../../../bench/options.js';
import { mean } from '../../../bench/statistics.js';
import { faultsOf, levelMinutesMin, recipeLimits } from './verdict.js';

const help = `Writes and removes durable objects through rolling restarts. Memory and disk must stay level, and fit the Kubernetes recipe.

npm run verify -- soak [options]

  --minutes 60           growth is judged from ${levelMinutesMin} on
  --size 200             megabytes of objects
  --help`;

const spec = {
  minutes: { type: 'string', default: '60' },
  size: { type: 'string', default: '200' },
  help: { type: 'boolean' },
} as const;

/** The time between two rolling restarts. */
const pauseMillis = 120_000;

async function restartInTurn(domain: Domain): Promise<void> {
  for (const index of domain.hosts) {
    await domain.at(index).call('leaveDomain', null);
    await domain.deployment.kill([index]);
    await domain.deployment.launch(index);
    await domain.settled();
  }
}

async function runQuarter(domain: Domain, millis: number, restarts: boolean): Promise<Usage[]> {
  for (const end = performance.now() + millis; performance.now() < end;) {
    if (restarts) await restartInTurn(domain);
    await sleep(Math.max(0, Math.min(pauseMillis, end - performance.now())));
    // rejects if a process has ended, or a call has failed
    await domain.settled();
  }
  const samples = domain.samples.splice(0);
  const spell = (what: keyof Usage): string =>
    `${what} ${mean(samples.map((sample) => sample[what])).toFixed(0)} MB, at most ${peakOf(samples, what).toFixed(0)}`;
  console.log(`a quarter ${restarts ? 'with' : 'without'} restarts: ${spell('memory')}; ${spell('disk')}`);
  return samples;
}

async function soak(domain: Domain, minutes: number): Promise<void> {
  const limits = recipeLimits();
  const quarters: Usage[][] = [];
  await domain.at().call('beginChurn', null);
  // restarts would hide a leak
  for (const restarts of [true, false, false, true])
    quarters.push(await runQuarter(domain, (60_000 * minutes) / 4, restarts));
  console.log(`${await domain.at().call('endLoad', null)} objects were replaced`);
  const faults = faultsOf(quarters, limits, minutes);
  const count = await domain.at().call('count', null);
  if (count !== domain.setup.keys) faults.push(`${count} objects are left instead of ${domain.setup.keys}`);
  if (faults.length > 0) throw new MeasurementFailed(faults.join('; '));
}

try {
  const values = readArgs(process.argv.slice(2), spec);
  const minutes = number('minutes', values.minutes, 0.1, 24 * 60, false);
  const setup = { ...documents(number('size', values.size, 1, 20_000, true)), hasTimers: true };
  if (values.help) console.log(help);
  else await Domain.with(setup, 3, (domain) => soak(domain, minutes));
} catch (error) {
  if (!(error instanceof UsageError || error instanceof MeasurementFailed)) throw error;
  console.error(`error: ${error.message}`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
