/** When the detector suspects a silent node, and when it does not because its own process had paused. */
import test from 'ava';
import { awake, hear, lagOf, never, suspectAt, Detector } from '../../../lib/membership/detector.js';

const patience = { heartbeat: 100, timeout: 1000, timeoutMax: 3000, judgesMute: true };
const heardAt = (at: number) => ({
  heardAt: at,
  heardToAllAt: at,
  watchedAt: 0,
  claimedAt: null,
  goneAt: null,
  silence: never,
  roundTrip: 0,
  reachedAfter: 0,
  exemptUntil: -Infinity,
  streamedAt: -Infinity,
  lag: 0,
});

test('the detector suspects a node after the timeout', (t) => {
  const detector = new Detector(patience, 0);
  t.is(suspectAt(detector, heardAt(500)), 1500);
});

test('the detector gives a new node the whole timeout', (t) => {
  const detector = new Detector(patience, 0);
  t.is(suspectAt(detector, { ...heardAt(-Infinity), watchedAt: 700 }), 1700);
});

test('the detector suspects a node after three heartbeats if another claims its address', (t) => {
  const detector = new Detector(patience, 0);
  t.is(suspectAt(detector, { ...heardAt(500), claimedAt: 510 }), 800);
});

test('the detector suspects a node at once if it was found to be gone', (t) => {
  const detector = new Detector(patience, 0);
  t.is(suspectAt(detector, { ...heardAt(500), goneAt: 510 }), 510);
  awake(detector, 5000);
  t.is(suspectAt(detector, { ...heardAt(500), goneAt: 510 }), 510);
});

test('the detector suspects nobody after its own pause until it can have read its queue', (t) => {
  const detector = new Detector(patience, 0);
  t.false(awake(detector, 100));
  t.false(awake(detector, 500));
  t.true(awake(detector, 5000));
  t.is(suspectAt(detector, heardAt(400)), 5450);
  t.false(awake(detector, 5100));
  t.is(suspectAt(detector, heardAt(5100)), 8100);
});

test('the detector gives a node twice its longest silence, up to a limit, and less again later', (t) => {
  const detector = new Detector(patience, 0);
  const signals = heardAt(0);
  const run = (from: number, to: number) => {
    for (let at = from; at <= to; at += 100) {
      awake(detector, at);
      hear(detector, signals, at, true);
    }
  };
  run(0, 2000);
  t.is(suspectAt(detector, signals), 3000);
  // silent for 800 ms, while this process is awake
  for (let at = 2000; at < 2800; at += 100) awake(detector, at);
  run(2800, 2800);
  t.is(suspectAt(detector, signals), 2800 + 1600);
  for (let at = 2800; at < 5000; at += 100) awake(detector, at);
  run(5000, 5000);
  t.is(suspectAt(detector, signals), 8000);
  run(5100, 90_000);
  t.is(suspectAt(detector, signals), 91_000);
});

test('the detector adds the delay that a slow node reports', (t) => {
  const detector = new Detector(patience, 0);
  t.is(suspectAt(detector, { ...heardAt(500), lag: 700 }), 2200);
  t.is(suspectAt(detector, { ...heardAt(500), lag: 70_000 }), 3500);
});

test('a process that is slow itself waits longer for all others for a while, and reports it', (t) => {
  const detector = new Detector(patience, 0);
  awake(detector, 100);
  t.is(lagOf(detector, 100), 0);
  // a heartbeat is the usual time from one turn to the next
  awake(detector, 1100);
  t.is(lagOf(detector, 1100), 900);
  t.is(suspectAt(detector, heardAt(1100)), 3000);
  t.is(lagOf(detector, 21_100), 450);
  t.is(lagOf(detector, 120_000), 0);
  t.is(suspectAt(detector, heardAt(120_000)), 121_000);
});

test('the detector does not count its own pause as a silence of others', (t) => {
  const detector = new Detector(patience, 0);
  const signals = heardAt(0);
  awake(detector, 5000);
  hear(detector, signals, 5000, true);
  t.deepEqual(signals.silence, never);
});

test('the detector suspects a node whose multicasts do not arrive, unless only deaths count', (t) => {
  const signals = { ...heardAt(10_000), heardToAllAt: 7100 };
  t.is(suspectAt(new Detector(patience, 0), signals), 10_100);
  t.is(suspectAt(new Detector({ ...patience, judgesMute: false }, 0), signals), 11_000);
  t.is(suspectAt(new Detector(patience, 0), { ...signals, watchedAt: 9000 }), 11_000, 'it is new');
});
