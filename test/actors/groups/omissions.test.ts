/** All replicas leave out the same messages. A replica that differs notices it, and stops or fetches the state. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  events,
  memoryHub,
  multicast,
  read,
  ready,
  spawnMember,
  spawnReplicated,
  status,
  type Codec,
  type GroupEvent,
  type GroupOrder,
  type GroupRef,
  type MemoryHub,
  type ReplicatedProps,
} from '../../../actors/index.js';
import { encode } from '../../../actors/storage/codec/encoder.js';
import { memberOf } from '../../../actors/groups/host/registry.js';
import type { LocalMember } from '../../../actors/groups/host/local-member.js';
import { internal, kindVerdict } from '../../../actors/storage/codec/internal.js';
import { clearOmissions, Replica as ReplicaState, omissionsOf } from '../../../actors/groups/host/replica/replica.js';
import { takeVerdicts } from '../../../actors/groups/member/repairing/omissions.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import type { Delivery } from '../../../lib/events.js';
import { append, rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';
import { phrases } from '../../harness/phrases.js';
import { secondTier } from '../../harness/tiers.js';

type State = readonly number[];
type Props = ReplicatedProps<State, number>;

interface Replica {
  readonly name: string;
  readonly node: Ref<unknown>;
  readonly ref: GroupRef<number, State>;
  readonly lines: string[];
  readonly alarms: GroupEvent<number>[];
  readonly statuses: string[];
}

/** Who fails, at which message. */
type Fault = (name: string, message: number) => boolean;

/** A codec that cannot read some messages. */
function codecOf(name: string, fault: Fault): Codec {
  return {
    name: 'numbers',
    encode: (message) => Uint8Array.of((message as number) >> 8, (message as number) & 0xff),
    decode: ([high = 0, low = 0]) => {
      const message = high * 256 + low;
      if (fault(name, message)) throw new Error(`what is ${message}?`);
      return message;
    },
  };
}

const resume: NonNullable<Props['onCrash']> = (_message, _error, ctx) => ctx.resume;

interface Settings {
  readonly unreadable?: Fault;
  readonly throws?: Fault;
  readonly kind?: 'replicated' | 'plain';
  readonly order?: GroupOrder;
}

async function replica(
  t: ExecutionContext,
  hub: MemoryHub,
  name: string,
  { unreadable = () => false, throws = () => false, kind = 'replicated', order = 'total' }: Settings,
): Promise<Replica> {
  const { logger, lines } = rememberingLogger();
  const node = system(t, hub, name, { logger });
  await ready(node);
  const f = (state: State, message: number) => {
    if (throws(name, message)) throw new Error(`not ${message}`);
    return append(state, message);
  };
  const props: Props = { initialState: [], codec: codecOf(name, unreadable), onCrash: resume, order };
  const ref = kind === 'plain' ? spawnMember(node, f, 'g', props) : spawnReplicated(node, f, 'g', props);
  const alarms: GroupEvent<number>[] = [];
  events<number>(ref).subscribe((event) => {
    if (event.kind === 'diverged') alarms.push(event);
  });
  const statuses: string[] = [];
  status(ref).subscribe((value) => void statuses.push(value));
  return { name, node, ref, lines, alarms, statuses };
}

async function all(
  t: ExecutionContext,
  names: readonly string[],
  settings: Settings,
  hub = memoryHub(),
): Promise<readonly Replica[]> {
  const replicas: Replica[] = [];
  for (const name of names) replicas.push(await replica(t, hub, name, settings));
  await Promise.all(replicas.map(({ ref }) => viewOf(ref, names.length)));
  return replicas;
}

async function send(ref: GroupRef<number, State>, from: number, to: number): Promise<void> {
  for (let i = from; i < to; i++) dispatch(ref, i);
  await multicast(ref, to).stable;
}

const stateOf = ({ ref }: Replica) => read(ref, (state) => state);

async function becomeEqual(t: ExecutionContext, replicas: readonly Replica[], expected: State): Promise<void> {
  const states = async () => Promise.all(replicas.map(stateOf));
  await eventually(async () => (await states()).every((state) => state.length === expected.length), 'equal states');
  for (const state of await states()) t.deepEqual(state, expected);
}

function upTo(count: number, without: readonly number[] = []): number[] {
  return Array.from({ length: count }, (_, i) => i + 1).filter((i) => !without.includes(i));
}

/** Whether nothing waits to be told or compared. */
function isSettled({ ref }: Replica): boolean {
  const { polls, toTell, awaited, isTelling } = omissionsOf(memberOf(ref).replica);
  return polls.size + toTell.size + awaited.size === 0 && !isTelling;
}

