/** What is fuzzed: every parser of what comes from outside a process. */
import { deepStrictEqual, strictEqual } from 'node:assert/strict';
import { isIPv4 } from 'node:net';
import { streamMessageBytesMax } from '../../../lib/limits.js';
import { NotDecodable } from '../../../actors/groups/errors/errors.js';
import { PacketTap, followedMax } from '../../../actors/operations/inspector/packet-tap.js';
import { Sampling } from '../../../actors/operations/inspector/sampling.js';
import { SnapshotDecoder, stateEncoder, StateRefused } from '../../../actors/storage/codec/snapshot.js';
import {
  bootstrapTable,
  define,
  definition,
  openTable,
  StructureTable,
} from '../../../actors/storage/codec/structures.js';
import { parseAsk, parseSend } from '../../../actors/operations/cli/member-send.js';
import { contextBytes, contextIfFits, messageAt } from '../../../actors/storage/codec/trace-context.js';
import { decodeWith, encodeValue, encodeWith } from '../../../actors/storage/codec/values.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import { readSummaries } from '../../../actors/groups/host/reports/summaries.js';
import { flushMessage } from '../../../lib/wire/flush-messages.js';
import { routingMessage } from '../../../lib/wire/routing-messages.js';
import { linkContext, linkMessage } from '../../../lib/links/messages.js';
import { nodeId, type ConfigNumber, type DomainId, type GroupId } from '../../../lib/ids.js';
import { noticeForm } from '../../../lib/membership/notices.js';
import { controlMessage } from '../../../lib/membership/messages.js';
import type { Config, NodeInfo } from '../../../lib/membership/configuration.js';
import { overhearPacket, Observer } from '../../../lib/inspection/observer.js';
import { answer, question } from '../../../lib/inspection/node-reports.js';
import { check } from '../../../actors/operations/checker/check.js';
import { parseTrace } from '../../../actors/operations/checker/parse.js';
import { formatReport } from '../../../actors/operations/checker/report.js';
import { composingTargets } from './composing.js';
import { deployingTargets } from './deploying.js';
import { gatewayTargets } from './gateway.js';
import { operatingTargets } from './operating.js';
import { orders } from './orders.js';
import { rosters } from './rosters.js';
import { Malformed, Reader, Writer } from '../../../lib/wire/bytes.js';
import { Section, tagOf, whose } from '../../../lib/wire/packet.js';
import { takeApart } from '../../../lib/wire/parts.js';
import { encode, type WireCodec } from '../../../lib/wire/schema.js';
import { addressFault, domainTag, parseAddress } from '../../../transport/addresses.js';
import { parseSocketTable } from '../../../transport/beacons/beacon.js';
import { encodeHandshake, HandshakeReader, meshMagic } from '../../../transport/connections/handshake.js';
import { messageKindMax, MessageReader, unitsOf } from '../../../transport/connections/messages.js';
import { KeyPair } from '../../../transport/encryption/key-agreement.js';
import { drawShare } from '../../../transport/encryption/key-agreement.js';
import { userHandshakes } from '../../../transport/local/user-handshake.js';
import { RecordReader, RecordWriter } from '../../../transport/encryption/records.js';
import { Rekeying } from '../../../transport/encryption/rekeying.js';
import { EncryptedDatagrams } from '../../../transport/encryption/encrypted-datagrams.js';
import { AcceptingHandshake, ConnectingHandshake } from '../../../transport/connections/encrypted-handshake.js';
import { diskFiles, sharedCopies } from '../../actors/storage/disk/fuzz-target.js';
import { durableTargets } from '../durable/fuzz-targets.js';
import { natsPieces } from '../../transport/nats/fuzz-target.js';
import { goodTrace } from '../../actors/operations/checker/good.js';
import { packet } from '../../lib/packets.js';
import { defaults } from '../../../lib/state/options.js';
import { ordinary } from '../../lib/profiles.js';
import { ringOf } from '../../transport/keyed.js';
import type { Target } from './fuzz.js';
import { type Moment, moments, recorded, takeInAt } from './moments.js';
import { partitionTargets } from '../partitions/fuzz-targets.js';

