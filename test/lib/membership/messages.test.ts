/**
 * Control messages are read back as they were written. A truncated or changed message is refused, or read as another.
 */
import test from 'ava';
import type { DomainId, NodeId } from '../../../lib/ids.js';
import { controlMessage, isWelcome, messageBytes } from '../../../lib/membership/messages.js';
import { changeBytes } from '../../../lib/membership/forms.js';
import type { ControlMessage } from '../../../lib/membership/messages.js';
import type { Change, ConfigChange, Config } from '../../../lib/membership/configuration.js';
import { Malformed, Reader, Writer } from '../../../lib/wire/bytes.js';
import { ordinary } from '../profiles.js';
import { secondTier } from '../../harness/tiers.js';

const a = 'a#17' as NodeId;
const b = 'bé#18' as NodeId;
const domain = 'a#17' as DomainId;
const settings = { kind: 'replicated', order: 'total', codec: 'cbor/1' } as const;
const ballot = { round: 3, rank: 1 };
const changes: readonly Change[] = [
  {
    kind: 'join',
    name: 'bé',
    incarnation: 18,
    address: '127.0.0.1:4000',
    weight: 2,
    process: 'p 1',
    metadata: '{"role":"é"}',
    ...ordinary,
    publicKey: '',
  },
  { kind: 'leave', node: a },
  { kind: 'exclude', node: b, cause: 'failed', dead: true },
  { kind: 'group-join', group: 'red', node: a, settings },
  { kind: 'group-leave', group: 'red', node: a },
  { kind: 'group-barrier', group: 'red', node: a, view: 5 },
];
const configChange: ConfigChange = { number: 8, changes };
const config: Config = {
  id: domain,
  number: 8,
  rules: { quorum: 'verified-deaths', heartbeat: 100, timeout: 1000 },
  nodes: [
    {
      id: a,
      name: 'a',
      incarnation: 17,
      address: 'x',
      weight: 1,
      process: '',
      metadata: '',
      ...ordinary,
      publicKey: 'k',
      joined: 1,
    },
    {
      id: b,
      name: 'bé',
      incarnation: 18,
      address: 'y',
      weight: 0,
      process: 'q',
      metadata: 'm',
      ...ordinary,
      publicKey: 'k',
      joined: 2,
    },
  ],
  groups: new Map([['red', { id: 20480, name: 'red', settings, view: 5, members: [{ node: b, joined: 5 }] }]]),
};

const who = {
  name: 'a',
  incarnation: 19,
  address: 'x',
  weight: 1,
  process: '',
  metadata: '',
  ...ordinary,
  publicKey: '',
  rules: config.rules,
};
const groupRecord = { former: [{ node: a, joined: 3, last: 4 }], isWhole: true, forcedAt: 2 };
const short: ConfigChange = { number: 9, changes: [{ kind: 'leave', node: a }] };

/** One of each kind. */
const samples: readonly ControlMessage[] = [
  { kind: 'hello', name: 'a', address: 'x', padding: new Uint8Array(3) },
  {
    kind: 'invitation',
    domain,
    number: 8,
    size: 2,
    proposer: a,
    address: 'x',
    directories: [{ id: '1:2', path: '/data' }],
  },
  { kind: 'challenge', domain, number: 2 ** 40 },
  { kind: 'refusal', domain, why: 'taken' },
  { kind: 'expired', domain },
  { kind: 'welcome', config, configChanges: [configChange] },
  {
    kind: 'heartbeat',
    domain,
    number: 8,
    size: 2,
    suspected: [18],
    lag: 250,
    strangers: [19, 20],
    precedence: { isWritten: true, isMajority: false, isComplete: true, nodes: 2 },
    isEstablished: true,
  },
  {
    kind: 'offer',
    domain,
    incarnation: 18,
    name: 'bé',
    address: 'y',
    weight: 3,
    process: '',
    metadata: '{}',
    ...ordinary,
    publicKey: '',
    inherits: [],
    isWithdrawal: false,
    rules: config.rules,
    seen: 1,
    hears: [18, 21],
    proof: 7,
  },
  { kind: 'request', domain, at: 8, changes },
  { kind: 'group-refusal', domain, group: 'g', why: 'not you' },
  { kind: 'prepare', domain, number: 9, ballot, previous: configChange },
  { kind: 'promise', domain, number: 9, ballot, accepted: { ballot, configChange } },
  { kind: 'accept', domain, number: 9, ballot, configChange, previous: null },
  { kind: 'accepted', domain, number: 9, ballot },
  { kind: 'rejected', domain, number: 9, ballot },
  { kind: 'decided', domain, configChange },
  { kind: 'force', domain, number: 8, nodes: ['a', 'bé'], bootstrapper: a },
  { kind: 'ask', domain, after: 3 },
  { kind: 'config-changes', domain, configChanges: [configChange, configChange] },
  { kind: 'forgotten', domain, number: 8, member: 'out' },
  { kind: 'call', domain, number: 8, who, attempt: { ballot, configChange: short } },
  { kind: 'present', domain, number: 8, who, isOutside: true, incarnations: [17], promised: ballot, accepted: null },
  { kind: 'fetch', domain, who, proof: 7 },
  { kind: 'prove', domain, proof: 7 },
  {
    kind: 'config-snapshot',
    config,
    configChanges: [],
    ledger: { groupRecords: new Map([['red', groupRecord]]), ended: [domain] },
  },
  { kind: 'ended', domain },
];

