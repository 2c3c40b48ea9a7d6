/**
 * No key encrypts more than it may. Connections renew their keys. Datagrams go
 * on under a new incarnation. The tests set a limit that is reached at once, and check what travels.
 */
import { randomBytes } from 'node:crypto';
import test from 'ava';
import { domainTag } from '../../transport/addresses.js';
import { blocksOf } from '../../transport/encryption/aes-gcm.js';
import { meshMagic, type RecordChannel } from '../../transport/connections/handshake.js';
import { Keyring } from '../../transport/keyring.js';
import { RecordReader, RecordWriter } from '../../transport/encryption/records.js';
import { encryptedBytes } from '../../transport/encryption/frame.js';
import { EncryptedDatagrams } from '../../transport/encryption/encrypted-datagrams.js';
import { AcceptingHandshake, ConnectingHandshake } from '../../transport/connections/encrypted-handshake.js';
import { tcp } from '../../transport/tcp/tcp.js';
import type { TransportFactory } from '../../transport/transport.js';
import { udpMulticast } from '../../transport/udp/udp-multicast.js';
import { freshDomain, nodes } from './compliance.js';
import { introduced, keyOf, under } from './keyed.js';
import { bytesOf } from './listener.js';

const blocksMax = 1000;
const ringOf = (limit = blocksMax): Keyring => new Keyring([keyOf('a')], limit);

/** What each key of a stream of records has encrypted, in blocks: a record of kind 2 ends its part. */
function wearOf(stream: Buffer): number[] {
  const parts = [0];
  for (let from = 0; from < stream.length;) {
    const kind = stream.readUInt8(from);
    const length = stream.readUIntBE(from + 1, 3);
    parts[parts.length - 1] = (parts.at(-1) ?? 0) + blocksOf(length, 4);
    if (kind === 2) parts.push(0);
    from += 20 + length;
  }
  return parts;
}

/** Both ends of a connection that has just begun. */
function begun(): readonly [connecting: RecordChannel, accepting: RecordChannel] {
  const options = { keyring: ringOf(), tag: domainTag('d'), address: '127.0.0.1:7000', magic: meshMagic };
  const [connecting, accepting] = [new ConnectingHandshake(options), new AcceptingHandshake(options)];
  const answered = accepting.push(connecting.handshakeMessage);
  const one = connecting.push((answered.kind === 'more' ? answered.answer : undefined) as Buffer);
  const other = accepting.push((one.kind === 'hello' ? one.answer : undefined) as Buffer);
  if (one.kind !== 'hello' || other.kind !== 'hello' || !one.records || !other.records)
    throw new Error('no connection');
  return [one.records, other.records];
}

test('a connection renews its keys in both directions before one reaches its limit', (t) => {
  const ends = begun();
  for (const [from, to] of [ends, ends.toReversed() as [RecordChannel, RecordChannel]]) {
    const said: Buffer[] = [];
    const heard: Uint8Array[] = [];
    const encrypted: Uint8Array[] = [];
    for (let i = 0; i < 300; i++) {
      const bytes = randomBytes(i * 10);
      said.push(bytes);
      const pieces = from.writer.encrypt(bytes);
      encrypted.push(...pieces);
      for (const piece of pieces)
        t.is(
          to.reader.push(piece, (each) => heard.push(each)),
          null,
        );
    }
    t.true(Buffer.concat(said).equals(Buffer.concat(heard)));
    const wear = wearOf(Buffer.concat(encrypted));
    t.true(wear.length > 25 && Math.max(...wear) <= blocksMax, wear.join());
  }
});

test('a connection also renews its keys after the domain has changed its key', (t) => {
  const ring = new Keyring([keyOf('a'), keyOf('b')], blocksMax);
  const common = {
    keyring: ring,
    key: keyOf('a'),
    transcript: randomBytes(32),
    writer: 'accepting',
  } as const;
  const [writer, reader] = [new RecordWriter(common), new RecordReader(common)];
  const heard: Uint8Array[] = [];
  for (let i = 0; i < 40; i++) {
    if (i % 10 === 5) ring.replace(ring.keys.toReversed());
    for (const piece of writer.encrypt(Buffer.alloc(1600, i)))
      t.is(
        reader.push(piece, (each) => heard.push(each)),
        null,
      );
  }
  t.is(Buffer.concat(heard).length, 40 * 1600);
});

test('datagrams go on under a new incarnation before a key reaches its limit, and none is refused', (t) => {
  const clock = { now: 1000 };
  const wear = new Map<string, number>();
  const underWay: { readonly from: number; readonly frame: Buffer }[] = [];
  const ring = ringOf();
  const ends = [1, 2, 3].map((port) => {
    const end = new EncryptedDatagrams({
      keyring: ring,
      domain: 'd',
      own: { host: '10.0.0.1', port, family: 4 },
      now: () => clock.now,
      send: (pieces) => carry(port, pieces),
    });
    return { port, end };
  });
  function carry(from: number, pieces: readonly Uint8Array[]): void {
    const frame = Buffer.concat(pieces);
    const incarnation = frame.toString('hex', 20, 32);
    wear.set(incarnation, (wear.get(incarnation) ?? 0) + blocksOf(frame.length - encryptedBytes, 62));
    underWay.push({ from, frame });
  }
  const refused: string[] = [];
  let heard = 0;
  const settle = (): void => {
    for (let next = underWay.shift(); next; next = underWay.shift()) {
      for (const { port, end } of ends) {
        const opened = end.open(Buffer.from(next.frame));
        if (port === next.from) t.deepEqual(opened, { kind: 'refused', why: 'seen before' }, 'its own');
        else if (opened.kind === 'refused') refused.push(opened.why);
        else if (opened.kind === 'datagram') heard += 1;
      }
    }
  };
  for (const { end } of ends) end.challengeAll();
  settle();
  const rounds = 400;
  for (let i = 0; i < rounds; i++) {
    clock.now += 100;
    for (const { port, end } of ends) carry(port, end.encryptMulticast(Buffer.alloc(i % 500)));
    settle();
  }
  t.deepEqual(refused, []);
  t.is(heard, rounds * ends.length * (ends.length - 1));
  t.true(wear.size > 3 * ends.length && Math.max(...wear.values()) <= blocksMax, [...wear.values()].join());
});

/** Nodes that know those that were opened before them. */
function mesh(): TransportFactory {
  const seeds: string[] = [];
  return async (domain, handlers, keyring) => {
    const transport = await tcp({ seeds: [...seeds] })(domain, handlers, keyring);
    seeds.push(transport.address);
    return transport;
  };
}

for (const [name, network] of [
  ['udp', introduced(under(ringOf(2 ** 13), udpMulticast()))],
  ['tcp', under(ringOf(2 ** 13), mesh())],
] as const) {
  test(`${name}: nodes go on talking though their keys reach the limit at once`, async (t) => {
    const [a, b] = await nodes(t, network, 2, freshDomain());
    for (let i = 0; i < 100; i++) {
      a.transport.stream(b.address, bytesOf(`${i}`.padEnd(10_000)));
      b.transport.stream(a.address, bytesOf(`${i}`.padEnd(10_000)));
      const { length } = b.datagrams;
      // one may get lost, as any datagram: here a key lasts for a dozen
      const timer = setInterval(() => a.transport.multicast(bytesOf('x'.repeat(10_000))), 2);
      await b.until(() => b.datagrams.length > length);
      clearInterval(timer);
    }
    await a.until(() => a.messages.length === 100);
    await b.until(() => b.messages.length === 100);
    t.deepEqual([a.downs, b.downs], [[], []]);
  });
}
