/** The command `comparing`: the rates of actors whose replicas compare themselves, in turns with actors that do not. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { perform } from '../command.js';
import { commandLine, jsonHelp, number, readArgs } from '../options.js';
import { privateNetwork } from '../processes.js';
import { startRemote } from '../remote.js';
import { median, summary } from '../statistics.js';
import { formatTable } from '../table.js';
import type { ComparingNode, Load } from './node.js';

const help = `Measures the default in turns with compare: false, on three processes and 100,000 keys.

${commandLine('comparing')} [options]

  --rounds 3             measurements of each rate
  --seconds 10           length of a measurement, after one that warms up
${jsonHelp}
  --help
`;

const spec = {
  rounds: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '10' },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

const loads: readonly Load[] = ['multicasts', 'sends', 'keyed asks', 'keyed asks on disk'];

/** The sides take turns of so many milliseconds, since a machine's speed changes from second to second. */
const turnMillis = 50;

/** What one side has done with one load. */
interface Tally {
  count: number;
  millis: number;
  /** The processor time of all its processes in its own turns. */
  ownMicros: number;
  /** The same with the other side's turns. A sweep goes on in those, and so counts twice. */
  micros: number;
}

/** Each side has processes of its own. */
function startSide(compare: boolean) {
  const assignment = { ...privateNetwork(), directory: mkdtempSync(join(tmpdir(), 'comparing-')), compare };
  const start = (i: number) =>
    startRemote<ComparingNode>(`process ${i}`, new URL('node.js', import.meta.url), assignment);
  const crew = [start(0), start(1), start(2)] as const;
  const micros = async () => (await Promise.all(crew.map((node) => node.call('micros', null)))).reduce((a, b) => a + b);
  return { ...assignment, crew, micros, tally: { count: 0, millis: 0, ownMicros: 0, micros: 0 } };
}

/** The tallies with and without comparing. */
async function talliesOf(load: Load, millis: number): Promise<[Tally, Tally]> {
  const sides = [startSide(true), startSide(false)] as const;
  try {
    await Promise.all(sides.flatMap(({ crew }) => crew.map((node) => node.call('run', { load, millis }))));
    for (const { tally, micros } of sides) tally.micros -= await micros();
    while (sides[0].tally.millis < millis)
      for (const { crew, tally, micros } of sides) {
        tally.ownMicros -= await micros();
        // each process calls in turn, since the sequencer's calls are cheaper
        for (const node of crew) {
          const turn = await node.call('run', { load, millis: Math.min(millis, turnMillis) });
          tally.count += turn.count;
          tally.millis += turn.millis;
        }
        tally.ownMicros += await micros();
      }
    for (const { tally, micros } of sides) tally.micros += await micros();
    return [sides[0].tally, sides[1].tally];
  } finally {
    await Promise.all(sides.flatMap(({ crew }) => crew.map((node) => node.kill())));
    for (const { directory } of sides) rmSync(directory, { recursive: true });
  }
}

function rowOf(load: Load, rounds: readonly (readonly [Tally, Tally])[]): string[] {
  const ratioOf = (cost: 'millis' | 'ownMicros' | 'micros'): string => {
    const ratio = summary(rounds.map(([on, off]) => on.count / on[cost] / (off.count / off[cost])));
    return `${ratio.median.toFixed(2)} (${ratio.least.toFixed(2)} - ${ratio.most.toFixed(2)})`;
  };
  return [
    load,
    median(rounds.map(([on]) => (1000 * on.count) / on.millis)).toFixed(0),
    ratioOf('millis'),
    ratioOf('ownMicros'),
    ratioOf('micros'),
  ];
}

/** Runs the measurement. Resolves with the exit status. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'comparing',
    help,
    readPlan(given: readonly string[]) {
      const values = readArgs(given, spec);
      const plan = {
        rounds: number('rounds', values.rounds, 1, 15, true),
        millis: 1000 * number('seconds', values.seconds, 0.01, 10, false),
      };
      return values.help ? null : { plan, json: values.json };
    },
    subject: ({ rounds }) => `3 processes on loopback, ${rounds} rounds`,
    parts: ({ rounds }) => rounds,
    async measure({ rounds, millis }, to) {
      const figures = loads.map((load) => ({ load, tallies: [] as [Tally, Tally][] }));
      for (let round = 0; round < rounds; round++, to.done())
        for (const { load, tallies } of figures) tallies.push(await talliesOf(load, millis));
      const rows = figures.map(({ load, tallies }) => rowOf(load, tallies));
      return {
        tables: formatTable(
          ['', 'a second', 'of compare: false', 'for equal processor time', 'with idle turns'],
          rows,
          1,
        ),
        figures,
        isPartial: false,
      };
    },
  });
}
