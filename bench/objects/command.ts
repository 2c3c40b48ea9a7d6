/** The command `objects`: what objects cost, beside their goals. */
import { acrossHelp, acrossRows } from '../across/rows.js';
import { perform } from '../command.js';
import { commitBeforeStore, largeHelp, largeRows } from '../large/rows.js';
import type { LargePlan } from '../large/work.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs } from '../options.js';
import { defaultModules } from '../peers/command.js';
import { findCommit, isClone } from '../release/build.js';
import { connections } from '../shards/counters/rows.js';
import { outstanding } from '../shards/work.js';
import type { ObjectsPlan } from './measure.js';
import { rows as smallRows } from './rows.js';
import { runRows } from './run.js';
import { sale, sized, slow, stateBytes } from './work.js';

const rows = { ...smallRows, ...acrossRows, ...largeRows };
type RowName = keyof typeof rows;
const names = Object.keys(rows) as RowName[];

const help = `Measures objects with three replicas: their calls beside keyed actors and Restate, hot keys, memory, a crash, and much data.

${commandLine('objects')} [options]

  --only rate,hot        rows; by default all
  --seconds 1            length of a measurement; half of it in 'sizes'
  --rounds 3             measurements of each side
  --warm-up 20           seconds for each set of processes before that
  --objects 1000000      objects in 'memory' and 'page'; also the most in 'indexed' and 'live'
  --shards 64
  --size 500             megabytes of objects in the rows from 'join' on
  --commit ${commitBeforeStore}      the other side of 'cached'; by default the last commit without a store
  --modules FOLDER       folder with Restate's npm packages, by default ${defaultModules}
  --against FOLDER       another version of this package for 'inner', built and with the same nact
${jsonHelp}
  --help

A call adds one to a counter in a state of ${stateBytes} bytes. Three processes hold the shards. The sides take short turns.

  rate                   100,000 keys; each holder has ${outstanding} calls under way
  http                   the same keys on disk, behind ${connections} connections, beside three servers of Restate
  single                 the median time of one call at a time, as a mean over the holders
  hot                    one key, called by a holder that is not its coordinator
  beside-hot             that holder's median time for other keys of the shard, while the third holder floods the one
  beside-hung            the same while a method of the one key hangs, and ${outstanding} of that holder's calls wait
  slow                   one holder calls ${slow.keys} keys at once, whose method awaits ${slow.millis} ms
  overload               transactions take from one object that needs ${sale.serviceMillis} ms for each; timeout is ${sale.timeout} ms
  memory                 what an idle object takes at each holder
  kill                   in each round a fourth holder joins, and a coordinator is killed; an outsider calls all shards
  sizes                  one holder calls ${sized.keys} keys of each size
  schema                 an outsider calls ${sized.keys} small counters with a Zod schema, and as many without
  inner, inner-disk      methods with two inner calls and with none, beside --against if that is given

${acrossHelp}

${largeHelp}

A goal is for the ratio, if its row has one. The exit status is 0 even if a goal is missed or a side is skipped.
`;

const spec = {
  only: { type: 'string', default: names.join() },
  seconds: { type: 'string', default: '1' },
  rounds: { type: 'string', default: '3' },
  'warm-up': { type: 'string', default: '20' },
  objects: { type: 'string', default: '1000000' },
  shards: { type: 'string', default: '64' },
  modules: { type: 'string', default: defaultModules },
  size: { type: 'string', default: '500' },
  commit: { type: 'string', default: commitBeforeStore },
  against: { type: 'string' },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

interface Plan extends ObjectsPlan, LargePlan {
  readonly rows: readonly RowName[];
}

function readPlan(args: readonly string[]): { plan: Plan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const chosen = list('only', values.only, (item) => oneOf('only', item, names));
  const plan: Plan = {
    rows: chosen,
    millis: 1000 * number('seconds', values.seconds, 0.01, 10, false),
    rounds: number('rounds', values.rounds, 1, 9, true),
    warmUpMillis: 1000 * number('warm-up', values['warm-up'], 0, 60, false),
    objects: number('objects', values.objects, 1000, 5_000_000, true),
    shards: number('shards', values.shards, 1, 1024, true),
    modules: values.modules,
    against: values.against,
    megabytes: number('size', values.size, 1, 20_000, true),
    commit: chosen.includes('cached') && isClone() ? findCommit(values.commit) : undefined,
  };
  return { plan, json: values.json };
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'objects',
    help,
    readPlan,
    subject: (plan) => `processes on loopback, ${plan.shards} shards, --size ${plan.megabytes}, ${plan.rounds} rounds`,
    parts: (plan) => plan.rows.length,
    measure: (plan, to) => runRows<RowName, Plan>(rows, plan.rows, plan, to),
  });
}
