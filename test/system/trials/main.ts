/**
 * The acceptance trials' entry: `npm run verify -- trials [--only NAME]... [--long|--short] [--json]`.
 *
 * Exit status: 0 if every bar is met, 1 if one is missed or a trial did not come to its end, 2 for a command line that
 * makes no sense. Traces and logs are kept, and their folder named, only if something went wrong.
 */
import { cpus, loadavg, totalmem } from 'node:os';
import { named, readCommandLine, understood } from '../../harness/command-line.js';
import { openStage } from '../../harness/stage.js';
import { trials } from './list.js';
import { lineOf, reportTo, tableOf, type Figure, type Length, type Trial } from './trial.js';

/** A trial hangs if it reports no figure for so long. */
const silentMinutesMax = 20;

const usage = `npm run verify -- trials [--only NAME]... [--long|--short] [--json]
${trials.map(({ name, shows }) => `  ${name.padEnd(12)}${shows}`).join('\n')}`;

async function runTrial(trial: Trial, length: Length, say: (line: string) => void): Promise<Figure[]> {
  say(`\n${trial.name}: ${trial.shows}`);
  const figures: Figure[] = [];
  let watchdog: NodeJS.Timeout | undefined;
  const hung = new Promise<never>((_, reject) => {
    watchdog = setTimeout(reject, 60_000 * silentMinutesMax, new Error(`no figure for ${silentMinutesMax} minutes`));
  });
  const report = reportTo(trial.name, (figure) => {
    watchdog?.refresh();
    figures.push(figure);
    say(lineOf(figure));
  });
  const stage = openStage(trial.name);
  const from = performance.now();
  try {
    await Promise.race([trial.run(stage, report, length), hung]);
  } catch (error) {
    report.must('comes to its end', false, error instanceof Error ? error.message : String(error));
  }
  clearTimeout(watchdog);
  report.measure('time', `${((performance.now() - from) / 1000).toFixed(1)} s`);
  const failed = figures.some(({ ok }) => !ok);
  stage.clear(failed);
  if (failed) say(`traces and logs: ${stage.folder}`);
  return figures;
}

async function main(): Promise<number> {
  const { values } = readCommandLine(usage, {
    only: { type: 'string', multiple: true },
    long: { type: 'boolean' },
    short: { type: 'boolean' },
    json: { type: 'boolean' },
    help: { type: 'boolean' },
  });
  const { short, json } = values;
  const chosen = understood(usage, () => {
    if (values.long && short) throw new Error('either --long or --short');
    return named(trials, values.only);
  });
  const say = (line: string) => (json ? console.error : console.log)(line);
  const { model = 'unknown' } = cpus()[0] ?? {};
  const memory = (totalmem() / 2 ** 30).toFixed(0);
  const machine = `${cpus().length} x ${model.trim()}, ${memory} GB, Node ${process.version}`;
  say(`${machine}, load ${(loadavg()[0] ?? NaN).toFixed(1)}`);
  const figures: Figure[] = [];
  for (const trial of chosen) figures.push(...(await runTrial(trial, short ? 'short' : 'long', say)));
  say(`\n${tableOf(figures)}`);
  const missed = figures.filter(({ ok }) => !ok).length;
  say(`\n${missed === 0 ? 'every bar is met' : `${missed} missed`}`);
  if (json) console.log(JSON.stringify({ machine, missed, figures }));
  return missed === 0 ? 0 : 1;
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
process.exit(await main());
