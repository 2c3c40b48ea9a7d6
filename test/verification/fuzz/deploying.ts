/** The parsers of versions, and of the messages by which replicas compare themselves. */
import { ok, strictEqual } from 'node:assert/strict';
import { encode } from '../../../actors/storage/codec/encoder.js';
import { printAt } from '../../../actors/storage/codec/fingerprint.js';
import { announcementIn, switchIn, versionIn, versionPage } from '../../../actors/storage/codec/version-marks.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import { type Message, messageIn } from '../../../actors/groups/member/comparing/messages.js';
import { firstMismatch } from '../../../actors/groups/queues/results.js';
import { unlessRefused } from './composing.js';
import type { Target } from './fuzz.js';

const versions: Target = {
  name: 'versions',
  shows: 'announcements, switches and pages of versions: refused, or all versions are whole numbers',
  bytesMax: 256,
  words: [],
  seeds: () => [
    versionPage(300),
    ...[[2, 1], { runs: [1, 2], uses: [1], logs: [0], told: 2 }].map((body) =>
      Uint8Array.of(0, 0, ...encode(body, noRefs)),
    ),
  ],
  run(input) {
    const { runs = [], uses = [], logs = [] } = unlessRefused(() => announcementIn(input)) ?? {};
    const single = [() => switchIn(input, 1), () => versionIn(input)].map((parse) => unlessRefused(parse) ?? 0);
    ok([...runs, ...uses, ...logs, ...single].every((version) => Number.isSafeInteger(version) && version >= 0));
  },
};

const state = { a: [1, 'text', new Map([['b', new Set([2])]])], b: Uint8Array.of(1) };
const results = { from: 1, to: 9, cells: [4, -7, 5, 8] };
const messages: readonly Message[] = [
  { plan: { round: 1, time: 5, lead: 50, basis: 0, paths: [[], ['a', 2, 'b', 2], ['b', 0]], isWhole: false } },
  { report: { round: 1, results, hashes: [2, -1] } },
  { differs: 'the state' },
];

const rounds: Target = {
  name: 'rounds',
  shows: 'plans and reports of replicas that compare themselves: refused, or fit for comparing',
  bytesMax: 512,
  words: ['null', '[]', '{}', '""', '1e999', '-1', '0.5', '"__proto__"', '"length"'].map((word) => [
    ...Buffer.from(word),
  ]),
  seeds: () => messages.map((message) => new TextEncoder().encode(JSON.stringify(message))),
  run(input) {
    let message: Message;
    try {
      message = messageIn(input);
    } catch (error) {
      return ok(error instanceof SyntaxError || error instanceof TypeError);
    }
    if ('plan' in message) for (const path of message.plan.paths) ok(Number.isInteger(printAt(state, path)[1]));
    else if ('report' in message && message.report.results) {
      const other = message.report.results;
      strictEqual(firstMismatch(other, other), undefined);
      strictEqual(firstMismatch(results, other)?.position, firstMismatch(other, results)?.position);
    }
  },
};

/** All of them. */
export const deployingTargets: readonly Target[] = [versions, rounds];