const text = new TextEncoder();
const untext = new TextDecoder();

function wordsOf(...words: readonly string[]): number[][] {
  return words.map((word) => [...text.encode(word)]);
}

/** Throws unless a parser refused what it was given in the way it is to. */
function onlyRefused(error: unknown, by: abstract new (...args: never[]) => Error): void {
  if (!(error instanceof by)) throw error;
}

/** A node at some moment of its incarnation takes in packets, as its runner would give them, and goes on. */
const datagrams: Target = {
  name: 'datagrams',
  shows:
    'packets of every kind, and noise, to a node: bootstrapping, joining, in a group, in a view change, giving a state, alone',
  bytesMax: 4096,
  words: [],
  seeds: () => recorded(),
  run(input) {
    const all = moments();
    takeInAt(all[(input[0] ?? 0) % all.length] as Moment, input.subarray(1));
  },
};

/** Records that one packet can have a looker-on make. */
const seenMax = 4096;

/** A looker-on hears a packet at some moment of a node's incarnation, twice: it keeps and tells no more than its limits. */
const overheard: Target = {
  name: 'overheard',
  shows: 'packets of every kind, and noise, to who looks on',
  bytesMax: 4096,
  words: [],
  seeds: () => moments().map(({ packet: bytes }, i) => Uint8Array.of(i, ...bytes)),
  run(input) {
    const all = moments();
    const { node, now } = all[(input[0] ?? 0) % all.length] as Moment;
    if (node.domain === null) return;
    let seen = 0;
    const packetTap = new PacketTap(
      () => node.self,
      new Sampling(),
      () => (seen += 1),
    );
    packetTap.follow(node.domain);
    const observer = new Observer({ domain: node.options.domain, name: 'eye', incarnation: 7, metadata: '' }, now);
    observer.config = node.domain;
    for (let i = 0; i < 2; i++) packetTap.hear(input.subarray(1), 0);
    overhearPacket(observer, input.subarray(1), 'anywhere', now);
    if (seen > seenMax || packetTap.followed.size > followedMax) throw new Error(`${seen} records of one packet`);
  },
};

/** How a number ends that a heartbeat keeps for its ranking. A reader skips those that only a later release knows. */
const rankingTail = Buffer.of(0xff, 0xff, 0xff, 0xff, 0x0f);

/** A message that is read is written again as the same bytes: there is one form of each, and nothing is left over. */
function rewritten<T>(codec: WireCodec<T>, bytes: Uint8Array): void {
  const r = new Reader(bytes);
  let message: T;
  try {
    message = codec.read(r);
  } catch (error) {
    onlyRefused(error, Malformed);
    return;
  }
  const w = new Writer(256);
  codec.write(w, message);
  const read = bytes.slice(0, r.at);
  const isRanked = (message as { kind?: unknown }).kind === 'heartbeat' && Buffer.from(read).includes(rankingTail);
  if (isRanked) deepStrictEqual(codec.read(new Reader(w.take())), message);
  else deepStrictEqual(w.take(), read);
}

const codecs = [
  controlMessage,
  flushMessage,
  linkContext,
  linkMessage,
  question,
  answer,
  routingMessage,
  noticeForm,
] as const;

/** No packet holds a notice of exclusion. */
const notice = { incarnation: 7, number: 300 as ConfigNumber, groups: [1, 200] as GroupId[], isFinal: false };

/** The messages of both planes. */
const messages: Target = {
  name: 'messages',
  shows: 'control, flush and link messages, and notices of exclusion: what is read is written again as the same bytes',
  bytesMax: 4096,
  words: [],
  seeds: () => [
    ...recorded().flatMap((packets) => codecs.map((_, i) => Uint8Array.of(i, ...packets.subarray(4)))),
    Uint8Array.of(codecs.indexOf(noticeForm), ...encode(noticeForm, notice)),
  ],
  run: (input) => rewritten(codecs[(input[0] ?? 0) % codecs.length] as WireCodec<unknown>, input.subarray(1)),
};

