/** Each property accepts a good history, and notices what breaks it. */
import test from 'ava';
import { violationsIn } from './checker.js';
import type { Fact, Setup } from './facts.js';

const machines = ['a', 'b', 'c'];
const plain: Setup = {
  machines,
  hasVoters: true,
  hasDisks: false,
  groups: [{ name: 'g', isDurable: false }],
  notice: 20,
  bound: 1000,
};
const onDisk: Setup = { ...plain, hasDisks: true, groups: [{ name: 'g', isDurable: true }] };
const unstated: Setup = { ...plain, hasVoters: false };

const start = (at: number, ...names: string[]): Fact[] =>
  names.map((process) => ({ kind: 'started', at, process, machine: process.charAt(0) }));
const kill = (at: number, ...names: string[]): Fact[] =>
  names.map((process) => ({ kind: 'ended', at, process, how: 'killed' }));
const show = (at: number, names: string[], gained: string[], lost: string[] = []): Fact[] =>
  names.map((process) => ({ kind: 'shows', at, process, group: 'g', gained, lost }));
/** The first of the processes writes, and all of them show it. */
const write = (at: number, name: string, ...names: [string, ...string[]]): Fact[] => [
  ...show(at, names, [name]),
  { kind: 'wrote', at, asked: at - 2, process: names[0], group: 'g', write: name },
];
const read = (at: number, process: string, saw: string[]): Fact => ({
  kind: 'read',
  at,
  asked: at - 2,
  process,
  group: 'g',
  saw,
});
const isolate = (at: number, machine: string): Fact => ({
  kind: 'network',
  at,
  cuts: machines.flatMap((other) => (other === machine ? [] : [[machine, other] as const, [other, machine] as const])),
});
const hold = (at: number, until: number, process: string, fence: number): Fact[] => [
  { kind: 'granted', at, asked: at - 2, process, lock: 'door', fence },
  { kind: 'released', at: until, process, lock: 'door', fence },
];
const finish = (at: number): Fact => ({ kind: 'finished', at });

const good = [...start(0, 'a1', 'b1', 'c1'), ...write(10, 'x', 'a1', 'b1', 'c1')];
const judged = (setup: Setup, facts: (Fact | Fact[])[]) => violationsIn([...good, ...facts.flat()], setup);
const broken = (setup: Setup, ...facts: (Fact | Fact[])[]): string[] => [
  ...new Set(judged(setup, facts).map(({ property }) => property)),
];

test('ONE-WRITER: a confirmed write sees those that were confirmed before', (t) => {
  t.deepEqual(broken(plain, write(20, 'y', 'a1', 'b1'), write(30, 'z', 'b1')), []);
  t.deepEqual(broken(plain, write(20, 'y', 'a1'), write(30, 'z', 'b1')), ['KEPT', 'ONE-WRITER']);
});

const leased = (at: number, process: string, saw: string[], about?: string): Fact => {
  return { kind: 'leased', at, asked: at - 2, process, group: 'g', saw, ...(about && { about }) };
};

test('LATEST: a read under a lease sees the writes that were confirmed before it began', (t) => {
  const y = write(20, 'y', 'a1', 'b1');
  t.deepEqual(broken(plain, y, leased(21, 'c1', ['x']), leased(30, 'b1', ['x', 'y'])), []);
  t.deepEqual(broken(plain, y, leased(30, 'c1', ['x'])), ['LATEST']);
  t.deepEqual(broken(plain, y, leased(30, 'c1', ['x'], 'x')), []);
  t.deepEqual(broken(plain, y, leased(30, 'c1', [], 'y')), ['LATEST']);
  t.deepEqual(broken(plain, y, kill(25, 'a1', 'b1'), leased(30, 'c1', ['x'])), []);
});

test('LATEST: a read under a lease does not go back behind another', (t) => {
  const seen = [...show(19, ['a1'], ['y']), leased(20, 'a1', ['x', 'y'])];
  t.deepEqual(broken(plain, seen, leased(21, 'c1', ['x'])), []);
  t.deepEqual(broken(plain, seen, leased(30, 'c1', ['x'])), ['LATEST']);
});

test('ONE-WRITER: of two writes at the same time, one sees the other', (t) => {
  t.deepEqual(broken(plain, show(19, ['a1'], ['z']), write(20, 'y', 'a1'), write(21, 'z', 'b1')), []);
  t.deepEqual(broken(plain, write(20, 'y', 'a1'), write(21, 'z', 'b1')), ['ONE-WRITER']);
});

test('KEPT: a write stays while one process that showed it runs, even if that one drops it', (t) => {
  const wiped = [kill(20, 'a1', 'b1'), show(30, ['c1'], [], ['x'])];
  t.deepEqual(broken(plain, ...wiped, read(40, 'c1', ['x'])), []);
  t.deepEqual(broken(plain, ...wiped, { kind: 'read', at: 40, asked: 38, process: 'c1', group: 'g' }), ['KEPT']);
  t.deepEqual(broken(plain, ...wiped, { kind: 'forced', at: 25, machines: ['c'] }, read(40, 'c1', [])), []);
});

