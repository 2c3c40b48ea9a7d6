/** The fuzz targets of durable groups: the packets of a restart, votes, and the records of a log. */
import assert from 'node:assert/strict';
import { advance, Cursor, foundAt } from '../../../lib/durable/cursor.js';
import { deliveriesOf, fieldsOf, readRecord, viewInfoOf, type LogRecord } from '../../../lib/durable/records.js';
import { seekSuffix, Suffix } from '../../../lib/durable/suffix.js';
import type { FoundLog } from '../../../lib/events.js';
import type { DomainId, NodeId } from '../../../lib/ids.js';
import { readStoredVotes } from '../../../lib/legacy/votes.js';
import { takeOne } from '../../../lib/multicasts/deliveries.js';
import { Malformed } from '../../../lib/wire/bytes.js';
import type { Target } from '../fuzz/fuzz.js';
import { momentOf, takeInAt, type Moment } from '../fuzz/moments.js';
import {
  act,
  actorOf,
  at,
  crash,
  createNetwork,
  join,
  multicast,
  replicated,
  run,
  start,
  type Network,
} from '../../lib/network.js';

const domain = 'a#101' as DomainId;
const members = [{ node: 'a#101' as NodeId, joined: 4 }];
const history = { domain, view: 4, generation: 1, forced: 0, resumedAt: 0 };
const view = {
  history,
  domain,
  groupId: 1,
  id: 4,
  previous: null,
  members,
  rank: 0,
  joined: members,
  left: [],
  position: 0,
  time: 0,
};
const client = 'x#7' as NodeId;
const message = {
  kind: 'messages',
  rank: 0,
  message: 1,
  count: 1,
  time: 5,
  order: 'total',
  firstBytes: 1,
  body: Uint8Array.of(1),
} as const;
const log: readonly LogRecord[] = [
  {
    kind: 'start',
    codec: 'none',
    served: [{ client, floor: 1, numbers: [2] }],
    within: { view, position: 0, time: 0, order: 0 },
    rules: 'current',
  },
  { kind: 'chunk', last: true, body: Uint8Array.of(1, 2) },
  { ...message, position: 1, request: null },
  { ...message, position: 2, request: { client, number: 3, lowest: 3, repeated: false } },
  { kind: 'view', view: { ...view, id: 5, position: 2 }, isOwn: true, rules: 'current' },
];

/** Records, each behind a byte with its length. */
function spelled(records: readonly LogRecord[]): Uint8Array {
  const all = records.map((record) => [...fieldsOf(record), ...(record.body ?? [])]);
  return Uint8Array.from(all.flatMap((bytes) => [bytes.length, ...bytes]));
}

/** Reads a log as a member does that surveys it, applies it, and searches it for a joiner. */
function readLog(bytes: Uint8Array): FoundLog {
  const cursor = new Cursor();
  const suffix = new Suffix({ domain, view: 4, position: 1, order: 0 }, { domain, view: 5 });
  for (let from = 0; from < bytes.length; from += 1 + bytes[from]!) {
    const record = readRecord(bytes.subarray(from + 1, from + 1 + bytes[from]!));
    advance(cursor, record);
    // what the survey accepts must not fail later, when the group has chosen this log
    assert.doesNotThrow(() => {
      seekSuffix(suffix, record);
      if (record.kind !== 'messages') return;
      const deliveries = deliveriesOf(record, viewInfoOf('g', cursor.view!));
      while (deliveries.count > 0) assert(takeOne(deliveries).end <= record.body!.length);
    }, Error);
  }
  return foundAt(cursor, 101);
}

function startWith(net: Network, name: string, taken: readonly Uint8Array[], logs: readonly FoundLog[] = []): void {
  const member = start(net, name, {
    hasFolder: true,
    challenge: () => 7,
  });
  act(net, member, { kind: 'inherited', taken, others: [], isDamaged: false });
  join(net, name, 'g', { ...replicated, mode: 'durable' });
  const blank = { incarnation: net.incarnations, isDamaged: false, domain, copy: null, served: [] };
  act(net, member, { kind: 'logs', group: 'g', logs: [blank, ...logs] });
  run(net, 600);
}