const tag = domainTag('fuzz');

/** What a stream says, read in pieces of this size: who greets, what came, and why it ends. */
function readStream(bytes: Uint8Array, size: number, isMesh: boolean): unknown {
  const handshake = isMesh ? new HandshakeReader(tag, meshMagic) : new HandshakeReader(tag);
  const reader = new MessageReader(isMesh ? messageKindMax : 0);
  const said: { address?: string; refused?: string; messages: [number, Uint8Array][] } = { messages: [] };
  let isGreeted = false;
  for (let at = 0; at < bytes.length && said.refused === undefined; at += size) {
    let chunk: Uint8Array = bytes.slice(at, at + size);
    if (!isGreeted) {
      const result = handshake.push(chunk);
      if (result.kind === 'bad') said.refused = result.reason;
      if (result.kind !== 'hello') continue;
      isGreeted = true;
      said.address = result.address;
      chunk = result.rest;
    }
    const reason = reader.push(chunk, (message, kind) => {
      if (message.length > streamMessageBytesMax) throw new Error(`a message of ${message.length} bytes`);
      said.messages.push([kind, message.slice()]);
    });
    if (reason !== null) said.refused = reason;
  }
  return said;
}

/** Stream frames. */
const streams: Target = {
  name: 'streams',
  shows: 'greetings and messages of connections: the same, in whatever pieces they come',
  bytesMax: 2048,
  words: [[0x8b, 0x4e, 0x47, 0x53], [0x8b, 0x4e, 0x47, 0x4d], [...tag], [0, 0x10, 0, 0], [0, 0x0f, 0xff, 0xff]],
  seeds: () =>
    [false, true].map((isMesh) => {
      const pieces = [encodeHandshake(tag, '127.0.0.1:4000', ...(isMesh ? [meshMagic] : []))];
      for (let kind = 0; kind <= (isMesh ? messageKindMax : 0); kind++)
        for (const unit of unitsOf([Uint8Array.of(1, 2, 3), new Uint8Array(0)], kind)) pieces.push(...unit.pieces);
      return Uint8Array.of(isMesh ? 1 : 0, ...pieces.flatMap((bytes) => [...bytes]));
    }),
  run(input) {
    const isMesh = (input[0] ?? 0) % 2 === 1;
    const bytes = input.subarray(1);
    const whole = readStream(bytes, Infinity, isMesh);
    for (const size of [1, 3, 64]) deepStrictEqual(readStream(bytes, size, isMesh), whole);
  },
};

const userShare = drawShare();
const userEnd = (address: string) => userHandshakes({ tag, address, share: userShare, isTrusted: () => true });

/** What any user of a machine can send to a node of the default transport, or answer to it. */
const users: Target = {
  name: 'users',
  shows: 'handshakes that prove a user: none passes without a fresh proof',
  bytesMax: 256,
  words: [[...meshMagic], [...tag], [...Buffer.from('local:1')]],
  seeds: () => [Buffer.concat([userEnd('local:1').connecting('local:2').handshakeMessage, new Uint8Array(32)])],
  run(input) {
    for (const handshake of [userEnd('local:2').accepting(), userEnd('local:2').connecting('local:1')]) {
      for (let at = 0, kind = 'more'; at < input.length && kind === 'more'; at += 16) {
        ({ kind } = handshake.push(input.subarray(at, at + 16)));
        if (kind === 'hello') throw new Error('a handshake has passed without a proof');
      }
    }
  },
};

const socketRow = (address: string, uid: number): string =>
  ` 1234: ${address} 00000000:0000 07 00000000:00000000 00:00000000 00000000 ${uid}        0 98765 2 0000000000000000 0\n`;