test('KEPT: a write may go with all its holders, but not while one of their disks is left', (t) => {
  const restarted = [kill(20, 'a1', 'b1', 'c1'), start(30, 'a2', 'b2', 'c2'), read(40, 'a2', [])];
  const wipes = machines.map((machine): Fact => ({ kind: 'wiped', at: 25, machine }));
  t.deepEqual(broken(plain, ...restarted), []);
  t.deepEqual(broken(onDisk, ...restarted, wipes.slice(1)), ['KEPT']);
  t.deepEqual(broken(onDisk, ...restarted, wipes), []);
});

test('a loss is marked if a majority without any memory could not reach the holder', (t) => {
  const restarted = [kill(20, 'a1', 'b1'), start(30, 'a2', 'b2'), read(40, 'a2', [])];
  const marks = (...facts: (Fact | Fact[])[]) => judged(plain, facts).map(({ isAfterAmnesia }) => isAfterAmnesia);
  t.deepEqual(marks(...restarted), [false]);
  t.deepEqual(marks(isolate(15, 'c'), ...restarted), [true]);
});

test('ONE-HOLDER: only a holder that is cut off or frozen may be told late, and only a little', (t) => {
  const next = hold(100, 110, 'b1', 2);
  const frozen: Fact[] = [
    { kind: 'frozen', at: 60, process: 'a1' },
    { kind: 'thawed', at: 500, process: 'a1' },
  ];
  t.deepEqual(broken(plain, hold(50, 100, 'a1', 1), next), []);
  t.deepEqual(broken(plain, hold(50, 105, 'a1', 1), next), ['ONE-HOLDER']);
  t.deepEqual(broken(plain, hold(50, 105, 'a1', 1), next, isolate(60, 'a')), []);
  t.deepEqual(broken(plain, hold(50, 130, 'a1', 1), next, isolate(60, 'a')), ['ONE-HOLDER']);
  t.deepEqual(broken(plain, hold(50, 505, 'a1', 1), next, frozen), []);
  t.deepEqual(broken(plain, hold(50, 530, 'a1', 1), next, frozen), ['ONE-HOLDER']);
});

test('ONE-HOLDER: fences rise', (t) => {
  t.deepEqual(broken(plain, hold(50, 60, 'a1', 2), hold(70, 80, 'b1', 2)), ['ONE-HOLDER']);
  t.deepEqual(broken(plain, hold(50, 60, 'a1', 2), hold(70, 80, 'b1', 1)), ['ONE-HOLDER']);
});

test('RESUMES: each machine of a majority writes again within the bound', (t) => {
  const [cut, end] = [isolate(20, 'c'), finish(1500)];
  t.deepEqual(broken(plain, cut, write(900, 'y', 'a1', 'b1'), write(910, 'z', 'b1', 'a1'), end), []);
  t.deepEqual(broken(plain, cut, write(900, 'y', 'a1', 'b1'), end), ['RESUMES']);
  t.deepEqual(broken(plain, cut, end), ['RESUMES']);
  t.deepEqual(broken(plain, { kind: 'network', at: 20, cuts: [['a', 'b']] }, end), ['RESUMES']);
  t.deepEqual(broken(plain, cut, kill(30, 'b1'), end), []);
});

test('RESUMES: a majority may wait for the only holder, or if it has lost its memory', (t) => {
  const [cut, end] = [isolate(20, 'c'), finish(1500)];
  const restarted = [kill(30, 'a1', 'b1'), start(40, 'a2', 'b2')];
  t.deepEqual(broken(plain, write(15, 'y', 'c1'), cut, end), []);
  t.deepEqual(broken(plain, cut, ...restarted, end), []);
  t.deepEqual(broken(onDisk, cut, ...restarted, end), ['RESUMES']);
  t.deepEqual(broken(plain, ...restarted, end), ['RESUMES']);
});

test('RESUMES: without a stated size, only the whole deployment owes writes, unless a majority has crashed', (t) => {
  t.deepEqual(broken(unstated, finish(1500)), ['RESUMES']);
  t.deepEqual(broken(unstated, isolate(20, 'c'), finish(1500)), []);
  t.deepEqual(broken(unstated, kill(30, 'a1', 'b1'), start(40, 'a2', 'b2'), finish(1500)), []);
});

test('RESUMES: a wait is marked if a wipe took the only copy', (t) => {
  const restarted = [write(15, 'y', 'c1'), kill(20, 'c1'), start(40, 'c2'), finish(1500)];
  const marks = (...facts: (Fact | Fact[])[]) => judged(onDisk, facts).map(({ isAfterAmnesia }) => isAfterAmnesia);
  t.deepEqual(marks(...restarted), [false]);
  t.deepEqual(marks(...restarted, { kind: 'wiped', at: 30, machine: 'c' }), [true]);
});

test('MINORITY: one of three confirms nothing once it could notice that it is alone', (t) => {
  t.deepEqual(broken(plain, isolate(20, 'c'), write(30, 'y', 'c1')), []);
  t.deepEqual(broken(plain, isolate(20, 'c'), write(50, 'y', 'c1')), ['MINORITY']);
  t.deepEqual(broken(plain, kill(20, 'a1', 'b1'), hold(50, 60, 'c1', 1)), ['MINORITY']);
  t.deepEqual(broken(unstated, isolate(20, 'c'), write(50, 'y', 'c1')), []);
});
