/**
 * What `npm run nightly` runs. It takes some five hours on two cores. Words after `--` choose steps by name. A failure
 * prints the command that replays it.
 *
 * - The simulator plays seeds that nobody has played before, so many that each rare moment of the protocol has to come
 *   about. It plays some of them twice and on two versions of Node.js, which have to give the same traces.
 * - Domains with durable groups lose processes, power and disks.
 * - Groups go on at both sides of random cuts.
 * - Random programs use the public API. Deployments keep one history, as their callers see it.
 * - The simulator, its variants and the programs also run with stated voters.
 * - The tools meet faults, jobs that compute or crash their processes, and deploys with other options.
 * - The explorer searches its small worlds and its deployments, and every mutant runs.
 * - The fuzzers try all parsers.
 * - New NestJS projects test, build and run a service with the packed library, on Node.js 20 and 22.
 * - Ten minutes of everything run with real processes.
 */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
/** The number of seeds, the same as `seedsToMark` in test/simulation/statistics.ts. */
const seeds = 3000;
const twice = 1000;
// one second has more seeds of its own than a night plays, so no two nights share any
const first = String(Math.floor(Date.now() / 1000) * 10_000);

/** The bounds of `npm run explore -- --deployment`. */
const deployments = [
  '--faults 3',
  '--whole-boot --faults 2 --hasty 1',
  '--folders --faults 2',
  '--minimum-nodes 2 --faults 2',
  '--machines 2 --faults 3 --crashes 3 --hasty 1',
  '--machines 5 --whole-boot --faults 1',
];

const steps = [
  ['sim', 'simulation', '--seed', first, '--seeds', String(seeds)],
  ['twice', 'simulation', '--seed', first, '--seeds', String(twice), '--twice'],
  ['sim-voters', 'simulation', '--voters', '--seed', first, '--seeds', String(seeds)],
  ['durable', 'durable', '--seed', first, '--seeds', String(seeds)],
  ['durable-voters', 'durable', '--voters', '--seed', first, '--seeds', String(twice)],
  ['cuts', 'cuts', '--seed', first, '--seeds', String(twice)],
  ['cuts-voters', 'cuts', '--voters', '--seed', first, '--seeds', String(twice)],
  ['history', 'history', '--excuse-amnesia', '--seed', first, '--seeds', String(twice)],
  ['history-minimum', 'history', '--excuse-amnesia', '--setup', 'minimum', '--seed', first, '--seeds', String(twice)],
  ['programs', 'testkit/programs', '--seed', first, '--seeds', String(3 * seeds)],
  ['voters', 'testkit/programs', '--voters', '--seed', first, '--seeds', String(seeds)],
  ['tools', 'toolkit/faults', '--seed', first, '--seeds', '100'],
  ['tools-real', 'toolkit/faults', '--real', '24'],
  ['reproduce', 'reproduction', '--seed', first, '--seeds', String(twice)],
  ['explore', 'explorer', '--joins', '1', '--crashes', '1'],
  ['explore-voters', 'explorer', '--joins', '1', '--crashes', '1', '--quick-votes', '--voters'],
  ['explore-mutants', 'explorer', '--mutants'],
  ...deployments.map((words) => ['deployment', 'explorer', '--deployment', ...words.split(' ')]),
  ['deployment-mutants', 'explorer', '--deployment', '--mutants'],
  ['mutants', 'mutants'],
  ['fuzz', 'fuzz', '--seconds', '300'],
  ['nest', 'jest/nest'],
  ['chaos', 'chaos', '--short'],
  ['soak', 'trials', '--only', 'soak'],
];

function run(folder, args) {
  const child = spawn(process.execPath, [`dist/test/${folder}/main.js`, ...args], { stdio: 'inherit' });
  return new Promise((resolve) => child.on('close', resolve));
}

const chosen = process.argv.slice(2);
const unknown = chosen.find((word) => !steps.some(([name]) => name === word));
if (unknown !== undefined) {
  console.error(`${unknown} is no step: choose from ${[...new Set(steps.map(([name]) => name))].join(', ')}`);
  process.exit(2);
}
const failed = [];
for (const [name, folder, ...args] of steps) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  console.log(`\n${name}: ${folder} ${args.join(' ')}`);
  if ((await run(folder, args)) !== 0) failed.push(name);
}
console.log(failed.length > 0 ? `\nfailed: ${failed.join(', ')}` : '\nall is well');
if (failed.length > 0) process.exitCode = 1;
