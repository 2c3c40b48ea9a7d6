/** The rows of the benchmark, with their goals. */
import type { Claim } from '../objects/report.js';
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

/** A measurement, and its lines in the report. */
export interface Row {
  /** Resolves with the values of each side. `systems` has Socket.IO only if that is installed. */
  readonly measure: (plan: GatewayPlan, systems: System[]) => Promise<number[][]>;
  readonly claims: readonly Claim[];
  readonly hasSocketIo?: boolean;
}

function againstSocketIo(what: string, measure: Row['measure'], goal = 1): Row {
  return {
    measure,
    hasSocketIo: true,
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
} satisfies Record<string, Row>;