function write(message: ControlMessage): Uint8Array {
  const w = new Writer();
  controlMessage.write(w, message);
  return w.take();
}

const read = (bytes: Uint8Array) => controlMessage.read(new Reader(bytes));

/** Whether the bytes are read as something, or refused in the one way that is allowed. */
function isReadOrRefused(bytes: Uint8Array): boolean {
  try {
    read(bytes);
    return true;
  } catch (error) {
    return error instanceof Malformed;
  }
}

test('every control message is read back as it was written', (t) => {
  for (const message of samples) t.deepEqual(read(write(message)), message);
});

test('the reader refuses a configuration that lists something twice', (t) => {
  const [first, second] = config.nodes;
  const red = config.groups.get('red');
  if (!first || !second || !red) throw new Error('no samples');
  const blue = { ...red, name: 'blue', id: 20481 };
  const groups = (...list: readonly (typeof red)[]) => new Map(list.map((each, i) => [String(i), each]));
  t.notThrows(() =>
    read(write({ kind: 'welcome', config: { ...config, groups: groups(red, blue) }, configChanges: [] })),
  );
  const twice: readonly Partial<Config>[] = [
    { nodes: [first, { ...second, incarnation: first.incarnation }] },
    { nodes: [first, { ...second, name: first.name }] },
    { groups: groups(red, { ...blue, name: red.name }) },
    { groups: groups(red, { ...blue, id: red.id }) },
    { groups: groups({ ...red, members: [...red.members, ...red.members] }) },
  ];
  for (const bad of twice) {
    const bytes = write({ kind: 'welcome', config: { ...config, ...bad }, configChanges: [] });
    t.throws(() => read(bytes), { instanceOf: Malformed, message: /twice/ });
  }
});

test('the reader refuses a truncated message', (t) => {
  for (const message of samples) {
    const bytes = write(message);
    for (let length = 0; length < bytes.length; length++) {
      t.throws(() => read(bytes.slice(0, length)), { instanceOf: Malformed }, `${message.kind} cut to ${length}`);
    }
  }
});

secondTier('the reader reads or refuses a message with any byte changed', (t) => {
  for (const message of samples) {
    const bytes = write(message);
    for (let i = 0; i < bytes.length; i++) {
      for (let value = 0; value < 256; value++) {
        const changed = bytes.slice();
        changed[i] = value;
        if (!isReadOrRefused(changed)) t.fail(`${message.kind}: byte ${i} to ${value}`);
      }
    }
  }
  t.pass();
});

test('the reader refuses a group whose order is barrier', (t) => {
  const enter = {
    kind: 'group-join',
    group: 'red',
    node: a,
    settings: { ...settings, order: 'barrier' as never },
  } as const;
  const bytes = write({ kind: 'decided', domain, configChange: { number: 9, changes: [enter] } });
  t.throws(() => read(bytes), { instanceOf: Malformed });
});

test('the reader refuses impossible configurations', (t) => {
  const twice = { ...config, nodes: [...config.nodes, ...config.nodes] };
  t.throws(() => read(write({ kind: 'welcome', config: twice, configChanges: [] })), { instanceOf: Malformed });
  const nobody = { ...config, nodes: [], groups: new Map() };
  t.throws(() => read(write({ kind: 'welcome', config: nobody, configChanges: [] })), { instanceOf: Malformed });
});

test('the size of a change is what it adds to a message', (t) => {
  const sizeWith = (list: readonly Change[]) => messageBytes({ kind: 'request', domain, at: 1, changes: list });
  const other = { ...settings, codec: 'a codec with a longer name' };
  const joins = ['', 'g', 'grün', 'x'.repeat(127), 'x'.repeat(128), '€'.repeat(80)].flatMap((group) =>
    [a, b].flatMap((node) =>
      [settings, other].map((each): Change => ({ kind: 'group-join', group, node, settings: each })),
    ),
  );
  for (const change of [...changes, ...joins]) t.is(changeBytes(change), sizeWith([change]) - sizeWith([]));
});

test('a welcome is known by its first byte', (t) => {
  for (const message of samples) {
    const w = new Writer();
    controlMessage.write(w, message);
    t.is(isWelcome(new Reader(w.take())), message.kind === 'welcome', message.kind);
  }
});
