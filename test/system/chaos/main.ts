/**
 * `npm run verify -- chaos [--only NAME]... [--minutes M] [--short] [--times N] [--seed S] [--json]`: what goes wrong with real processes on
 * real networks, and what comes of it, as a table, or as one JSON object.
 *
 * The scenarios `history-*` treat the library as a black box: see `black-box/run.ts`. `--seed` gives their first seed.
 *
 * Exit status: 0 if nothing was violated, 1 if something was, 2 for a command line that makes no sense.
 */
import { cpus, totalmem } from 'node:os';
import { openProgress } from '../../../actors/operations/cli/progress.js';
import { named, readCommandLine, understood } from '../../harness/command-line.js';
import { openStage } from '../../harness/stage.js';
import { Tally as ExcuseTally } from '../../verification/excusing/tally.js';
import { excuses } from '../../verification/history/excuses.js';
import { courses } from './black-box/courses.js';
import { playSeeds, tallyTable, type Tally } from './black-box/series.js';
import { corosyncVersion, killCorosync } from './corosync.js';
import { whyNoHosts } from './hosts.js';
import { inMB, inWords, play, short, type Length, type Row } from './play.js';
import type { Scenario } from './scenario.js';
import { scenarios } from './scenarios.js';

/** All scenarios together take so long, each its part: of that, so much is left when traces are checked. */
const minutesDefault = 60;
const played = 0.85;

const usage = `npm run verify -- chaos [--only NAME]... [--minutes M] [--short] [--times N] [--seed S] [--json]
${[...scenarios, ...courses].map(({ name, did }) => `  ${name.padEnd(24)}${did}`).join('\n')}`;

function tableOf(rows: readonly Row[]): string {
  const lines = rows.map(({ scenario, times, silence, view, violations, memory }) =>
    [
      scenario.name,
      scenario.did,
      times,
      inWords(silence),
      inWords(view),
      violations.length,
      (memory / 1e6).toFixed(0),
    ].join(' | '),
  );
  return [
    '| scenario | what was done | times | silence, ms: median / longest | new view, ms: median / longest | violations | memory, MB |',
    '|---|---|---|---|---|---|---|',
    ...lines.map((line) => `| ${line} |`),
  ].join('\n');
}

/** The row of corosync, if it can be had; prints why if not. */
async function playCorosync(times: number, why: string | null, tell: (line: string) => void): Promise<string | null> {
  const version = corosyncVersion();
  if (version === null || why !== null) {
    tell(`- corosync: not played: ${why ?? 'it is not installed (Debian: apt-get install corosync)'}`);
    return null;
  }
  const stage = openStage('chaos-corosync');
  try {
    const millis = (await killCorosync(stage, times)).sort((a, b) => a - b);
    const [median = NaN, most = NaN] = [millis[millis.length >> 1], millis.at(-1)];
    tell(`  corosync ${version}: ${times} times, new membership after ${median} / ${most} ms`);
    const did =
      'SIGKILL of one of three, each on a host, as it is configured by default; until both others have the new membership';
    return `| corosync ${version} | ${did} | ${times} | | ${median} / ${most} | | |`;
  } finally {
    stage.clear(false);
  }
}

async function playOne(scenario: Scenario, length: Length, tell: (line: string) => void): Promise<Row | null> {
  const stage = openStage(`chaos-${scenario.name}`);
  let row: Row | null = null;
  try {
    [row] = (await play(stage, [scenario], length)) as [Row];
    const { silence, view, violations, memory, growth, deliveries, load } = row;
    tell(
      `${violations.length === 0 ? '✔' : '✘'} ${scenario.name}: ${row.times} times, silence ${inWords(silence)} ms, ` +
        `${view ? `new view ${inWords(view)} ms, ` : ''}${deliveries} deliveries, ` +
        `${inMB(memory)}${growth > 0 ? `, ${inMB(growth)} more at the end` : ''} (load ${load.toFixed(1)})`,
    );
    for (const line of [...row.live, ...violations]) tell(`    ${line}`);
  } catch (error) {
    tell(`✘ ${scenario.name}: ${error instanceof Error ? error.message : String(error)}`);
  }
  const isWell = row?.violations.length === 0;
  if (!isWell) tell(`    traces and logs: ${stage.folder}`);
  stage.clear(!isWell);
  return row;
}

