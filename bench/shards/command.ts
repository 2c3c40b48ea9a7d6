/** The command `shards`: what sharded actors cost, and what more machines buy. */
import { perform } from '../command.js';
import { exponentOf } from '../fit.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs } from '../options.js';
import { defaultModules } from '../peers/command.js';
import { median, ratios } from '../statistics.js';
import { formatTable } from '../table.js';
import { missingForRedis } from '../tools/redis.js';
import type { CountersPlan } from './counters/measure.js';
import { tableOf } from './counters/report.js';
import { connections, type ContestName, contests } from './counters/rows.js';
import { runContests } from './counters/run.js';
import { measureJoin, measureKill, measureMemory, measureRate, measureSpending, type ShardsPlan } from './measure.js';
import { type Modelled, modelPlacement } from './modelled.js';
import { outstanding } from './work.js';

/** A figure, the one with which it is compared, and their ratio. */
export interface Row {
  readonly what: string;
  readonly value: number;
  readonly against?: number | undefined;
  readonly ratio?: number | undefined;
  /** Of the power law that fits its growth with the number of hosts. */
  readonly exponent?: number | undefined;
}

function compared(what: string, value: number, against: number): Row {
  return { what, value, against, ratio: value / against };
}

const modelledHosts = [30, 100, 300, 1000];

const parts = {
  async memory(plan) {
    const { bytes, joinMillis, shareMillis } = await measureMemory(plan);
    return [
      { what: 'bytes of an actor beyond key and state', value: bytes },
      compared('ms until a new process can call, against no actors', joinMillis[1], joinMillis[0]),
      { what: 'ms until it has its share', value: shareMillis },
    ];
  },
  async growth(plan) {
    const [few, many] = [await measureSpending(plan, 3), await measureSpending(plan, 12)];
    return [
      compared('one of 12 hosts against one of 3: memory for each actor, bytes', many.memory, few.memory),
      compared('  bytes received for each message', many.byCaller.bytes, few.byCaller.bytes),
      compared('  processor time for each message, µs', many.byCaller.micros, few.byCaller.micros),
      compared('  bytes if the hosts are the callers', many.byHosts.bytes, few.byHosts.bytes),
      compared('  processor time if the hosts are the callers', many.byHosts.micros, few.byHosts.micros),
    ];
  },
  async join(plan) {
    const { moved, waitMillis } = await measureJoin(plan);
    return [
      compared('a host joins eight: share of the replicas that move, against 1/9', moved, 1 / 9),
      compared('  longest wait of a call in ms, against at rest', waitMillis[1], waitMillis[0]),
    ];
  },
  async kill(plan) {
    const { waitMillis, repairMillis } = await measureKill(plan);
    return [
      { what: 'three times kill -9: longest wait of a call, ms', value: Math.max(...waitMillis) },
      { what: '  longest time until three replicas again, ms', value: Math.max(...repairMillis) },
    ];
  },
  async rate(plan) {
    const { own = [], redis, redisWait } = await measureRate(plan);
    const row = (what: string, other: readonly number[]): Row => ({
      ...compared(what, median(own), median(other)),
      ratio: median(ratios(own, other)),
    });
    if (!redis || !redisWait) return [{ what: 'writes a second', value: median(own) }];
    return [row('writes a second, against Redis Cluster', redis), row('  against Redis Cluster with WAIT', redisWait)];
  },
  async modelled() {
    const all = modelledHosts.map((hosts) => ({ size: hosts, ...modelPlacement(hosts) }));
    const row = (what: string, count: (each: Modelled) => number): Row => ({
      ...compared(what, count(all.at(-1) as Modelled), count(all[1] as Modelled)),
      exponent: exponentOf(all.map((each) => ({ size: each.size, count: count(each) }))),
    });
    return [
      row('modelled, 1,000 hosts against 100: replicas that move at a join', ({ join }) => join.moves),
      row('  waves of moves', ({ join }) => join.waves),
      row('  ms of planning in each process', ({ join }) => join.millis),
      row('  replicas that move at a crash', ({ crash }) => crash.moves),
      row('  waves of moves', ({ crash }) => crash.waves),
      row('  ms of planning in each process', ({ crash }) => crash.millis),
    ];
  },
} satisfies Record<string, (plan: ShardsPlan) => Promise<Row[]>>;

type Part = keyof typeof parts;
const names = Object.keys(parts) as Part[];
const rowNames = Object.keys(contests) as ContestName[];