/** The kernel's table of UDP sockets, whose rows any user of a machine can add to. */
const beacons: Target = {
  name: 'beacons',
  shows: 'tables of sockets: only addresses on loopback are taken, and no row changes what another says',
  bytesMax: 1024,
  codeMin: 300,
  words: wordsOf('\n', ' ', ':', '7F', '0100007F', '4294967295'),
  seeds: () => [
    text.encode(socketRow('7F09097F:1F90', 1000) + socketRow('7F0A097F:1F90', 0) + socketRow('00000000:0035', 0)),
  ],
  run(input) {
    const factsIn = (table: string): string[] =>
      parseSocketTable(table).flatMap(({ uid, port, hosts }) =>
        [...hosts].map((host) => {
          if (!isIPv4(host) || !host.startsWith('127.') || !(uid >= 0 && port <= 65_535))
            throw new Error(`${host}:${port} of user ${uid} was taken`);
          return `${uid} ${host}:${port}`;
        }),
      );
    const table = Buffer.from(input).toString('latin1');
    deepStrictEqual(new Set(factsIn(table)), new Set(table.split('\n').flatMap(factsIn)));
  },
};

/** One end of a domain under a key: a node that believes a sender, and what it is sent. */
function openEncrypted() {
  const keyring = ringOf('fuzz');
  const said: Buffer[] = [];
  const [a, b] = [1, 2].map(
    (port) =>
      new EncryptedDatagrams({
        keyring,
        domain: 'fuzz',
        own: { host: '127.0.0.1', port, family: 4 },
        send: (pieces) => said.push(Buffer.concat(pieces)),
      }),
  ) as [EncryptedDatagrams, EncryptedDatagrams];
  a.challengeAll();
  const frames: Buffer[] = [];
  for (let frame = said.shift(); frame; frame = said.shift()) {
    frames.push(frame);
    for (const each of [a, b]) each.open(frame);
  }
  for (const bytes of [new Uint8Array(0), new Uint8Array(40)]) {
    frames.push(Buffer.concat(a.encryptMulticast(bytes)), Buffer.concat(a.encryptUnicast(bytes)));
  }
  const records = { keyring, key: keyring.used, transcript: tag, writer: 'accepting' } as const;
  const writer = new RecordWriter(records);
  const plain = Uint8Array.from({ length: 60 }, (_, i) => i);
  const stream = Buffer.concat(
    [plain.subarray(0, 20), plain.subarray(20), new Uint8Array(0)].flatMap((bytes) => writer.encrypt(bytes)),
  );
  const encryption = { keyring, tag, address: '127.0.0.1:4000', magic: meshMagic };
  return { b, frames, authentic: new Set(frames.map(String)), records, stream, plain, encryption };
}

let encryptedEnd: ReturnType<typeof openEncrypted> | undefined;

/** What anybody can send to a node under a key. */
const encrypted: Target = {
  name: 'sealed',
  shows: 'datagrams, greetings and records under a key: nothing is taken that was not sent so',
  bytesMax: 1024,
  words: [[0x8b, 0x4e, 0x47, 0x44], [0x8b, 0x4e, 0x47, 0x4d, 2], [...tag], [0, 0, 0, 0], [0, 1, 0, 0]],
  seeds() {
    const { frames, stream, encryption } = (encryptedEnd ??= openEncrypted());
    const { handshakeMessage } = new ConnectingHandshake(encryption);
    const answer = new AcceptingHandshake(encryption).push(handshakeMessage);
    const handshakes = [handshakeMessage, answer.kind === 'more' && answer.answer ? answer.answer : handshakeMessage];
    return [
      ...frames.map((bytes) => [0, ...bytes]),
      [1, ...stream],
      ...handshakes.flatMap((bytes) => [
        [2, ...bytes],
        [3, ...bytes],
      ]),
    ].map((bytes) => Uint8Array.from(bytes));
  },
  run(input) {
    const { b, authentic, records, plain, encryption } = (encryptedEnd ??= openEncrypted());
    const bytes = Buffer.from(input.subarray(1));
    const parser = (input[0] ?? 0) % 4;
    if (parser === 0) {
      if (b.open(bytes).kind === 'datagram' && !authentic.has(String(bytes)))
        throw new Error('a forged datagram was taken');
      return;
    }
    for (const size of [Infinity, 1, 7]) {
      const taken: Uint8Array[] = [];
      const reader = new RecordReader(records);
      const handshake = parser === 2 ? new AcceptingHandshake(encryption) : new ConnectingHandshake(encryption);
      for (let at = 0; at < bytes.length; at += size) {
        const chunk = bytes.subarray(at, at + size);
        if (parser === 1 && reader.push(chunk, (each) => taken.push(each)) !== null) break;
        if (parser === 1) continue;
        const { kind } = handshake.push(chunk);
        if (kind === 'hello') throw new Error('who has no key was greeted');
        if (kind === 'bad') break;
      }
      const all = Buffer.concat(taken);
      deepStrictEqual([...all], [...plain.subarray(0, all.length)]);
    }
  },
};