async function main(): Promise<number> {
  const { values: options } = readCommandLine(usage, {
    only: { type: 'string', multiple: true },
    short: { type: 'boolean' },
    minutes: { type: 'string', default: String(minutesDefault) },
    times: { type: 'string', default: 'Infinity' },
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
    json: { type: 'boolean' },
    help: { type: 'boolean' },
  });
  const { chosen, minutes, timesMax, seed } = understood(usage, () => {
    const found = {
      chosen: named([...scenarios, ...courses], options.only),
      seed: Number(options.seed),
      minutes: Number(options.minutes),
      timesMax: Number(options.times),
    };
    if (!(found.minutes >= 0)) throw new Error(`--minutes: ${options.minutes} is not a number`);
    if (!(found.timesMax >= 1)) throw new Error(`--times: ${options.times} is not a number of at least 1`);
    if (!/^\d+$/.test(options.seed)) throw new Error(`--seed: ${options.seed} is not a whole number`);
    return found;
  });
  const why = whyNoHosts();
  const shares = scenarios.reduce((sum, { share = 1 }) => sum + share, courses.length);
  const lengthOf = ({ share = 1 }: Pick<Scenario, 'name' | 'share'>): Length =>
    options.short
      ? { ...short, timesMax }
      : { isLong: true, millis: (minutes * 60_000 * played * share) / shares, timesMax };
  const rows: Row[] = [];
  const tallies: Tally[] = [];
  const excused = new ExcuseTally(excuses);
  let failed = 0;
  const progress = openProgress(chosen.length);
  const tell = (line: string): void => progress.say(line, options.json ? process.stderr : process.stdout);
  for (const [i, scenario] of chosen.entries()) {
    progress.to(i, scenario.name);
    const whyNot = 'members' in scenario ? ((scenario.onHosts ? why : null) ?? scenario.whyNot?.() ?? null) : why;
    if (whyNot !== null) {
      tell(`- ${scenario.name}: not played: ${whyNot}`);
      failed += 1;
      continue;
    }
    if (!('members' in scenario)) {
      const tally = await playSeeds(scenario, { seed }, lengthOf(scenario), excused, tell);
      tallies.push(tally);
      if (tally.violations.length > 0) failed += 1;
      continue;
    }
    const row = await playOne(scenario, lengthOf(scenario), tell);
    if (row) rows.push(row);
    if (row?.violations.length !== 0) failed += 1;
  }
  const peer = options.only ? null : await playCorosync(Math.min(timesMax, options.short ? 1 : 5), why, tell);
  if (tallies.length > 0) for (const line of excused.summary()) tell(line);
  progress.close();
  const table = [tableOf(rows), ...(peer === null ? [] : [peer])].join('\n');
  const tables = [...(rows.length > 0 ? [table] : []), ...(tallies.length > 0 ? [tallyTable(tallies)] : [])];
  const machine = `${cpus().length} cores (${cpus()[0]?.model.trim() ?? 'unknown'}), ${(totalmem() / 2 ** 30).toFixed(0)} GiB, Node.js ${process.version}, Linux.`;
  if (options.json) {
    const told = rows.map(({ scenario: { name, did }, ...row }) => ({ name, did, ...row }));
    console.log(JSON.stringify({ machine, rows: told, histories: tallies }));
  } else console.log(`\n${[...tables, machine].join('\n\n')}`);
  return failed === 0 ? 0 : 1;
}

// stages are cleared when this process exits, hosts and processes with them
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
process.exitCode = await main();
