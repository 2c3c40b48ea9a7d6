/**
 * Group keys. Every node in the domain has the present key, a node that is gone gets no later one, and messages that
 * wait for a key are not lost.
 */
import test from 'ava';
import { ProtocolBug } from '../../lib/assert.js';
import type { DomainId, NodeId } from '../../lib/ids.js';
import { incarnationOf, nodeId } from '../../lib/ids.js';
import { beginEpoch, open as openEncrypted, encrypt, GroupKeys } from '../../lib/keying/group-keys.js';
import { formerKeyMillis, encryptedBlocksMax, streamBacklogBytesMax } from '../../lib/limits.js';
import type { Config, NodeInfo } from '../../lib/membership/configuration.js';
import { Reader } from '../../lib/wire/bytes.js';
import { Section, sectionHeaderBytes, tagOf, whose } from '../../lib/wire/packet.js';
import { takeApart } from '../../lib/wire/parts.js';
import { blocksOf } from '../../transport/encryption/aes-gcm.js';
import { KeyPair } from '../../transport/encryption/key-agreement.js';
import { Rekeying, type RekeyingClock } from '../../transport/encryption/rekeying.js';
import { open, packet } from '../lib/packets.js';
import { ordinary } from '../lib/profiles.js';
import { Thief } from './thief.js';

type Heard = readonly { readonly kind: number; readonly text: string }[];

interface Node {
  readonly id: NodeId;
  readonly address: string;
  readonly keyPair: KeyPair;
  readonly rekeying: Rekeying;
  /** Sections that came, by packet. */
  readonly heard: Heard[];
  readonly downs: string[];
  readonly warnings: string[];
  isDead: boolean;
}

const domain = 'd';
const clock: RekeyingClock = {
  now: () => performance.now(),
  after: (millis, run) => setTimeout(run, millis),
  cancel: (timer) => clearTimeout(timer as NodeJS.Timeout | undefined),
};
const id = 'a#1' as DomainId;

/** Nodes on a network that is carried by hand, and the states that they are told of. */
class Bench {
  readonly nodes = new Map<string, Node>();
  /** Everything that was ever sent. */
  readonly recorded: Uint8Array[] = [];
  /** Whether a packet is lost. */
  isLost: (by: string, from: string, to: string, bytes: Uint8Array) => boolean = () => false;
  /** What one key may encrypt, if that is less than usual. */
  blocksMax: number | undefined;
  #under: { by: 'datagram' | 'stream'; from: Node; to: Node; bytes: Uint8Array }[] = [];
  #number = 0;
  #infos: NodeInfo[] = [];

  node(name: string): Node {
    return this.nodes.get(name) as Node;
  }