/**
 * Two nodes that share a group key, in a domain that a third leaves then; what the younger takes of users, beside that of `frames`, is an
 * error. `begin` makes the younger anew, and `end` tells it of the later state, and of its key.
 */
function openRekeyed() {
  const frames: Uint8Array[] = [];
  const pairs = [new KeyPair(), new KeyPair(), new KeyPair()] as const;
  const nodes = ['a', 'b', 'x'].map((name, i): NodeInfo => {
    const publicKey = pairs[i]?.publicKey ?? '';
    const rest = {
      weight: 1,
      process: '',
      metadata: defaults.metadata,
      ...ordinary,
      publicKey,
      joined: i + 1,
    };
    return { id: nodeId(name, i + 1), name, incarnation: i + 1, address: name, ...rest };
  });
  const rules = { quorum: 'majority', heartbeat: 0, timeout: 0 } as const;
  const config: Config = { id: 'a#1' as DomainId, number: 2, rules, nodes, groups: new Map() };
  const said = new Set<string>();
  const keep = (bytes: Uint8Array): void => void frames.push(bytes.slice());
  const node = (i: 0 | 1, take: (bytes: Uint8Array) => void) =>
    new Rekeying({
      domain: 'fuzz',
      self: nodeId(i === 0 ? 'a' : 'b', i + 1),
      keyPair: pairs[i],
      transport: {
        multicast: (bytes) => (keep(bytes), true),
        unicast: (_, bytes) => keep(bytes),
        stream: (_, bytes) => keep(bytes),
      },
      // nobody asks for a key here
      clock: { now: () => 0, after: () => ({}), cancel: () => {} },
      take: (_, bytes) => take(bytes),
      streamDown: () => {},
      warn: () => {},
    });
  // the core reads only the header of a packet with another version
  const payloadsOf = (bytes: Uint8Array) =>
    whose(bytes, tagOf('fuzz')) === 'another-version'
      ? []
      : takeApart(bytes).parts.filter(({ purpose }) => purpose === 'payload');
  const a = node(0, () => {});
  a.follow(config);
  const given = [...frames];
  const header = { domain: tagOf('fuzz'), source: 1, destination: 0, lineage: 7, number: 2 };
  for (const kinds of [[Section.data], [Section.ackVector, Section.link, Section.control]]) {
    const sections = kinds.map((kind) => ({ kind, body: Uint8Array.of(1, 2, 3) }));
    const clear = packet(header, sections);
    for (const payload of payloadsOf(clear)) said.add(String(payload.bytes));
    a.multicast(clear);
    frames.push(clear);
  }
  const later: Config = { ...config, number: 3, nodes: nodes.slice(0, 2) };
  const before = frames.length;
  a.follow(later);
  const givenLater = frames.slice(before);
  const hear = (b: Rekeying, keys: readonly Uint8Array[]): void => {
    for (const frame of keys) b.receive('datagram', frame, 'a');
  };
  const take = (bytes: Uint8Array): void => {
    for (const payload of payloadsOf(bytes)) if (!said.has(String(payload.bytes))) throw new Error('a forged payload');
  };
  return {
    frames: [...frames],
    begin() {
      const b = node(1, take);
      b.follow(config);
      hear(b, given);
      return b;
    },
    // the key first, so that what waits is opened when the state comes
    end(b: Rekeying) {
      hear(b, givenLater);
      b.follow(later);
    },
  };
}

