/** The parsers of `ctx.send` and `ctx.after`: batches, markers, and the pages of a system state. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert/strict';
import { encode } from '../../../actors/storage/codec/encoder.js';
import { pageMark } from '../../../actors/storage/codec/page-mark.js';
import { packInquiry, precedentsMax, unpackInquiry } from '../../../actors/storage/codec/precedents.js';
import { packBatch, unpackBatch } from '../../../actors/storage/codec/send-batch.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import {
  addCounter,
  addPrecedent,
  chainOf,
  SystemState,
  outlineOf,
  type Span,
} from '../../../actors/groups/host/replica/system-state.js';
import { PageReader, pagesOf } from '../../../actors/groups/member/composing/system-pages.js';
import { applyMarker } from '../../../actors/groups/member/composing/receiving.js';
import { SendLog, tagOf } from '../../../actors/groups/queues/send-log.js';
import { PendingTimer } from '../../../actors/groups/queues/timers.js';
import { NotDecodable } from '../../../actors/groups/errors/errors.js';
import type { Target } from './fuzz.js';

/** The result, or undefined if the parser refuses its input as it should. */
export function unlessRefused<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof NotDecodable) return undefined;
    throw error;
  }
}

function logOf(epoch: string, confirmed: number): SendLog {
  const log = new SendLog(epoch, confirmed);
  for (const [i, message] of ['one', 'two', 'three'].entries()) log.append(encode(message, noRefs), tagOf(i + 1, i));
  return log;
}

/** A system state with something of every kind. */
function fullState(): SystemState {
  const systemState = new SystemState({ domain: 'd', groupId: 1, id: 2 });
  const logs = [logOf('e', 4), logOf(systemState.epoch, 0)];
  const counter = { source: 's', part: 0, epoch: 'f', isDurable: true, last: 3, time: 9, spans: [[1, 1, [7]] as Span] };
  systemState.outboxes.set('t', logs);
  systemState.numbers.set('t', 3);
  systemState.unconfirmed = 6;
  systemState.unconfirmedWeight = logs.reduce((sum, { weight }) => sum + weight, 0);
  systemState.counters.set('s', [counter]);
  const next = { counter: { ...counter, part: 2 }, offset: -2, closing: 8, origin: 1, inherited: 0 };
  systemState.width = 3;
  addCounter(systemState, next.counter);
  addPrecedent(systemState, ['t', 'p', 'e', 4]);
  systemState.cursors.set('a#1', { counter, offset: -2, closing: 6, origin: 1, inherited: 1, next });
  systemState.timers.add(new PendingTimer(50, ++systemState.timers.made, 'x', 'a'));
  systemState.timers.add(new PendingTimer(-8, ++systemState.timers.made, undefined, 'b'));
  return systemState;
}

/** Throws unless the relay and the alarm can work with this state. */
function checkSound({ outboxes, unconfirmed, unconfirmedWeight, timers, counters }: SystemState): void {
  const logs = [...outboxes.values()].flat();
  const total = (amountOf: (log: SendLog) => number) => logs.reduce((sum, log) => sum + amountOf(log), 0);
  deepStrictEqual([total(({ count }) => count), total(({ weight }) => weight)], [unconfirmed, unconfirmedWeight]);
  for (const log of logs) {
    ok(log.count > 0 && Number.isSafeInteger(log.last) && log.weight >= 0, 'a log has sends with whole numbers');
    strictEqual(log.after(log.confirmed, log.last, Infinity).bytes.length, log.entries.length);
  }
  for (const { last } of [...counters.values()].flat()) ok(Number.isInteger(last), 'a counter is whole');
  for (const { at } of timers.all()) ok(at >= timers.first!.at, 'the first timer is the earliest');
}

const section = { part: 2, floor: 0, first: 1, count: 1, inherited: 0 };