const help = `Measures sharded actors with three replicas: their calls beside peers, their memory, more hosts, a join and a crash.

${commandLine('shards')} [options]

  --only ask-64,memory   rows and parts; by default all. 'rows' stands for all rows
  --actors 1000000       actors whose memory is measured; 'restart' and the other parts have a fifth of them
  --shards 64            for the parts
  --rounds 3             measurements of each contender
  --seconds 2            length of a measurement
  --warm-up 15           seconds for each contender of a row before that; four times as many for 12 hosts
  --modules FOLDER       folder with the peers' npm packages, by default ${defaultModules}
${jsonHelp}
  --help

In the rows, a call adds one to the counter of one of 100,000 keys. Three processes hold three copies and call, with
${outstanding} calls under way each. The contenders take short turns.

  ask-1, ask-12, ask-64  ask of keyed actors in so many shards
  group-ref              ask of one replicated actor through a groupRef
  outsider               ask-12 from a fourth process alone, which holds nothing
  map-64                 increment of a map with 64 shards
  disk-64                ask-64 on disk
  single                 the median time of one call at a time, as a mean over the three processes
  no-replica             the same from a fourth process; the goal is five hops against three
  hosts                  processor time for a call at one of 12 hosts, against one of 3
  hosts-shared           the same if the hosts share ${outstanding} calls under way
  hosts-outsider         the same if one other process makes them
  restart                processor time of three holders, after kill -9 of all, until they answer again
  http, http-hot         disk-64 behind ${connections} connections, beside Restate and workerd; 100,000 keys, or 100

Redis has two replicas, for which it does not wait, and auto-pipelining; on disk it has appendfsync always.
The bare program has only the hops and syncs: batches, one order, and all three copies before the answer.
A ratio divides the first line of a row by another one. 'CPU µs' is for a call, in all processes. 'idle' is the cores
that a contender uses in the turns of the others. The exit status is 0 even if a goal is missed or a peer is skipped.

The parts are ${names.join(', ')}.
There one process calls and holds nothing. In a flood it has ${outstanding} writes to different keys under way.
Each side has six more processes and three copies of a key, in memory. A write of nact-groups counts when all copies
have it. Redis answers when one has it, or with WAIT when all have; ioredis pipelines its commands.
The part 'modelled' runs the placement alone, with ${modelledHosts.join(', ')} hosts and four shards for each.
`;

const spec = {
  only: { type: 'string', default: ['rows', ...names].join() },
  actors: { type: 'string', default: '1000000' },
  shards: { type: 'string', default: '64' },
  rounds: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '2' },
  'warm-up': { type: 'string', default: '15' },
  modules: { type: 'string', default: defaultModules },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

interface Plan extends ShardsPlan {
  readonly parts: readonly Part[];
  readonly missing: readonly string[];
  readonly rows: readonly ContestName[];
  readonly counters: CountersPlan;
}

function readPlan(args: readonly string[]): { plan: Plan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const missing = missingForRedis(values.modules, { ioredis: 6 });
  const chosen = list('only', values.only, (item) => oneOf('only', item, ['rows', ...rowNames, ...names]));
  const actors = number('actors', values.actors, 1000, 5_000_000, true);
  const rounds = number('rounds', values.rounds, 1, 9, true);
  const millis = 1000 * number('seconds', values.seconds, 0.01, 5, false);
  const warmUpMillis = 1000 * number('warm-up', values['warm-up'], 0, 60, false);
  const plan: Plan = {
    parts: chosen.filter((name): name is Part => name in parts),
    rows: rowNames.filter((name) => chosen.includes(name) || chosen.includes('rows')),
    counters: { rounds, millis, warmUpMillis, restartKeys: Math.ceil(actors / 5), modules: values.modules },
    actors,
    shards: number('shards', values.shards, 1, 1024, true),
    rounds,
    millis,
    modules: missing.length === 0 ? values.modules : undefined,
    missing,
  };
  return { plan, json: values.json };
}

const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

function lineOf({ what, value, against, ratio, exponent }: Row): string[] {
  return [what, ...[value, against, ratio, exponent].map((each) => (each === undefined ? '' : figure.format(each)))];
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'shards',
    help,
    readPlan,
    subject: (plan) =>
      [
        `processes on loopback, ${plan.rounds} rounds`,
        ...(plan.rows.includes('restart') ? [`a restart of ${plan.counters.restartKeys} keys`] : []),
        ...(plan.parts.length > 0 ? [`parts with ${plan.shards} shards, ${plan.actors} actors`] : []),
      ].join('; '),
    parts: (plan) => plan.rows.length + plan.parts.length,
    async measure(plan, to) {
      const { lines, skipped, failed } = await runContests(plan.rows, plan.counters, to);
      const rows: Row[] = [];
      for (const part of plan.parts) {
        rows.push(...(await parts[part](plan)));
        to.done();
      }
      const table = formatTable(['', 'figure', 'against', 'ratio', 'exponent'], rows.map(lineOf), 1);
      const isMissed = plan.missing.length > 0 && plan.parts.includes('rate');
      const note = isMissed ? `\n\nTo measure Redis too:\n  ${plan.missing.join('\n  ')}` : '';
      const tables = [...(lines.length > 0 ? [tableOf(lines)] : []), ...(rows.length > 0 ? [table + note] : [])];
      return {
        tables: [...tables, ...skipped, ...failed].join('\n\n'),
        figures: { rows, lines, skipped, failed },
        isPartial: failed.length > 0,
      };
    },
  });
}