test.serial('all replicas leave out a message that none can read, and none stops', async (t) => {
  const replicas = await all(t, ['a', 'b', 'c'], { unreadable: (_, message) => message % 5 === 0 });
  for (const { ref } of replicas) void send(ref, 1, 11);
  await eventually(async () => (await Promise.all(replicas.map(stateOf))).every(({ length }) => length === 27), 'all');
  await eventually(() => replicas.every(isSettled), 'all is compared');
  const states = await Promise.all(replicas.map(stateOf));
  for (const state of states) t.deepEqual(state, states[0]);
  for (const { alarms, statuses, lines } of replicas) {
    t.deepEqual(alarms, []);
    t.is(statuses.at(-1), 'active');
    t.true(lines.some((line) => line.startsWith("error a message to 'g' cannot be decoded")));
    t.notRegex(lines.join(), phrases('differ', 'it stops'));
  }
});

for (const sender of ['a', 'b']) {
  test.serial(
    `a replica that alone cannot read a message stops, and the others go on: sent by ${sender}, refused by b`,
    async (t) => {
      const replicas = await all(t, ['a', 'b', 'c'], { unreadable: (name, message) => name === 'b' && message === 7 });
      const [a, b, c] = replicas as [Replica, Replica, Replica];
      dispatch((sender === 'a' ? a : b).ref, 7);
      await eventually(() => b.statuses.at(-1) === 'left', 'b stops');
      await viewOf(a.ref, 2);
      t.true(b.lines.some((line) => /error this member of 'g' cannot read multicast .*: it stops/.test(line)));
      t.true(a.lines.some((line) => /warn other members of 'g' differ in multicast .*: b#/.test(line)));
      await send(c.ref, 8, 20);
      await becomeEqual(t, [a, c], [7, ...upTo(20).slice(7)]);
      t.true([a, c].every(isSettled));
    },
  );
}

for (const kind of ['replicated', 'plain'] as const) {
  for (const order of ['fifo', 'causal', 'total'] as const) {
    test.serial(
      `replicas of a ${kind} group in ${order} order agree on what they leave out, whoever sends`,
      async (t) => {
        const unreadable = (name: string, message: number) => message === 5 || (name === 'b' && message === 7);
        const replicas = await all(t, ['a', 'b', 'c'], { kind, order, unreadable });
        const [a, b, c] = replicas as [Replica, Replica, Replica];
        for (const { ref } of replicas) dispatch(ref, 5);
        await send(a.ref, 1, 4);
        await eventually(() => replicas.every(isSettled), 'what all refuse is compared');
        t.true(replicas.every(({ statuses }) => statuses.at(-1) === 'active'));
        dispatch(c.ref, 7);
        await eventually(() => b.statuses.at(-1) === 'left', 'b stops');
        t.true(b.lines.some((line) => /error this member of 'g' cannot read multicast .*: it stops/.test(line)));
        await viewOf(a.ref, 2);
        await send(a.ref, 8, 20);
        await becomeEqual(t, [a, c], [1, 2, 3, 4, 7, ...upTo(20).slice(7)]);
        t.true([a, c].every(isSettled));
      },
    );
  }
}

for (const name of ['b', 'everybody'] as const) {
  test.serial(
    `replicas compare a FIFO multicast that arrives after the report about it: refused by ${name}`,
    async (t) => {
      let isSlow = false;
      // a orders what b tells of it
      const hub = memoryHub(({ from, to }) =>
        isSlow && from === 'memory:3' && to === 'memory:1' ? { kind: 'delay', millis: 150 } : { kind: 'pass' },
      );
      const unreadable: Fault = (who, message) => message === 7 && (name === 'everybody' || who === name);
      const replicas = await all(t, ['a', 'b', 'c'], { order: 'fifo', unreadable }, hub);
      const [a, b, c] = replicas as [Replica, Replica, Replica];
      isSlow = true;
      dispatch(c.ref, 7);
      // a is told before it has it; it asks another for it soon
      while (omissionsOf(memberOf(a.ref).replica).awaited.size === 0) await new Promise(setImmediate);
      isSlow = false;
      if (name === 'b') {
        await eventually(() => b.statuses.at(-1) === 'left', 'b stops');
        await viewOf(a.ref, 2);
      }
      const rest = name === 'b' ? [a, c] : replicas;
      await eventually(() => rest.every(isSettled), 'it is compared');
      await eventually(() => rest.every(({ statuses }) => statuses.at(-1) === 'active'), 'they go on');
      t.true(rest.every(({ alarms }) => alarms.length === 0));
      await send(c.ref, 8, 9);
      await becomeEqual(t, rest, name === 'b' ? [7, 8, 9] : [8, 9]);
    },
  );
}

test.serial('a plain member stops if it alone can read a message, but not if it alone throws', async (t) => {
  const unreadable: Fault = (name, message) => name !== 'c' && message === 7;
  const throws: Fault = (name, message) => name === 'c' && message === 6;
  const replicas = await all(t, ['a', 'b', 'c'], { kind: 'plain', order: 'fifo', unreadable, throws });
  const [a, b, c] = replicas as [Replica, Replica, Replica];
  await send(a.ref, 5, 6);
  await eventually(() => replicas.every(isSettled), 'nothing is left out');
  t.is(c.statuses.at(-1), 'active');
  dispatch(a.ref, 7);
  await eventually(() => c.statuses.at(-1) === 'left', 'c stops');
  t.true(
    c.lines.some((line) => /this member of 'g' has read multicast .*, which the others cannot: it stops/.test(line)),
  );
  await viewOf(a.ref, 2);
  await eventually(() => [a, b].every(({ statuses }) => statuses.at(-1) === 'active'), 'the others go on');
});

test.serial('the oldest of two replicas wins: the other fetches the state without the message', async (t) => {
  const replicas = await all(t, ['a', 'b'], { unreadable: (name, message) => name === 'a' && message === 7 });
  const [a, b] = replicas as [Replica, Replica];
  await send(a.ref, 1, 10);
  await eventually(() => b.alarms.length > 0, 'b notices');
  await viewOf(a.ref, 2);
  await send(b.ref, 11, 20);
  await becomeEqual(t, replicas, upTo(20, [7]));
  t.is(a.alarms.length, 0);
});

test.serial('a replica fetches the state if its function alone threw and went on', async (t) => {
  const replicas = await all(t, ['a', 'b', 'c'], { throws: (name, message) => name === 'c' && message === 7 });
  const [a, , c] = replicas as [Replica, Replica, Replica];
  await send(a.ref, 1, 10);
  await eventually(() => c.alarms.length > 0, 'c notices');
  await viewOf(a.ref, 3);
  await send(c.ref, 11, 20);
  await becomeEqual(t, replicas, upTo(20));
  t.true(c.lines.some((line) => /error this replica of 'g' differs from the others in multicast/.test(line)));
});

test.serial('replicas stay equal if the function throws at all of them, and a joiner is not involved', async (t) => {
  const hub = memoryHub();
  const faults = { throws: (_: string, message: number) => message === 7 };
  const replicas: Replica[] = [];
  for (const name of ['a', 'b']) replicas.push(await replica(t, hub, name, faults));
  const [a, b] = replicas as [Replica, Replica];
  await viewOf(a.ref, 2);
  const joining = replica(t, hub, 'c', faults);
  for (let i = 0; i < 40; i++) {
    dispatch(a.ref, 7);
    dispatch(b.ref, i + 10);
    await new Promise((resolve) => setTimeout(resolve, 3));
  }
  replicas.push(await joining);
  await viewOf(a.ref, 3);
  await multicast(b.ref, 1).stable;
  await eventually(() => replicas.every(isSettled), 'all is compared');
  await becomeEqual(t, replicas, [...Array.from({ length: 40 }, (_, i) => i + 10), 1]);
  for (const { alarms, statuses } of replicas) {
    t.deepEqual(alarms, []);
    t.is(statuses.at(-1), 'active');
  }
});

secondTier.serial(
  'thousands of messages that all replicas refuse cause little traffic and few log lines',
  async (t) => {
    const replicas = await all(t, ['a', 'b', 'c'], { unreadable: () => true });
    const [a] = replicas as [Replica, ...Replica[]];
    const count = 2000;
    await send(a.ref, 1, count);
    await eventually(() => replicas.every(isSettled), 'all is compared');
    for (const { ref, lines, statuses } of replicas) {
      t.is(statuses.at(-1), 'active');
      t.is(memberOf(ref).dropped, count);
      const told = memberOf(ref).replica.position - count;
      t.true(told > 0 && told < count / 4, `${told} multicasts tell of ${count}`);
      t.true(lines.filter((line) => line.includes('cannot be decoded')).length < 20);
    }
  },
);

test('a joiner says that it never had the messages from before its time, and waits for no reports on them', (t) => {
  const replica = new ReplicaState(false);
  clearOmissions(replica.comparing, 5);
  const omissions = omissionsOf(replica);
  const view = { members: ['a#1', 'b#2', 'c#3'].map((id) => ({ id, joined: 1 })) };
  const member = { replica, multicasts: { node: 'c#3' }, phase: 'joining' } as unknown as LocalMember;
  const say = (said: unknown): void => {
    const payload = internal(kindVerdict, encode(said, noRefs));
    takeVerdicts(member, { payload, from: view.members[1], view } as unknown as Delivery);
  };
  say([['a#1:7', 4, 'left out', false]]);
  say([['a#1:7', 4, 'left out', false]]);
  t.deepEqual([...omissions.toTell], [['a#1:7', { view: 4, verdict: 'not there', isFifo: false }]]);
  t.is(omissions.polls.size, 0);
  say([['a#1:8', 5, 'left out', false]]);
  t.is(omissions.toTell.get('a#1:8')?.verdict, 'applied');
  t.is(omissions.polls.size, 1);
});