const batches: Target = {
  name: 'batches',
  shows: 'batches of sends: one that is read has only sends, and is written and read again as the same',
  bytesMax: 512,
  words: [],
  seeds: () => [
    packBatch({ source: 's', epoch: 'f', isDurable: true, floor: 4, first: 5, count: 3 }, logOf('f', 4).entries),
    packBatch(
      { source: 's', epoch: 'f', isDurable: true, ...section, more: [section, section] },
      logOf('f', 0).entries,
    ),
  ],
  run(input) {
    const batch = unlessRefused(() => unpackBatch(input));
    if (!batch) return;
    const log = new SendLog('f', 0);
    for (const payload of batch.payloads) log.append(payload.subarray(2));
    const again = unpackBatch(packBatch(batch.header, log.entries));
    deepStrictEqual(again.header, batch.header);
    strictEqual(Buffer.compare(Buffer.concat(again.payloads), Buffer.concat(batch.payloads)), 0);
  },
};

const markers: Target = {
  name: 'markers',
  shows: "a relay's markers: each is refused, or leaves a sound outbox",
  bytesMax: 256,
  words: [],
  seeds: () =>
    [
      [[['t', 'e', 5]], []],
      [
        [],
        [],
        0,
        0,
        [
          ['t', 0, 2, [tagOf(2, 0), 7, 5]],
          ['t', 4, 3, [9], 'e'],
          ['u', 2, 3, [1]],
        ],
        'd/1/3',
        1,
        't',
      ],
      [
        [
          ['t', 'e', 7],
          ['t', 'd/1/2', 9],
        ],
        ['s'],
      ],
    ].map((body) => encode(body, noRefs)),
  run(input) {
    const systemState = fullState();
    unlessRefused(() => applyMarker(systemState, input, Date.UTC(2030), () => undefined));
    checkSound(systemState);
  },
};

function read(chunks: Iterable<Uint8Array>): SystemState | undefined {
  const reader = new PageReader();
  for (const chunk of chunks) reader.push(chunk);
  return reader.systemState;
}

/** Splits the input before each mark of a page. */
function chunksIn(input: Uint8Array): Uint8Array[] {
  const starts = [...input.keys()].filter((at) => pageMark.every((byte, i) => input[at + i] === byte));
  return starts.map((start, i) => input.subarray(start, starts[i + 1]));
}

const pages: Target = {
  name: 'pages',
  shows: 'the pages of a system state: what is read is sound, and is written and read again as the same',
  bytesMax: 1024,
  words: [
    [...pageMark, 0],
    [...pageMark, 1],
  ],
  seeds() {
    const good = [...pagesOf(fullState())];
    const { entries } = logOf('f', 0);
    // damage rarely leads to these: a counter, two logs and a timer that have the right types, and make no sense;
    // and a failed message
    const senseless = [
      [2, [['s', 'g', true, 0.5, 0]]],
      [4, [['u', 'f', 0.5, entries]]],
      [4, [['u', 'f', 0, entries.subarray(0, 0)]]],
      [5, [[NaN, 3, undefined, 'c']]],
      [1, [], 6, [['7-1', 7, 'too many timers', false, entries]]],
    ].map((page) => [Uint8Array.of(...pageMark, 0, ...encode(page, noRefs))]);
    return [[], ...senseless].map((more) => new Uint8Array(Buffer.concat([...good, ...more])));
  },
  run(input) {
    const systemState = unlessRefused(() => read(chunksIn(input)));
    if (!systemState) return;
    checkSound(systemState);
    const shown = (each: SystemState) => [
      outlineOf(each),
      each.width,
      [...each.cursors.values()].flatMap(chainOf).length,
    ];
    deepStrictEqual(shown(read(pagesOf(systemState))!), shown(systemState));
  },
};

const inquiries: Target = {
  name: 'inquiries',
  shows:
    'the probes of a group that was split off: one that is read is bounded, and is written and read again as the same',
  bytesMax: 256,
  words: [],
  seeds: () =>
    [1, 2, 5].map((length) =>
      packInquiry({ part: 2, precedents: Array.from({ length }, (_, n) => ['t', 'p', 'e', 4 + n]) }),
    ),
  run(input) {
    const inquiry = unlessRefused(() => unpackInquiry(input));
    if (!inquiry) return;
    ok(inquiry.precedents.length <= precedentsMax, 'the answer is short');
    deepStrictEqual(unpackInquiry(packInquiry(inquiry)), inquiry);
  },
};

/** All of them. */
export const composingTargets: readonly Target[] = [batches, markers, pages, inquiries];