  /** The next state: these nodes by age; who is new joins by it. */
  config(...names: string[]): Config {
    this.#number += 1;
    const joined = names
      .filter((name) => !this.#infos.some((info) => info.name === name))
      .map((name) => this.#join(name));
    this.#infos = [...this.#infos.filter(({ name }) => names.includes(name)), ...joined];
    const rules = { quorum: 'majority', heartbeat: 0, timeout: 0 } as const;
    return { id, number: this.#number, rules, nodes: this.#infos, groups: new Map() };
  }

  /** Tells these nodes, or all in it, of a state, and carries what comes of that. */
  tell(config: Config, names: readonly string[] = config.nodes.map(({ name }) => name)): void {
    for (const name of names) this.node(name).rekeying.follow(config);
    this.carry();
  }

  #join(name: string): NodeInfo {
    const incarnation = this.nodes.size + 1;
    const keyPair = new KeyPair();
    const self = nodeId(name, incarnation);
    const send = (by: 'datagram' | 'stream', way: string, to: string | null, bytes: Uint8Array): void => {
      if (node.isDead) return;
      this.recorded.push(bytes.slice());
      for (const other of this.nodes.values()) {
        if (other === node || (to !== null && other.address !== to)) continue;
        if (!this.isLost(way, name, other.id, bytes))
          this.#under.push({ by, from: node, to: other, bytes: bytes.slice() });
      }
    };
    const node: Node = {
      id: self,
      address: `at-${name}`,
      keyPair,
      heard: [],
      downs: [],
      warnings: [],
      isDead: false,
      rekeying: new Rekeying({
        domain,
        self,
        keyPair,
        clock,
        transport: {
          multicast(bytes) {
            send('datagram', 'multicast', null, bytes);
            return false;
          },
          unicast: (to, bytes) => send('datagram', 'unicast', to, bytes),
          stream: (to, bytes) => send('stream', 'stream', to, bytes),
        },
        take: (_, bytes) => {
          // the core reads only the header of a packet with another version
          if (whose(bytes, tagOf(domain)) === 'another-version') return;
          const text = (body: Uint8Array) => Buffer.from(body).toString();
          node.heard.push(open(bytes).sections.map(({ kind, body }) => ({ kind, text: text(body) })));
        },
        streamDown: (to) => node.downs.push(to),
        warn: (message) => node.warnings.push(message),
        ...(this.blocksMax === undefined ? {} : { blocksMax: this.blocksMax }),
      }),
    };
    this.nodes.set(name, node);
    const { publicKey } = keyPair;
    const own = { weight: 1, process: '', metadata: '', publicKey, joined: this.#number };
    return { id: self, name, incarnation, address: node.address, ...ordinary, ...own };
  }

  /** A packet as the core of a node would make it. */
  packet(name: string, ...sections: readonly (readonly [number, string])[]): Uint8Array {
    const source = incarnationOf(this.node(name).id);
    const header = { domain: tagOf(domain), source, destination: 0, lineage: 7, number: this.#number };
    return packet(
      header,
      sections.map(([kind, text]) => ({ kind, body: Buffer.from(text) })),
    );
  }

  /** A node says something to all. */
  say(name: string, ...sections: readonly (readonly [number, string])[]): void {
    this.node(name).rekeying.multicast(this.packet(name, ...sections));
  }

  /** Delivers what is under way, and what comes of it. */
  carry(): void {
    for (let next = this.#under.shift(); next; next = this.#under.shift()) {
      if (!next.to.isDead) next.to.rekeying.receive(next.by, next.bytes, next.from.address);
    }
  }

  /** What a node was told of users since it was last asked. */
  told(name: string): string[] {
    const all = this.node(name).heard.splice(0).flat();
    return all.filter(({ kind }) => kind === Section.data || kind === Section.link).map(({ text }) => text);
  }

  /** A node dies, and somebody has all that it had. */
  rob(name: string, ...configs: Config[]): Thief {
    const { id: own, keyPair } = this.node(name);
    const thief = new Thief(own, keyPair);
    for (const config of configs) thief.learn(config);
    return thief;
  }

  /** Of what was recorded from here on: how much was opened, and how much was not. */
  stolen(thief: Thief, from = 0): { opened: number; shut: number } {
    thief.collect(this.recorded);
    const all = this.recorded.slice(from).map((bytes) => thief.steal(bytes));
    const count = (isOpen: boolean) => all.filter((one) => one !== null && (one.payload !== null) === isOpen).length;
    return { opened: count(true), shut: count(false) };
  }

  /** What each key has encrypted of what was recorded from here on, in blocks, by sender and epoch; with how often it was renewed. */
  wear(from = 0): Map<string, { blocks: number; renewals: number }> {
    const wear = new Map<string, { blocks: number; renewals: number }>();
    for (const bytes of this.recorded.slice(from)) {
      const { header, head, parts } = takeApart(bytes);
      for (const { purpose, bytes: section } of parts) {
        if (purpose !== 'sealed') continue;
        const r = new Reader(section, sectionHeaderBytes);
        const epoch = r.varint();
        r.skip(6 + 16);
        const key = `${header.source} ${epoch}`;
        const blocks = (wear.get(key)?.blocks ?? 0) + blocksOf(r.left, head.length);
        wear.set(key, { blocks, renewals: Math.floor(epoch / 2 ** 40) });
      }
    }
    return wear;
  }

  close(): void {
    for (const { rekeying } of this.nodes.values()) rekeying.close();
  }
}

/** Waits for something that timers bring about. */
async function until(bench: Bench, condition: () => boolean): Promise<void> {
  while (!condition()) {
    await new Promise((resolve) => setTimeout(resolve, 2));
    bench.carry();
  }
}

const data = (text: string) => [Section.data, text] as const;

test('a node that is gone can decrypt earlier messages, and no later ones', (t) => {
  const bench = new Bench();
  const first = bench.config('a', 'b', 'x');
  bench.tell(first);
  for (const name of ['a', 'b', 'x']) bench.say(name, data(`before, by ${name}`));
  bench.carry();
  t.deepEqual(bench.told('x'), ['before, by a', 'before, by b']);
  const from = bench.recorded.length;
  const second = bench.config('a', 'b');
  bench.tell(second);
  for (const name of ['a', 'b']) bench.say(name, data(`after, by ${name}`));
  bench.carry();
  t.deepEqual(bench.told('b'), ['before, by a', 'before, by x', 'after, by a']);
  t.deepEqual(bench.told('x'), [], 'it got it all, and has no key for it');
  const thief = bench.rob('x', first, second);
  t.deepEqual(
    [bench.stolen(thief), bench.stolen(thief, from)],
    [
      { opened: 3, shut: 2 },
      { opened: 0, shut: 2 },
    ],
  );
  t.is(thief.keys, 1);
  // the check can fail: who is still there opens them all
  t.deepEqual(bench.stolen(bench.rob('b', first, second)), { opened: 5, shut: 0 });
  bench.close();
});

test('the oldest node cannot decrypt later messages either, though it drew the earlier keys', (t) => {
  const bench = new Bench();
  const first = bench.config('x', 'a', 'b');
  bench.tell(first);
  bench.say('a', data('before'));
  bench.carry();
  const from = bench.recorded.length;
  const second = bench.config('a', 'b');
  bench.tell(second);
  bench.say('b', data('after'));
  bench.carry();
  t.deepEqual(bench.told('a'), ['after']);
  const thief = bench.rob('x', first, second);
  t.deepEqual(
    [bench.stolen(thief), bench.stolen(thief, from)],
    [
      { opened: 1, shut: 1 },
      { opened: 0, shut: 1 },
    ],
  );
  bench.close();
});

test("a node without the new key sends only protocol messages, and holds back the users'", async (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a', 'b', 'x'));
  const config = bench.config('a', 'b');
  // b learns of it first
  bench.tell(config, ['b']);
  bench.node('a').heard.length = 0;
  bench.say('b', [Section.ackVector, 'a row'], data('one'), [Section.control, 'a vote'], [Section.link, 'two']);
  bench.say('b', data('three'));
  bench.carry();
  const plain = [
    { kind: Section.ackVector, text: 'a row' },
    { kind: Section.control, text: 'a vote' },
  ];
  t.deepEqual(bench.node('a').heard, [plain, []], 'and a sign of life');
  t.regex(bench.node('b').rekeying.obstacle ?? '', /waits for the group key of a#1/);
  bench.tell(config, ['a']);
  await until(bench, () => bench.node('b').rekeying.obstacle === null);
  t.deepEqual(bench.told('a'), ['one', 'two', 'three']);
  t.deepEqual(bench.told('x'), []);
  bench.close();
});

test('a node keeps messages under a key, or from a node, that it does not know yet', (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a', 'b', 'x'));
  const config = bench.config('a', 'b', 'c');
  bench.isLost = (_by, _from, to) => to.startsWith('b');
  bench.tell(config, ['a', 'c']);
  bench.isLost = () => false;
  bench.say('a', data('one'), [Section.ackVector, 'a row']);
  bench.say('c', data('two'));
  bench.carry();
  t.deepEqual(
    bench.node('b').heard,
    [[{ kind: Section.ackVector, text: 'a row' }]],
    'what is not sealed does not wait',
  );
  bench.tell(config, ['b']);
  // what b had missed was given again, since it asked
  return until(bench, () => bench.node('b').rekeying.obstacle === null).then(() => {
    t.deepEqual(bench.told('b'), ['one', 'two']);
    bench.close();
  });
});

test('a joiner gets the key even if unicasts are lost', async (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a'));
  bench.say('a', data('alone'));
  bench.isLost = (by) => by === 'unicast';
  bench.tell(bench.config('a', 'b', 'c'));
  bench.say('a', data('one'));
  bench.say('b', data('two'));
  await until(bench, () => ['b', 'c'].every((name) => bench.node(name).rekeying.obstacle === null));
  t.deepEqual(bench.told('c').sort(), ['one', 'two']);
  t.deepEqual(bench.told('b'), ['one']);
  bench.isLost = () => false;
  bench.tell(bench.config('a', 'b', 'c', 'd'));
  bench.say('d', data('three'));
  bench.carry();
  t.deepEqual(bench.told('b'), ['three']);
  bench.close();
});

test('the next oldest node gives out a new key if the oldest dies while giving out its own', async (t) => {
  const bench = new Bench();
  const first = bench.config('a', 'b', 'c', 'd', 'x');
  bench.tell(first);
  const second = bench.config('a', 'b', 'c', 'd');
  bench.isLost = (_by, from, to) => from === 'a' && !to.startsWith('c');
  bench.tell(second);
  bench.isLost = () => false;
  bench.node('a').isDead = true;
  const [b, c] = [bench.node('b'), bench.node('c')];
  t.not(b.rekeying.obstacle, null);
  t.is(c.rekeying.obstacle, null);
  bench.say('b', data('held'));
  bench.say('c', data('under the key of a'));
  bench.carry();
  t.deepEqual(bench.told('d'), []);
  const third = bench.config('b', 'c', 'd');
  bench.tell(third);
  await until(bench, () => ['b', 'c', 'd'].every((name) => bench.node(name).rekeying.obstacle === null));
  bench.say('c', data('under that of b'));
  bench.carry();
  t.deepEqual(bench.told('d'), ['held', 'under that of b'], 'what nobody could open is for the core to send again');
  for (const gone of ['x', 'a']) {
    const thief = bench.rob(gone, first, second, third);
    thief.collect(bench.recorded);
    const last = bench.recorded.map((bytes) => thief.steal(bytes)).filter((one) => one?.number === third.number);
    t.is(last.length, 2, 'what was held leaves as of the state in which it leaves');
    t.true(last.every((one) => one?.payload === null));
  }
  bench.close();
});

test('only the second new key counts if two nodes go in quick succession', (t) => {
  const bench = new Bench();
  const first = bench.config('a', 'b', 'x', 'y');
  bench.tell(first);
  const second = bench.config('a', 'b', 'y');
  bench.isLost = (_by, _from, to) => to.startsWith('b');
  bench.tell(second);
  bench.say('b', data('held'));
  bench.isLost = () => false;
  const third = bench.config('a', 'b');
  bench.tell(third);
  t.is(bench.node('b').rekeying.obstacle, null);
  t.deepEqual(bench.told('a'), ['held']);
  for (const name of ['x', 'y']) t.is(bench.stolen(bench.rob(name, first, second, third)).opened, 0);
  bench.close();
});

/** A node gives the others a key as of a state that it makes up, in which it is the oldest. */
function forge(bench: Bench, name: string, config: Config, to: string): void {
  const { id: self, keyPair } = bench.node(name);
  const forger = new Rekeying({
    ...{ domain, self, keyPair, clock, streamDown: () => {}, warn: () => {}, take: () => {} },
    transport: {
      multicast: () => true,
      stream: () => {},
      unicast: (_, bytes) => bench.node(to).rekeying.receive('datagram', bytes, ''),
    },
  });
  forger.follow(config);
  bench.carry();
}

const epochAt = (bench: Bench, name: string) => bench.node(name).rekeying.statistics()['groupKeyEpoch'];

test('a node refuses a key that does not come from the oldest', (t) => {
  const bench = new Bench();
  const first = bench.config('a', 'b', 'x');
  bench.tell(first);
  const nodes = [...first.nodes].reverse();
  const forged = (number: number) => ({ ...first, number, nodes });
  for (const number of [1, 2, 50]) {
    forge(bench, 'x', forged(number), 'b');
    t.is(epochAt(bench, 'b'), 1, `as of ${number}`);
  }
  bench.tell(bench.config('a', 'b'));
  t.is(epochAt(bench, 'b'), 2);
  for (const number of [2, 3, 50]) forge(bench, 'x', forged(number), 'b');
  bench.tell(bench.config('a', 'b', 'c'));
  bench.say('a', data('after'));
  bench.carry();
  t.deepEqual([epochAt(bench, 'b'), bench.told('b')], [2, ['after']]);
  bench.close();
});

test('a node refuses a key that the oldest gave for a time after its own exclusion', (t) => {
  const bench = new Bench();
  const first = bench.config('x', 'a', 'b');
  bench.tell(first);
  forge(bench, 'x', { ...first, number: 2 }, 'b');
  t.is(epochAt(bench, 'b'), 1);
  bench.isLost = (_by, from) => from === 'a';
  bench.tell(bench.config('a', 'b'));
  t.is(epochAt(bench, 'b'), 1, 'it waits for that of a');
  t.not(bench.node('b').rekeying.obstacle, null);
  bench.close();
});

test('a joiner refuses a key from a node that has not yet heard of an exclusion', (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a', 'x'));
  bench.tell(bench.config('a', 'x', 'b'), ['a']);
  // the first state that b learns
  const config = bench.config('a', 'b');
  bench.tell(config, ['b']);
  t.not(bench.node('b').rekeying.obstacle, null);
  bench.tell(config, ['a']);
  t.is(bench.node('b').rekeying.obstacle, null);
  bench.close();
});

test('a node refuses payload in the clear or under an old key, but takes the rest of the packet', (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a', 'b', 'x'));
  bench.node('b').heard.length = 0;
  bench.node('b').rekeying.receive('datagram', bench.packet('a', [Section.ackVector, 'a row'], data('forged')), 'at-a');
  t.deepEqual(bench.node('b').heard, [[{ kind: Section.ackVector, text: 'a row' }]]);
  t.is(bench.node('b').rekeying.statistics()['payloadsRefused'], 1);
  bench.say('a', data('real'));
  const encrypted = bench.recorded.at(-1) as Uint8Array;
  bench.carry();
  t.deepEqual(bench.told('b'), ['real']);
  for (let i = 0; i < encrypted.length; i++) {
    const flipped = encrypted.slice();
    flipped[i] = (flipped[i] as number) ^ (1 << (i % 8));
    bench.node('b').rekeying.receive('datagram', flipped, 'at-a');
    bench.node('b').rekeying.receive('datagram', encrypted.slice(0, i), 'at-a');
  }
  t.deepEqual(bench.told('b'), [], 'nothing that was changed or cut');
  bench.close();
});

test('a packet that is too short to decrypt does not wait for a key, and does no harm', (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a', 'b', 'x'));
  const config = bench.config('a', 'b', 'c');
  const cutShort = bench.packet('b', [Section.encrypted, String.fromCharCode(config.number)]);
  const refused = (name: string) => bench.node(name).rekeying.statistics()['payloadsRefused'];
  for (const name of ['a', 'b']) bench.node(name).rekeying.receive('datagram', cutShort, 'at-x');
  t.deepEqual([refused('a'), refused('b')], [1, 1]);
  bench.tell(config, ['a', 'c']);
  bench.say('a', data('waits'));
  bench.carry();
  bench.tell(config, ['b']);
  return until(bench, () => bench.node('b').rekeying.obstacle === null).then(() => {
    t.deepEqual(bench.told('b'), ['waits']);
    t.deepEqual([refused('a'), refused('b')], [1, 1]);
    bench.close();
  });
});

test('a node limits the messages that wait for a key, and drops the oldest', async (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a', 'b', 'x'));
  const config = bench.config('a', 'b', 'c');
  bench.isLost = (_by, _from, to) => to.startsWith('b');
  bench.tell(config, ['a', 'c']);
  bench.isLost = () => false;
  const texts = Array.from({ length: 6 }, (_, i) => String(i).repeat(1_000_000));
  for (const text of texts) bench.say('a', data(text));
  bench.carry();
  const dropped = bench.node('b').rekeying.statistics()['payloadsDropped'];
  bench.tell(config, ['b']);
  await until(bench, () => bench.node('b').rekeying.obstacle === null);
  t.deepEqual([dropped, bench.told('b').map(([digit]) => digit)], [2, ['2', '3', '4', '5']]);
  bench.close();
});

test('a sender without a key limits what it holds back: it drops datagrams and reports streams as down', async (t) => {
  const bench = new Bench();
  bench.tell(bench.config('a', 'b', 'x'));
  bench.tell(bench.config('a', 'b'), ['b']);
  const large = bench.packet('b', [Section.link, 'x'.repeat(1_000_000)]);
  const { rekeying, downs } = bench.node('b');
  for (let bytes = 0; bytes <= 9_000_000; bytes += large.length) rekeying.multicast(large);
  t.true((rekeying.statistics()['payloadsDropped'] as number) > 0);
  for (let bytes = 0; bytes <= streamBacklogBytesMax; bytes += large.length) rekeying.stream('at-a', large);
  await until(bench, () => downs.length > 0);
  t.deepEqual(downs, ['at-a']);
  bench.close();
});

test('a node accepts a former key only for a while, and uses no nonce twice', (t) => {
  const [a, b] = [new KeyPair(), new KeyPair()];
  const [ofA, ofB] = [a, b].map((pair) => new GroupKeys(pair, encryptedBlocksMax)) as [GroupKeys, GroupKeys];
  const head = Buffer.from('head');
  const nothing = new Uint8Array(0);
  const keys = [1, 2].map((epoch) => new Uint8Array(32).fill(epoch)) as [Uint8Array, Uint8Array];
  for (const each of [ofA, ofB]) beginEpoch(each, 1, keys[0], 0);
  const frames = [0, 1, 2].map(() => encrypt(ofA, head, nothing, Buffer.from('hello')));
  t.is(new Set(frames.map(String)).size, 3);
  const [first, second, third] = frames.map((bytes) => bytes.subarray(head.length)) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
  ];
  const read = (section: Uint8Array, now: number, from = a, under: Uint8Array = head) =>
    openEncrypted(ofB, under, section, from.publicKey, now);
  t.is(String(Buffer.from(read(first, 0) ?? [])), 'hello');
  t.is(read(first, 0, a, Buffer.from('heat')), null, 'of another packet');
  t.is(read(first, 0, b), null, 'of another sender');
  beginEpoch(ofB, 2, keys[1], 0);
  t.throws(() => beginEpoch(ofB, 2, keys[1], 0), { instanceOf: ProtocolBug });
  t.not(read(second, formerKeyMillis - 1), null);
  t.is(read(third, formerKeyMillis), null);
});

test('two nodes share a secret that no third knows, and refuse a bad public key', (t) => {
  const [a, b, c] = [new KeyPair(), new KeyPair(), new KeyPair()];
  const key = new Uint8Array(32).fill(7);
  const given = a.give(b.publicKey, 'context', key) as Uint8Array;
  t.deepEqual(b.take(a.publicKey, 'context', given), key);
  t.is(b.take(a.publicKey, 'another', given), null);
  t.is(b.take(c.publicKey, 'context', given), null);
  t.is(c.take(a.publicKey, 'context', given), null);
  t.is(c.take(b.publicKey, 'context', given), null);
  for (const bad of ['', 'x', '!'.repeat(43), 'A'.repeat(43), `AQ${'A'.repeat(41)}`])
    t.is(a.give(bad, 'context', key), null);
});

test('a sender renews its key before the limit', (t) => {
  const bench = new Bench();
  bench.blocksMax = 500;
  const talk = (...names: string[]): void => {
    for (const name of names) bench.told(name);
    for (let i = 0; i < 100; i++) {
      for (const name of names) bench.say(name, [Section.data, `${name}${i}`.padEnd(300)]);
      bench.carry();
    }
    for (const name of names) t.is(bench.told(name).length, 100 * (names.length - 1), name);
  };
  bench.tell(bench.config('a', 'b', 'c'));
  talk('a', 'b', 'c');
  const among = [...bench.wear().values()];
  t.true(among.every(({ blocks }) => blocks <= 500) && among.filter(({ renewals }) => renewals > 2).length > 3);

  bench.tell(bench.config('a', 'b', 'c', 'd'));
  talk('a', 'b', 'c', 'd');
  bench.close();
});
