/**
 * `npm run verify -- growth`: how packets, bytes and steps grow with the number of members, groups and nodes, counted in the simulator.
 *
 * Exit status: 0, 2 for a command line that makes no sense.
 */
import { jsonHelp, oneOf, readArgs } from '../../../bench/options.js';
import { openOutput, type Output } from '../../../bench/output.js';
import { exponentOf } from '../../../bench/fit.js';
import { formatTable } from '../../../bench/table.js';
import { countGroups } from './groups.js';
import { measure } from './measure.js';
import { countNodes } from './nodes.js';
import { countShards } from './shards.js';

const usage = `npm run verify -- growth [options]
  --only hosts           one of members, groups, nodes, and hosts of shards
  --quick                up to 32 members, 1,000 groups and 100 nodes only; without it, minutes and up to 12 GB of heap
${jsonHelp}
  --help`;

/** Counts by situation, then by what is counted. */
type Figures = Readonly<Record<string, object>>;

/** One direction in which a domain grows. */
interface Axis {
  readonly sizes: readonly number[];
  readonly quickMax: number;
  /** Exponents are those of the larger sizes: what does not depend on the size hides the rest in a small one. */
  readonly fittedFrom: number;
  readonly count: (size: number) => Figures;
}

const axes: Readonly<Record<string, Axis>> = {
  members: { sizes: [2, 4, 8, 16, 32, 64, 100], quickMax: 32, fittedFrom: 8, count: (size) => measure(size).counts },
  groups: { sizes: [1, 10, 100, 1000, 10_000], quickMax: 1000, fittedFrom: 100, count: countGroups },
  nodes: { sizes: [30, 100, 300, 1000], quickMax: 100, fittedFrom: 30, count: countNodes },
  hosts: { sizes: [30, 100, 300, 1000], quickMax: 100, fittedFrom: 30, count: countShards },
};

const titles: Readonly<Record<string, string>> = {
  one: 'one member sends, per multicast',
  all: 'all members send, per multicast',
  form: 'all groups form',
  burst: 'one multicast in each group',
  another: 'one more group forms',
  join: 'a node joins',
  leave: 'a node leaves',
  crash: 'a node crashes',
  oldest: 'the oldest node crashes',
  call: 'a call to a keyed actor',
  report: 'a report to the placement',
  move: 'a replica moves',
  idle: 'idle, per second',
  polled: 'idle on one machine, per second',
};

/** One count at all sizes. */
interface AckVector {
  readonly situation: string;
  readonly what: string;
  readonly counts: readonly number[];
  readonly exponent: number;
}

function ackVectorsOf({ count, fittedFrom }: Axis, name: string, sizes: readonly number[]): AckVector[] {
  const all = sizes.map((size) => {
    const from = performance.now();
    const figures = count(size);
    console.error(`${size} ${name} counted in ${((performance.now() - from) / 1000).toFixed(1)} s`);
    return { size, figures };
  });
  return Object.entries(all[0]?.figures ?? {}).flatMap(([situation, first]) =>
    Object.keys(first).map((what) => {
      const points = all.map(({ size, figures }) => ({
        size,
        count: Number(Reflect.get(figures[situation] ?? {}, what)),
      }));
      const exponent = exponentOf(points.filter(({ size }) => size >= fittedFrom));
      return { situation, what, counts: points.map((point) => point.count), exponent };
    }),
  );
}

function tableOf(name: string, sizes: readonly number[], ackVectors: readonly AckVector[]): string {
  const lines = ackVectors.map(({ situation, what, counts, exponent }, i) => [
    ackVectors[i - 1]?.situation === situation ? '' : (titles[situation] ?? situation),
    what,
    ...counts.map(short),
    Number.isNaN(exponent) ? '' : exponent.toFixed(2),
  ]);
  return formatTable([name, '', ...sizes.map(String), 'exponent'], lines, 2);
}

/** Three digits that count. */
function short(value: number): string {
  return value >= 100 || Number.isInteger(value) ? Math.round(value).toString() : value.toPrecision(3);
}

function main(args: string[]): number {
  let values;
  let output: Output;
  try {
    const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
    values = readArgs(args, { only: text, quick: flag, json: text, help: flag });
    if (values.only !== undefined) oneOf('only', values.only, Object.keys(axes));
    output = openOutput(values.json);
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n${usage}`);
    return 2;
  }
  if (values.help) {
    console.log(usage);
    return 0;
  }
  const { quick, only } = values;
  const chosen = Object.entries(axes).filter(([name]) => name === (only ?? name));
  const results = chosen.map(([name, axis]) => {
    const sizes = axis.sizes.filter((size) => !quick || size <= axis.quickMax);
    const ackVectors = ackVectorsOf(axis, name, sizes);
    output.say(`${tableOf(name, sizes, ackVectors)}\n\nexponents: of ${axis.fittedFrom} ${name} and more\n`);
    return [name, { sizes, rows: ackVectors }] as const;
  });
  output.write(Object.fromEntries(results));
  return 0;
}

process.exitCode = main(process.argv.slice(2));