let rekeyedEnd: ReturnType<typeof openRekeyed> | undefined;

/** What anybody with a domain's key can send to a node that has a group key. */
const rekeyed: Target = {
  name: 'rekeyed',
  shows:
    'packets with what users say under a group key, and about such keys: nothing is taken of users that was not sent so, at once or under the next key',
  bytesMax: 1024,
  words: [[9], [10], [9, 40, 0, 0, 2], [10, 2, 0, 0, 0, 1], [2, 3, 0, 0]],
  seeds: () => (rekeyedEnd ??= openRekeyed()).frames,
  run(input) {
    const domain = (rekeyedEnd ??= openRekeyed());
    const b = domain.begin();
    b.receive('datagram', input.slice(), 'a');
    domain.end(b);
    // otherwise nothing that waits was opened
    strictEqual(b.statistics()['groupKeyEpoch'], 3);
  },
};

let table: StructureTable | undefined;

function tableOfThree(): StructureTable {
  if (table) return table;
  table = new StructureTable();
  bootstrapTable(table);
  openTable(table, 3);
  for (const keys of [['type', 'n'], ['a'], ['bytes', 'more', 'set']]) define(table, definition(table, keys));
  return table;
}

/** Messages of applications. What is read can be sent, and arrives as it was. */
const codec: Target = {
  name: 'codec',
  shows:
    'messages of applications, with structures and traces: what is read can be sent again, and is the same when it arrives',
  bytesMax: 4096,
  words: [
    ...wordsOf('__proto__', 'constructor', 'type'),
    [0xd9, 0xe0, 0x00],
    [0xd9, 0x9c, 0xa6],
    [0xd9, 0x9c, 0xa4],
    [0xd8, 0x56],
    [0xc2],
    [0x1d, 3],
    [0x1e, 3],
    [0x1f, 5],
    [0xfb, 0x7f, 0xf8, 0, 0, 0, 0, 0, 0],
  ],
  seeds: () =>
    [
      { type: 'put', n: 5, list: [1, -1, 2.5, 2 ** 40, null, undefined, true], text: 'é€😀' },
      new Map<unknown, unknown>([
        [7, 7n],
        [new Date(5), new Set([1, 2n ** 70n, -(2n ** 70n)])],
      ]),
      [
        Float64Array.of(1),
        new DataView(new ArrayBuffer(3)),
        new ArrayBuffer(2),
        Uint8Array.of(1),
        BigInt64Array.of(1n),
      ],
      { a: { a: { bytes: Uint8Array.of(1), more: [], set: {} } } },
      Uint8Array.of(1, 2, 3),
    ].flatMap((value) => [
      encodeValue(value),
      encodeWith(tableOfThree(), value, noRefs),
      contextIfFits(new Uint8Array(contextBytes).fill(7), encodeValue(value), 4096),
    ]),
  run(input) {
    let value: unknown;
    try {
      // behind the trace that it is part of, if it has one
      const message = input.slice(messageAt(input, 0, input.length));
      value = decodeWith(tableOfThree(), message, noRefs);
    } catch (error) {
      onlyRefused(error, NotDecodable);
      return;
    }
    const again = decodeWith(tableOfThree(), encodeValue(value), noRefs);
    deepStrictEqual(again, value);
  },
};

