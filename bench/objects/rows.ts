/** The rows of the benchmark, with their goals. */
import { measureContest } from '../shards/counters/measure.js';
import { needsOf } from '../shards/counters/needs.js';
import type { Contender, Contest } from '../shards/counters/rows.js';
import { outstanding } from '../shards/work.js';
import { innerClaims, measureInner } from './inner.js';
import {
  measureBeside,
  measureHot,
  measureKill,
  measureMemory,
  measureOverload,
  measureSchema,
  measureSizes,
  measureSlow,
  type ObjectsPlan,
} from './measure.js';
import type { Row } from './run.js';
import { sale, sized, slow, stateBytes } from './work.js';

const objects: Contender = { label: 'objects', system: 'objects' };
const keyed: Contender = { label: 'keyed actors', system: 'keyed' };

/** Each side has its own processes: the context of a method makes all promises of its process slower. */
function against(other: Contender, kind: Contest['kind']): Row<ObjectsPlan>['measure'] {
  return async (plan, skip) => {
    const needs = needsOf(other, plan.modules, 'objects');
    if (needs.length > 0) skip([`Skipped: ${other.label}. It needs`, ...needs].join('\n  '));
    const common = { shards: plan.shards, stateBytes, durable: kind === 'http' };
    const contenders = (needs.length > 0 ? [objects] : [objects, other]).map((each) => ({ ...each, ...common }));
    const figures = await measureContest({ kind, contenders }, { ...plan, restartKeys: 0 });
    return figures.map(({ values }) => values);
  };
}

function beside(trouble: 'hot' | 'hung'): Row<ObjectsPlan> {
  return {
    measure: (plan) => measureBeside(plan, trouble),
    claims: [{ what: `µs beside a ${trouble} key, against usual`, sides: [0, 1], goal: ['<', 2] }],
  };
}

/** All rows, in the order of the report. */
export const rows = {
  rate: {
    measure: against(keyed, 'rate'),
    claims: [{ what: 'calls/s, against keyed actors', sides: [0, 1], goal: ['>=', 0.6] }],
  },
  http: {
    measure: against({ label: 'Restate', system: 'restate' }, 'http'),
    claims: [{ what: 'requests/s on disk, against Restate', sides: [0, 1], goal: ['>=', 10] }],
  },
  single: {
    measure: against(keyed, 'time'),
    claims: [{ what: 'µs of one call, against a keyed one', sides: [0, 1], goal: ['<=', 1.5] }],
  },
  hot: {
    measure: measureHot,
    claims: [{ what: `calls/s, ${outstanding} under way against one`, sides: [0, 1], goal: ['>=', 20] }],
  },
  'beside-hot': beside('hot'),
  'beside-hung': beside('hung'),
  slow: {
    measure: measureSlow,
    claims: [{ what: `ms for ${slow.keys} keys that await ${slow.millis} ms`, sides: [0], goal: ['<=', 300] }],
  },
  overload: {
    measure: measureOverload,
    claims: sale.loads.map((load, i) => ({
      what: `orders/s at ${load} x capacity, against 1 x`,
      sides: [i + 1, 0],
      goal: ['>=', 0.8],
    })),
  },
  memory: {
    measure: measureMemory,
    claims: [{ what: 'bytes beyond key and encoded state', sides: [0], goal: ['<=', 100] }],
  },
  kill: {
    measure: measureKill,
    claims: [{ what: 'longest wait after kill -9, ms', sides: [0], goal: ['<=', 500], isWorst: true }],
  },
  sizes: {
    measure: (plan) => measureSizes(plan, [stateBytes, 10_000, 1_000_000]),
    claims: [
      { what: `µs of one call, 10 kB against ${stateBytes} B`, sides: [2, 0] },
      { what: `  calls/s, ${sized.lanes} under way`, sides: [3, 1] },
      { what: `µs of one call, 1 MB against ${stateBytes} B`, sides: [4, 0] },
      { what: `  calls/s, ${sized.lanes} under way`, sides: [5, 1] },
    ],
  },
  schema: {
    measure: measureSchema,
    claims: [
      { what: 'µs of one call with a schema, against none', sides: [0, 2], goal: ['<=', 1.1] },
      { what: `  calls/s, ${sized.keys} under way`, sides: [1, 3], goal: ['>=', 0.9] },
    ],
  },
  inner: { measure: (plan, skip) => measureInner(plan, false, skip), claims: innerClaims },
  'inner-disk': { measure: (plan, skip) => measureInner(plan, true, skip), claims: innerClaims },
} satisfies Record<string, Row<ObjectsPlan>>;
