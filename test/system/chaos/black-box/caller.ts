/**
 * The program on each machine. It uses the package as an application does: it writes to a map, counts, and holds a
 * lock. It prints only what these calls tell it, and ends when its node does.
 */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { domain, groups, leaveDomain, tcp, udpMulticast } from 'nact-groups';
import { lock, sharedMap } from 'nact-groups/toolkit';
import winston from 'winston';
import {
  between,
  chance,
  createRandom,
  fork,
  pick,
  type SimulationRandom,
} from '../../../../transport/simulation/random.js';
import { monotonic } from '../../../harness/waiting.js';
import { changeOf, failureBy, writesIn } from '../../../verification/history/facts.js';
import { group, type Settings, type Told } from './told.js';

/** A busy machine that keeps this process waiting for so many milliseconds has frozen it. */
const stallMin = 600;
const briefly = { timeout: 2000 };

const { process: me, seed, began, mesh, durable, options } = JSON.parse(process.argv[2] ?? '') as Settings;
const now = (): number => monotonic() - began;
/** The id of the node when it was told to halt in its next incarnation. */
let haltsAfter: string | undefined;
const errors: string[] = [];
const logger = winston.createLogger({
  format: winston.format.printf(logLine),
  transports: [new winston.transports.Stream({ stream: process.stderr })],
});
tell('loaded', {});
const system = start(
  groups({
    ...options,
    disposable: !options.directory,
    logger,
    transport: mesh ? tcp(mesh) : udpMulticast({ interface: 'eth0' }),
  }),
);
const map = sharedMap<number>(system, group, { durable });
const counts = sharedMap<number>(system, 'counts', { durable });
const door = lock(system, 'door');
const chances = createRandom(seed);
let shown: ReadonlySet<string> = new Set();
let writes = 0;

function tell<Kind extends keyof Told>(event: Kind, fields: Omit<Told[Kind], 'process'>, time = now()): void {
  process.stdout.write(`${JSON.stringify({ event, time, process: me, ...fields })}\n`);
}

/**
 * A line of the log, on the clock of the facts. A node logs when it begins a new incarnation, before it sends anything.
 * That moment is too short for a partition from outside, so the process can wait there.
 */
function logLine({ level, message, ...fields }: winston.Logform.TransformableInfo): string {
  if (level === 'error') errors.push(String(message));
  if (haltsAfter !== undefined && domain(system).self !== haltsAfter) {
    haltsAfter = undefined;
    tell('halts', {});
    process.kill(process.pid, 'SIGSTOP');
  }
  return `${(now() / 1000).toFixed(3)} ${me} ${level} ${String(message)} ${JSON.stringify({ ...fields, domain: undefined, node: undefined })}`;
}

/** Makes one call after the other. A call that fails has promised nothing. */
async function repeat(call: (asked: number, random: SimulationRandom) => Promise<void>): Promise<never> {
  const random = fork(chances);
  for (;;) {
    await call(now(), random).catch((error: unknown) => logger.info(`a call fails: ${String(error)}`));
    await sleep(between(random, 20, 200));
  }
}

function show(): void {
  const keys = new Set(map.keys());
  const change = changeOf(shown, keys);
  shown = keys;
  if (change) tell('shows', { group, ...change });
  if (change?.lost.length && errors.some((line) => line.includes('setAside')))
    tell('setAside', { group, writes: writesIn(domain(system).setAside) });
}

async function useMap(asked: number, random: SimulationRandom): Promise<void> {
  const write = chance(random, 0.8) ? `${me}.${++writes}` : undefined;
  await (write ? map.set(write, 1, briefly) : map.fetch('none', briefly));
  show();
  if (write) tell('wrote', { group, write, asked });
  else tell('read', { group, asked });
}

async function count(asked: number): Promise<void> {
  tell('counted', { count: await counts.increment('calls', 1, briefly), asked });
}

/** Some holds last longer than it takes to notice a partition. */
async function useLock(asked: number, random: SimulationRandom): Promise<void> {
  const { fence, lost, release } = await door.acquire(briefly);
  if (!lost.aborted) {
    tell('granted', { lock: 'door', fence, asked });
    await sleep(pick(random, [10, 10, 500, 8000]), undefined, { signal: lost }).catch(() => undefined);
    tell('released', { lock: 'door', fence });
  }
  await release();
}

let lookedAt = now();
setInterval(() => {
  if (now() - lookedAt > stallMin) {
    tell('frozen', {}, lookedAt);
    tell('thawed', {});
  }
  lookedAt = now();
}, 50);

let isStopping = false;
process.once('SIGTERM', () => {
  isStopping = true;
  void leaveDomain(system).then(() => process.exit(0));
});
function fail(): void {
  if (isStopping) return;
  tell('fails', { how: failureBy(errors) });
  process.exit(1);
}
domain(system).views.subscribe({
  next: ({ nodes }) => tell('oldest', { address: nodes[0]?.address ?? '' }),
  error: fail,
  complete: fail,
});
createInterface({ input: process.stdin })
  .on('line', (line) => {
    if (line === 'explain') tell('explained', { group, waiting: map.explain().waiting });
    else haltsAfter = line === 'halt' ? domain(system).self : undefined;
  })
  .on('close', () => process.exit(1));

map.changes.subscribe({ next: show, error: () => undefined });
map.ready().then(show, () => undefined);
for (const call of [useMap, count, useLock]) void repeat(call);