/** Counts nothing, so that an input means the same whatever came before it. */
/** States. */
const snapshots: Target = {
  name: 'snapshots',
  shows: 'chunks of states: values, or refused',
  bytesMax: 4096,
  words: wordsOf('__proto__', 'constructor'),
  seeds: () => {
    const state = {
      map: new Map([['k', [1, 2.5, -3, 2n ** 70n]]]),
      rows: Array.from({ length: 4 }, (_, id) => ({ id, name: `é${id}`, at: new Date(id) })),
      set: new Set([Uint8Array.of(1), null, undefined, true]),
    };
    return [stateEncoder(state, noRefs).next().chunk];
  },
  run(input) {
    const decoder = new SnapshotDecoder(noRefs);
    try {
      decoder.push(input.slice());
      decoder.finish();
    } catch (error) {
      // a chunk may be the donor's refusal
      if (!(error instanceof StateRefused)) onlyRefused(error, NotDecodable);
    }
  },
};

/** Trace files. */
const traces: Target = {
  name: 'traces',
  shows: 'trace files: read and checked, or refused with a place',
  bytesMax: 8192,
  words: wordsOf('\n', '"e":', '{"e":"view"', '"a#1"', 'null', '[]', '1e999', '__proto__', '-1', '""'),
  seeds: () => {
    const records = goodTrace().map((record) => JSON.stringify(record));
    const kinds = new Map(records.map((record) => [/"e":"[^"]*"/.exec(record)?.[0], record]));
    return [...[...kinds.values()].map((record) => `${record}\n`), records.slice(0, 40).join('\n')].map((trace) =>
      text.encode(trace),
    );
  },
  run(input) {
    const parsed = parseTrace('fuzz', untext.decode(input));
    if (!parsed.ok) {
      if (parsed.error.reason === '' || parsed.error.line < 1) throw new Error('refused without a reason or a place');
      return;
    }
    const report = check(parsed.records, {});
    if (formatReport(report).length === 0) throw new Error('no report');
  },
};

/** Lines that people and scripts write. */
const lines: Target = {
  name: 'lines',
  shows: 'commands of a member and addresses: taken, or refused with a sentence',
  bytesMax: 512,
  words: wordsOf(
    ' ',
    '--size',
    '--order',
    '--rate',
    '--uniform',
    'total',
    'all',
    'majority',
    '1e9',
    '-0',
    ':',
    '[::1]',
    '%',
  ),
  seeds: () =>
    [
      '5 --size 10 --order total --uniform --rate 3',
      'all what is it',
      '3 text',
      '127.0.0.1:4000',
      '[fe80::1%eth0]:1',
    ].map((line) => text.encode(line)),
  run(input) {
    const line = untext.decode(input);
    const words = line.trim().split(/\s+/);
    const attempts = [
      () => parseSend(words, 'stable'),
      () => parseAsk(words, line.trim()),
      () => parseAddress(line),
      () => addressFault(line),
    ];
    for (const attempt of attempts) {
      try {
        attempt();
      } catch (error) {
        const isSentence = error instanceof Error && error.message.length > 10;
        if (!isSentence || error instanceof TypeError || error instanceof RangeError) throw error;
      }
    }
  },
};

/** The tables that a node sends to an observer. */
const summaries: Target = {
  name: 'summaries',
  shows: 'summaries of states: what is read is well formed, so it is read again as the same',
  bytesMax: 2048,
  words: wordsOf('null', '[]', '{}', '1e999', '"__proto__"', '"toString":', '-1', '""'),
  seeds: () => [text.encode('[["g",[{"title":"T","columns":["a","b"],"rows":[["x",1]],"total":3}]]]')],
  run(input) {
    const rewrite = (json: string): string =>
      JSON.stringify([...readSummaries(json)].map(([group, { tables, pending }]) => [group, tables, pending]));
    const written = rewrite(untext.decode(input));
    deepStrictEqual(rewrite(written), written);
  },
};

/** All of them. */
export const targets: readonly Target[] = [
  datagrams,
  overheard,
  messages,
  streams,
  users,
  beacons,
  encrypted,
  rekeyed,
  codec,
  snapshots,
  traces,
  lines,
  summaries,
  orders,
  rosters,
  diskFiles,
  sharedCopies,
  natsPieces,
  ...durableTargets,
  ...partitionTargets,
  ...operatingTargets,
  ...composingTargets,
  ...deployingTargets,
  ...gatewayTargets,
];
