/** The rows of the benchmark, with their goals. */
import type { Row } from '../objects/run.js';
import { missingForRedis } from '../tools/redis.js';
import {
  type GatewayPlan,
  measureCalls,
  measureChange,
  measureCopies,
  measureDelta,
  measureIdle,
  measureKill,
  measureMemory,
} from './measure.js';
import { burstMillis, servers, type System } from './work.js';

/** The peer's packages, with their major versions. */
const packages = { 'socket.io': 4, 'socket.io-client': 4, '@socket.io/redis-adapter': 8, ioredis: 6 };

/** `systems` has Socket.IO only if that is installed. */
type Comparison = (plan: GatewayPlan, systems: System[]) => Promise<number[][]>;

function againstSocketIo(what: string, compare: Comparison, goal = 1): Row<GatewayPlan> {
  return {
    measure(plan, skip) {
      const needs = missingForRedis(plan.modules, packages);
      if (needs.length > 0) skip(['Skipped: Socket.IO. It needs', ...needs].join('\n  '));
      return compare(plan, needs.length > 0 ? ['gateway'] : ['gateway', 'socket.io']);
    },
    claims: [{ what: `${what}, against Socket.IO`, sides: [0, 1], goal: ['<=', goal] }],
  };
}

/** All rows, in the order of the report. */
export const rows = {
  calls: {
    measure: measureCalls,
    claims: [{ what: 'calls/s, against bare node:http', sides: [0, 1], goal: ['>=', 0.5] }],
  },
  change: againstSocketIo('ms until all have it', (plan, systems) => measureChange(plan, systems, 'thin')),
  'change-clients': againstSocketIo(
    'ms with whole clients',
    (plan, systems) => measureChange(plan, systems, 'own'),
    1.2,
  ),
  event: againstSocketIo('ms for an event', (plan, systems) => measureChange(plan, systems, 'listening'), 1.2),
  delta: {
    measure: measureDelta,
    claims: [
      { what: 'bytes of a small change to a view', sides: [0], goal: ['<=', 1000], isWorst: true },
      { what: '  bytes of the whole view', sides: [1] },
    ],
  },
  idle: { measure: measureIdle, claims: [{ what: '% of a core for idle watchers', sides: [0] }] },
  copies: {
    measure: measureCopies,
    claims: [
      { what: 'copies of a change for each gateway', sides: [0], goal: ['<=', 1] },
      { what: `  bytes sent, against ${servers} watchers`, sides: [1, 2] },
      { what: '  copies if a gateway makes the call', sides: [3] },
    ],
  },
  memory: againstSocketIo('bytes of a watcher', (plan, systems) => measureMemory(plan, systems, false)),
  'memory-keys': againstSocketIo('bytes with its own key', (plan, systems) => measureMemory(plan, systems, true)),
  kill: {
    measure: (plan) => measureKill(plan),
    claims: [
      { what: 'ms until its clients are current', sides: [0], goal: ['<=', 1000], isWorst: true },
      { what: `  % of them back within ${burstMillis} ms`, sides: [1], goal: ['<=', 25], isWorst: true },
    ],
  },
  frozen: {
    measure: (plan) => measureKill(plan, true),
    claims: [{ what: 'ms until its clients go on', sides: [0], goal: ['<=', 3000], isWorst: true }],
  },
} satisfies Record<string, Row<GatewayPlan>>;
