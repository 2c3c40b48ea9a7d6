import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { UsageError } from '../../bench/options.js';
import { createTally, endTrial, numberAt, take } from '../../bench/payload.js';
import { findClient, missing, peers } from '../../bench/peers/catalogue.js';
import { loadClient } from '../../bench/peers/channel.js';
import { readRequest } from '../../bench/peers/command.js';
import { measureEvents } from '../../bench/peers/events/measure.js';
import { openAcknowledger, openSender } from '../../bench/peers/pace.js';
import { rowsOf, tableOf } from '../../bench/peers/report.js';
import type { Contender, Point } from '../../bench/plan.js';
import { privateNetwork } from '../../bench/processes.js';
import type { Outcome } from '../../bench/trial.js';
import { runBench } from './run.js';

const point: Point = { bytes: 100, values: 'bytes', senders: 'one', members: 2 };
const library: Contender = { kind: 'groups', order: 'total', transport: 'udp', through: 'multicast', keyed: false };
const nats: Contender = { kind: 'peer', peer: 'nats', modules: '.' };

function outcome(rate: number, window: number): Outcome {
  return { rate, cpuPerMillion: 2, window } as Outcome;
}

test('a peer is compared with the library in the same round', (t) => {
  const rows = rowsOf([
    {
      point,
      contender: library,
      outcomes: [outcome(300, 0), outcome(100, 0), null],
      failures: ['stuck'],
      description: '',
    },
    {
      point,
      contender: nats,
      outcomes: [outcome(100, 64), outcome(50, 64), outcome(1, 64)],
      failures: [],
      description: '',
    },
  ]);
  t.deepEqual(
    rows.map(({ contender, oursByIts, windows }) => ({ contender, oursByIts, windows })),
    [
      { contender: 'nact-groups', oursByIts: null, windows: [] },
      { contender: 'nats', oursByIts: { median: 2.5, least: 2, most: 3 }, windows: [64, 64, 64] },
    ],
  );
  t.regex(tableOf(rows), /\nnats .* 2\.5 x .*\nerror: nact-groups, 100 B: stuck$/);
});

test('a wrong command line is refused with the remedy', (t) => {
  const refused = (...args: string[]) => t.throws(() => readRequest(args), { instanceOf: UsageError })?.message ?? '';
  t.regex(refused('--peers', 'kafka'), /--peers kafka: give any of redis-pubsub, redis-streams/);
  t.regex(refused('--sizes', '1m'), /--sizes 1m: give bytes from 8 to 65536/);
  t.regex(refused('--members', '1'), /--members 1: give a whole number from 2 to 16/);
  t.deepEqual(readRequest([])?.chosen, [...peers]);
});

test('a client that can only be imported is found and loaded', async (t) => {
  const modules = mkdtempSync(path.join(tmpdir(), 'peers #'));
  t.teardown(() => rmSync(modules, { recursive: true }));
  const folder = path.join(modules, 'node_modules/only-import');
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'package.json'), JSON.stringify({ exports: { import: './client.mjs' } }));
  writeFileSync(path.join(folder, 'client.mjs'), 'export const answer = 42;');
  t.is((await loadClient<{ answer: number }>(modules, 'only-import')).answer, 42);
  t.is(findClient(modules, 'not-installed'), undefined);
  t.is(findClient(modules, 'ava/no-such-file.js'), undefined);
});

test('a member that ends by itself fails the measurement of events, with its last words', async (t) => {
  const launch = () => ['sh', '-c', 'echo started; read line; echo failed at "$line"'];
  await t.throwsAsync(measureEvents(launch, 0, 100), { name: 'MeasurementFailed', message: /failed at join 0/ });
});

test('a sender has at most its window under way, and everything arrives', async (t) => {
  const network = privateNetwork();
  const sent = { contender: nats, point, index: 0, ...network };
  const acknowledger = await openAcknowledger({ ...sent, index: 1 });
  const tally = createTally(point.members, point.bytes, -1);
  const queue: Buffer[] = [];
  let most = 0;
  const publish = (message: Buffer): void => {
    most = Math.max(most, queue.push(message));
  };
  const sender = await openSender(sent, publish, (error) => t.fail(String(error)));
  const window = 16;
  acknowledger.start(window);
  sender.start(window);
  // the other system: it delivers messages that were published one turn of the event loop earlier
  const deliver = (): void => {
    for (const message of queue.splice(0)) {
      const from = take(tally, message, 0, message.length);
      acknowledger.took(from, numberAt(message, 0));
    }
  };
  while (sender.messages() < 20 * window) {
    await new Promise((resolve) => setImmediate(resolve));
    deliver();
  }
  const count = await sender.stop();
  deliver();
  t.is(most, window);
  t.deepEqual(endTrial(tally, [count, 0]), { delivered: [count, 0], missing: 0, misordered: 0, damaged: 0 });
});

test('a system that is not installed is skipped, and the output says how to install it', async (t) => {
  const nothing = mkdtempSync(path.join(tmpdir(), 'nact-groups-no-peers-'));
  t.teardown(() => rmSync(nothing, { recursive: true }));
  t.deepEqual(missing('zeromq', nothing), [`npm install --prefix ${nothing} zeromq@6`]);
  const { code, stderr } = await runBench('peers', '--quick', '--peers', 'zeromq', '--modules', nothing);
  t.is(code, 2);
  t.true(stderr.includes(`zeromq is not installed; to measure it: npm install --prefix ${nothing} zeromq@6`), stderr);
  t.regex(stderr, /--peers zeromq: none of them is installed/);
});