/** Kills a node, and returns all votes that it has written. */
function votesAtCrash(net: Network, name: string): Uint8Array[] {
  const { told } = at(net, name);
  crash(net, name);
  return told.flatMap((effect) => (effect.kind === 'votes' ? [effect.bytes] : []));
}

const kinds = [
  'call',
  'present',
  'fetch',
  'prove',
  'config-snapshot',
  'ended',
  'report',
  'waiting',
  'install',
  'data',
  'row',
];

/** A restart with a recovery round, a wait, a resumption and an operator. Has a moment for each kind and size of packet. */
function recordRestart(): { moments: Moment[]; votes: Uint8Array[] } {
  const net = createNetwork();
  for (const name of ['a', 'b', 'c']) startWith(net, name, []);
  const ofC = votesAtCrash(net, 'c');
  run(net, 1000);
  const [ofA, ofB] = [votesAtCrash(net, 'a'), votesAtCrash(net, 'b')];
  const found = new Map<string, Moment>();
  net.rule = (sent) => {
    const kind = kinds.find((one) => sent.holds.some((held) => held.endsWith(one)));
    const victim = [...net.members.values()].find(({ address }) => address === sent.to);
    const key = `${kind ?? ''} ${sent.bytes.length >> 4}`;
    if (kind && victim && !found.has(key)) found.set(key, momentOf(kind, net, victim, sent));
    return 'pass';
  };
  startWith(net, 'c', ofC.slice(-1));
  startWith(net, 'b', ofB.slice(-1));
  startWith(net, 'a', ofA.slice(-1), [readLog(spelled(log))]);
  act(net, at(net, 'a'), { kind: 'force', nodes: ['a', 'b', 'c'] });
  run(net, 1500);
  const { id, position } = actorOf(at(net, 'a')).views.at(-1)!;
  act(net, at(net, 'a'), { kind: 'synced', group: 'g', view: id, position, bytes: 0 });
  multicast(net, 'a', 'tea');
  run(net, 100);
  for (const name of ['a', 'b', 'c']) crash(net, name);
  startWith(net, 'b', ofB.slice(-1));
  act(net, at(net, 'b'), { kind: 'force', nodes: ['b'] });
  startWith(net, 'b', votesAtCrash(net, 'b').slice(-1));
  startWith(net, 'c', ofC.slice(-1));
  const moments = [...found.values()];
  assert.deepEqual(new Set(moments.map(({ kind }) => kind)), new Set(kinds));
  return { moments, votes: ofA.slice(-2) };
}

let recorded: ReturnType<typeof recordRestart> | undefined;

const restarts: Target = {
  name: 'restarts',
  shows: 'packets of a roll call and of a durable group, to a node that restarts, waits for logs or resumes',
  bytesMax: 4096,
  words: [],
  seeds: () => (recorded ??= recordRestart()).moments.map(({ items }, i) => Uint8Array.of(i, ...items)),
  run(input) {
    const { moments } = (recorded ??= recordRestart());
    takeInAt(moments[(input[0] ?? 0) % moments.length]!, input.subarray(1));
  },
};

const records: Target = {
  name: 'records',
  shows: 'votes and the records of logs, behind their checksums: refused at once, or fit for use',
  bytesMax: 2048,
  words: [[0xff, 0xff, 0xff, 0xff, 0x7f]],
  seeds: () => [
    ...[log, [{ kind: 'blank', domain } as const]].map((one) => Uint8Array.of(0, ...spelled(one))),
    ...(recorded ??= recordRestart()).votes.map((bytes) => Uint8Array.of(1, ...bytes)),
  ],
  run(input) {
    const bytes = input.subarray(1);
    try {
      if ((input[0] ?? 0) % 2 === 0) return void readLog(bytes);
      readStoredVotes(bytes);
    } catch (error) {
      if (error instanceof Malformed) return;
      throw error;
    }
    startWith({ ...createNetwork(), incarnations: 1_000_000 }, 'a', [bytes]);
  },
};

/** Both targets. */
export const durableTargets: readonly Target[] = [restarts, records];
