/**
 * A process with a durable actor that counts, for the rounds of restarts. It takes the commands `load` and `pause` and
 * `audit` from standard input, and prints lines of JSON.
 *
 * The load runs in lanes. A lane sends the numbers from 0 on, each when the one before is durable, and ends with its
 * first failure. So a replica that gets any number but the next has lost a message or applied one twice.
 */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { createLogger, format, transports } from 'winston';
import {
  digestOf,
  domain,
  explain,
  groups,
  leaveDomain,
  multicast,
  MulticastFailed,
  read,
  ready,
  spawnReplicated,
  status,
  tcp,
  views,
  type GroupsOptions,
} from '../../../../actors/index.js';

/** The only argument of the process, as JSON. */
export interface Assignment {
  /** Tells this process from all others of the run. */
  readonly serial: number;
  readonly options: GroupsOptions;
  readonly mesh: { readonly listen: string; readonly file: string } | undefined;
}

/** What a replica holds. */
export interface Audit {
  /** Messages by lane. */
  readonly counts: Record<string, number>;
  /** Messages that were not the next of their lane. */
  readonly wrong: string[];
}

interface State extends Audit {
  /** The latest messages, which make a snapshot longer than one chunk. */
  readonly latest: Step[];
  /** A hash of all messages with their positions. */
  chain: number;
}

interface Step {
  readonly lane: string;
  readonly number: number;
  readonly filling: string;
}

const lanes = 6;
const latestMax = 128;
const fillingMax = 3000;
/** Few enough that kills also meet snapshots, and enough that a restarted member can often fetch only what it lacks. */
const snapshotEvery = 150;
const pauseMillisMax = 200;

function print(event: string, fields: object = {}): void {
  process.stdout.write(`${JSON.stringify({ event, ...fields })}\n`);
}

function apply(state: State, step: Step, position: number): State {
  const { lane, number, filling } = step;
  const expected = state.counts[lane] ?? 0;
  if (number !== expected) state.wrong.push(`lane ${lane} got ${number} in the place of ${expected}`);
  state.counts[lane] = expected + 1;
  state.chain = Math.imul(state.chain ^ position ^ (filling.length << 16), 16_777_619) >>> 0;
  if (state.latest.push(step) > latestMax) state.latest.shift();
  return state;
}

const { serial, options, mesh } = JSON.parse(process.argv[2] ?? '') as Assignment;
const logger = createLogger({
  format: format.combine(format.timestamp(), format.simple()),
  transports: new transports.Stream({ stream: process.stderr }),
});
const system = start(groups({ ...options, logger, transport: mesh && tcp(mesh), insecure: true }));
let hasBegun = false;
const counter = spawnReplicated(
  system,
  (state: State, step: Step, { position, recovering }) =>
    // recovery takes a moment, so that a kill can meet it
    recovering && position % 4 === 0 ? sleep(1, apply(state, step, position)) : apply(state, step, position),
  'counter',
  {
    initialState: { counts: {}, wrong: [], latest: [], chain: 0 },
    durable: true,
    whileWedged: 'queue',
    snapshotEvery,
    onView({ counts, wrong }, _view, { recovering }) {
      if (recovering || hasBegun) return;
      hasBegun = true;
      print('begun', { counts, wrong });
    },
  },
);

let isLoaded = false;
let lanesBegun = 0;
let running: Promise<void>[] = [];

async function runLane(): Promise<void> {
  const lane = `${serial}.${lanesBegun++}`;
  try {
    for (let number = 0; isLoaded; number++) {
      await multicast(counter, { lane, number, filling: 'x'.repeat(Math.random() * fillingMax) }).durable;
      print('durable', { lane, count: number + 1 });
      if (Math.random() < 0.5) await sleep(Math.random() * pauseMillisMax);
    }
  } catch (error) {
    if (!(error instanceof MulticastFailed)) throw error;
    await runLane();
  }
}

async function carryOutOrder(command: string): Promise<object> {
  if (command === 'audit') {
    const audit = (state: State) => ({ counts: state.counts, wrong: state.wrong, digest: digestOf(state) });
    return read(counter, audit, { linearizable: true });
  }
  isLoaded = command === 'load';
  if (isLoaded) running = Array.from({ length: lanes }, runLane);
  else await Promise.all(running);
  return {};
}

createInterface({ input: process.stdin })
  .on('line', (command) => void carryOutOrder(command).then((result) => print(command, result)))
  .on('close', () => process.exit(1));
process.once('SIGTERM', () => {
  isLoaded = false;
  void leaveDomain(system).then(() => process.stdout.write('', () => process.exit(0)));
});
views(counter).subscribe(({ id, members }) => print('view', { id, members: members.map(({ name }) => name) }));
status(counter).subscribe((now) => print(now));
domain(system).views.subscribe(({ nodes }) => print('domain', { nodes: nodes.length }));
setInterval(() => {
  const { status: now, waiting } = explain(counter);
  if (now !== 'active' || waiting.some((cause) => cause.endsWith(' s'))) print('waiting', { waiting });
}, 1000);
void ready(system).then(() => print('ready'));
