/** Each property accepts a good history, and notices what breaks it. */
import test from 'ava';
import { judge } from './checker.js';
import { excuses } from './excuses.js';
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
const withDirectory: Setup = { ...plain, hasDisks: true };
/** All voters may restart here, while c keeps the state. */
const twoVoters: Setup = { ...plain, machines: ['a', 'b'], nonVoters: ['c'] };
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
const heal = (at: number): Fact => ({ kind: 'network', at, cuts: [] });
const finish = (at: number): Fact => ({ kind: 'finished', at });

const good = [...start(0, 'a1', 'b1', 'c1'), ...write(10, 'x', 'a1', 'b1', 'c1')];
const judged = (setup: Setup, facts: (Fact | Fact[])[]) => judge([...good, ...facts.flat()], setup);
const broken = (setup: Setup, ...facts: (Fact | Fact[])[]): string[] => [
  ...new Set(judged(setup, facts).violations.map(({ property }) => property)),
];
const excused = (setup: Setup, ...facts: (Fact | Fact[])[]): string[][] =>
  judged(setup, facts).excused.map(({ name, covers }) => [name, ...covers]);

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
});

test('KEPT: an operator gives up only what the machines that go on lack', (t) => {
  const forced: (Fact | Fact[])[] = [write(20, 'y', 'a1', 'b1'), { kind: 'forced', at: 25, machines: ['c'] }];
  t.deepEqual(broken(plain, ...forced, read(40, 'c1', ['x'])), []);
  t.deepEqual(excused(plain, ...forced, read(40, 'c1', ['x'])), [[excuses.forced, "y of 'g'"]]);
  t.deepEqual(broken(plain, ...forced, read(40, 'c1', [])), ['KEPT']);
});

test('KEPT: a write may go with all its holders, but not while one of their disks is left', (t) => {
  const restarted = [kill(20, 'a1', 'b1', 'c1'), start(30, 'a2', 'b2', 'c2'), read(40, 'a2', [])];
  const wipes = machines.map((machine): Fact => ({ kind: 'wiped', at: 25, machine }));
  t.deepEqual(broken(plain, ...restarted), []);
  t.deepEqual(excused(plain, ...restarted), [[excuses.allGone, "x of 'g'"]]);
  t.deepEqual(broken(onDisk, ...restarted, wipes.slice(1)), ['KEPT']);
  t.deepEqual(broken(onDisk, ...restarted, wipes), []);
});

const twoRestart = [...kill(20, 'a1', 'b1'), ...start(30, 'a2', 'b2')];
const secondHistory = [isolate(15, 'c'), ...twoRestart, ...write(40, 'y', 'a2', 'b2')];
const meeting = [
  heal(50),
  ...show(60, ['c1'], ['y'], ['x']),
  ...write(70, 'p', 'a2', 'b2', 'c1'),
  ...write(80, 'q', 'b2', 'a2', 'c1'),
  ...write(90, 'r', 'c1', 'a2', 'b2'),
];
const aside: Fact = { kind: 'setAside', at: 60, process: 'c1', group: 'g', writes: ['x'] };

test('KEPT: only all voters without any memory, which reach no holder, may begin a second history', (t) => {
  t.deepEqual(broken(plain, secondHistory), ['KEPT', 'ONE-WRITER'], 'a majority is not enough');
  t.deepEqual(broken(twoVoters, secondHistory), []);
  t.deepEqual(excused(twoVoters, secondHistory), [[excuses.amnesia, "x of 'g'"]]);
  t.deepEqual(broken(plain, twoRestart, read(40, 'a2', [])), ['KEPT']);
  t.deepEqual(broken({ ...twoVoters, hasDisks: true }, secondHistory), ['KEPT', 'ONE-WRITER']);
  t.deepEqual(broken(plain, isolate(15, 'c'), kill(20, 'a1'), start(30, 'a2'), read(40, 'a2', [])), ['KEPT']);
});

test('KEPT: that excuse covers no loss within one history, and none of the winner after the two have met', (t) => {
  t.deepEqual(broken(twoVoters, secondHistory, write(44, 'z', 'a2'), read(48, 'b2', ['y'])), ['KEPT']);
  t.deepEqual(broken(twoVoters, secondHistory, meeting, aside, read(100, 'c1', ['y', 'p', 'q', 'r'])), []);
  t.deepEqual(broken(twoVoters, secondHistory, meeting, aside, read(100, 'c1', [])), ['KEPT']);
});

test('KEPT: a second history may go on from an older state, if each holder of a later write sets that aside or ends', (t) => {
  const five = ['a', 'b', 'c', 'd', 'e'];
  const groups = [{ name: 'g', isDurable: false, members: ['a', 'd'] }];
  const setup: Setup = { ...plain, machines: ['b', 'c', 'e'], nonVoters: ['a', 'd'], groups };
  const pairs = ['a', 'd'].flatMap((one) => five.map((other) => [one, other] as const));
  const cuts = pairs.flatMap(([one, other]) => (one === other ? [] : [[one, other] as const, [other, one] as const]));
  const before: Fact[] = [
    ...start(0, 'a1', 'b1', 'c1', 'd1', 'e1'),
    // the others remember the domain by a lock
    ...['b1', 'c1', 'e1'].flatMap((process, i) => hold(3 + 2 * i, 4 + 2 * i, process, i + 1)),
    ...write(10, 'x', 'a1', 'd1'),
    { kind: 'network', at: 12, cuts },
    ...write(14, 'y', 'd1'),
  ];
  const anew = [...kill(20, 'b1', 'c1', 'e1'), ...start(30, 'b2', 'c2', 'e2')];
  const broke = (...facts: Fact[]): string[] =>
    judge([...before, ...facts], setup).violations.map(({ property }) => property);
  const older = read(60, 'a1', ['x']);
  const givesUp: Fact[] = [...show(65, ['d1'], [], ['y']), { ...aside, at: 65, process: 'd1', writes: ['y'] }];
  t.deepEqual(broke(...anew, heal(50), older, ...givesUp), []);
  t.deepEqual(broke(...anew, heal(50), older, ...kill(65, 'd1')), []);
  const whole: Fact = { ...aside, at: 65, process: 'd1', writes: ['x', 'y'] };
  const shared = [leased(60, 'a1', ['x']), ...show(65, ['d1'], [], ['y']), whole, ...kill(70, 'a1')];
  t.deepEqual(broke(...anew, heal(50), ...shared), [], 'both histories have the older state');
  const emptied = [...kill(44, 'a1'), ...start(45, 'a2'), heal(50), ...show(65, ['d1'], ['z'], ['x', 'y']), whole];
  t.deepEqual(broke(...anew, leased(40, 'a1', ['x']), ...emptied), [], 'the winner loses the older state later');
  t.deepEqual(broke(heal(50), older, ...givesUp), ['KEPT'], 'there is no second history');
  t.deepEqual(broke(...anew, heal(50), older), ['KEPT'], 'its holder keeps it');
  t.deepEqual(broke(...anew, heal(50), older, ...show(65, ['d1'], [], ['y'])), ['KEPT'], 'it goes in silence');
  t.deepEqual(broke(...show(15, ['a1'], ['y']), ...anew, heal(50), older, ...givesUp), ['KEPT'], 'one holder keeps it');
  t.deepEqual(broke(...anew, heal(50), older, ...givesUp, ...show(70, ['a1'], ['y'])), ['KEPT'], 'it comes back');
  t.deepEqual(broke(...anew, heal(50), read(60, 'd1', ['x']), ...givesUp), ['KEPT'], 'its holder reads without it');
  const refusal: Fact = { kind: 'ended', at: 55, process: 'd1', how: 'refused' };
  t.true(broke(...anew, heal(50), refusal, older).includes('KEPT'), 'its holder is refused');
  const younger = [...write(55, 'z', 'd1'), read(60, 'a1', ['x', 'y']), ...kill(65, 'd1')];
  t.deepEqual(broke(...anew, heal(50), ...younger), ['KEPT'], 'it is younger than the second history');
});

test('KEPT: a history that loses later has no excuse for a loss within itself', (t) => {
  const within = [...write(44, 'z', 'a2'), read(48, 'b2', ['y'])];
  const loses: Fact[] = [
    heal(50),
    ...show(60, ['a2'], ['x'], ['y', 'z']),
    ...show(60, ['b2'], ['x'], ['y']),
    { ...aside, process: 'a2', writes: ['y', 'z'] },
    { ...aside, process: 'b2', writes: ['y'] },
  ];
  t.deepEqual(broken(twoVoters, secondHistory, within, loses), ['KEPT']);
  const ofWriter = loses.filter((fact) => !('process' in fact) || fact.process === 'a2');
  t.deepEqual(broken(twoVoters, secondHistory, within, ofWriter, kill(55, 'b2')), ['KEPT'], 'the reader ends first');
});

test('SET-ASIDE: the loser of two histories keeps its writes', (t) => {
  t.deepEqual(broken(twoVoters, secondHistory, meeting), ['SET-ASIDE']);
  t.deepEqual(broken(twoVoters, secondHistory, meeting, { ...aside, writes: [] }), ['SET-ASIDE']);
});

test('ONE-HOLDER: a second history excuses a second holder only until the two have met', (t) => {
  const both = (at: number) => [...hold(at, at + 5, 'a2', 1), ...hold(at + 1, at + 5, 'c1', 1)];
  t.deepEqual(broken({ ...twoVoters, notice: 50 }, secondHistory, both(41), meeting, aside), []);
  t.deepEqual(broken(twoVoters, secondHistory, meeting, aside, both(200)), ['ONE-HOLDER']);
});

test('RUNS: only a node whose logs have lost against a second history may stop', (t) => {
  const wipes = ['a', 'b'].map((machine): Fact => ({ kind: 'wiped', at: 25, machine }));
  const stops: Fact = { kind: 'ended', at: 60, process: 'c1', how: 'displaced' };
  const setup: Setup = { ...onDisk, machines: ['a', 'b'], nonVoters: ['c'] };
  t.deepEqual(broken(setup, secondHistory, wipes, heal(50), stops), []);
  t.deepEqual(broken(setup, secondHistory, wipes, heal(50), { ...stops, how: 'failed' }), ['RUNS']);
  t.deepEqual(broken(onDisk, stops), ['RUNS']);
});

test('RESTARTS: a node is refused only for a namesake that runs', (t) => {
  const refused: Fact[] = [
    { kind: 'started', at: 30, process: 'x1', machine: 'x', name: 'c' },
    { kind: 'ended', at: 40, process: 'x1', how: 'refused' },
  ];
  t.deepEqual(broken({ ...plain, twins: ['c', 'x'] }, refused), []);
  t.deepEqual(broken({ ...plain, twins: ['c', 'x'] }, kill(20, 'c1'), refused), ['RESTARTS']);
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

test('RESUMES: a member waits for another only if a proposer could have gone on without the first', (t) => {
  const groups = [{ name: 'g', isDurable: false, members: ['a', 'c'] }];
  const setup: Setup = { ...plain, machines: [...machines, 'd'], groups };
  const cut = (at: number, ...links: string[]): Fact => ({
    kind: 'network',
    at,
    cuts: links.flatMap(([one = '', other = '']) => [[one, other] as const, [other, one] as const]),
  });
  const after = (...links: string[]) =>
    broken(
      setup,
      start(0, 'd1'),
      show(10, ['d1'], ['x']),
      write(15, 'y', 'a1', 'c1'),
      cut(16, ...links),
      cut(200, 'ab', 'ac', 'ad'),
      finish(1500),
    );
  t.deepEqual(after('ac', 'ad', 'bc'), []);
  t.deepEqual(after('ac', 'ad', 'bc', 'bd'), ['RESUMES']);
});

test('RESUMES: a successor at the same address, in the same system or on the directory ends a wait', (t) => {
  const restarted = (port: number, system: number): Fact[] => [
    ...kill(30, 'a1', 'b1'),
    ...start(40, 'a2', 'b2').map((fact) => ({ ...fact, port, system })),
    finish(1500),
  ];
  t.deepEqual(excused(plain, restarted(1, 1)), [[excuses.votes, "the wait of 'g' from 0.040 s"]]);
  t.deepEqual(broken(plain, restarted(0, 1)), ['RESUMES']);
  t.deepEqual(broken(plain, restarted(1, 0)), ['RESUMES']);
  t.deepEqual(broken(withDirectory, restarted(1, 1)), ['RESUMES']);
  t.deepEqual(broken(plain, restarted(1, 1), { kind: 'forced', at: 50, machines }), ['RESUMES']);
});

test('RESUMES: without a stated size, more than half of the last nodes owe writes', (t) => {
  t.deepEqual(broken(unstated, finish(1500)), ['RESUMES']);
  t.deepEqual(broken(unstated, isolate(20, 'c'), finish(1500)), ['RESUMES']);
  t.deepEqual(excused(unstated, twoRestart, finish(1500)), [[excuses.noVoters, "the wait of 'g' from 0.030 s"]]);
});

test('RESUMES: without voters, a group waits while a broken link keeps its only member out of a small domain', (t) => {
  const withFew = (...members: string[]): Setup => ({
    ...unstated,
    machines: [...machines, 'd'],
    groups: [...plain.groups, { name: 'few', isDurable: false, members }],
  });
  const course = (...links: string[]): Fact[] => [
    ...start(0, 'd1'),
    ...show(10, ['d1'], ['x']),
    { kind: 'network', at: 20, cuts: links.map(([from = '', to = '']) => [from, to] as const) },
    ...write(900, 'y', 'c1', 'b1'),
    finish(1500),
  ];
  const shutOut = course('ab', 'bd');
  t.deepEqual(broken(withFew('d'), shutOut), []);
  t.deepEqual(broken(withFew('d'), course('ab')), ['RESUMES'], 'the member could join');
  t.deepEqual(broken({ ...withFew('d'), hasVoters: true }, shutOut), ['RESUMES'], 'the voters are a majority');
  const held = write(15, 'f', 'c1', 'd1').map((fact) => ({ ...fact, group: 'few' }));
  t.deepEqual(broken(withFew('c', 'd'), held, shutOut), ['RESUMES'], 'a member is inside');
  t.true(broken(withFew('d'), shutOut, write(950, 'z', 'd1')).includes('RESUMES'), 'the member is in a domain');
  const letIn = [1500, 2400, 3300].flatMap((at) => write(at, `z${at}`, 'c1', 'a1', 'd1'));
  t.deepEqual(broken(withFew('d'), shutOut.slice(0, -1), letIn, [finish(4000)]), ['RESUMES'], 'the member is let in');
});

test('RESUMES: only without voters may a durable group wait for the disk that has stopped last', (t) => {
  const stop = (at: number, ...names: string[]): Fact[] =>
    names.map((process) => ({ kind: 'ended', at, process, how: 'stopped' }));
  const groups = [...onDisk.groups, { name: 'h', isDurable: true }];
  const elsewhere = [write(900, 'y', 'b2', 'c2'), write(910, 'z', 'c2', 'b2')].flat();
  const restart = [...start(60, 'b2', 'c2'), ...elsewhere.map((fact) => ({ ...fact, group: 'h' })), finish(1500)];
  const after = (hasVoters: boolean, ...ends: Fact[][]) => broken({ ...onDisk, groups, hasVoters }, ...ends, restart);
  t.deepEqual(after(false, stop(20, 'b1'), stop(25, 'c1'), stop(30, 'a1')), []);
  t.deepEqual(after(true, stop(20, 'b1'), stop(25, 'c1'), stop(30, 'a1')), ['RESUMES']);
  t.deepEqual(after(false, stop(20, 'a1'), stop(30, 'b1', 'c1')), ['RESUMES']);
  t.deepEqual(after(false, kill(20, 'b1'), kill(25, 'c1'), kill(30, 'a1')), ['RESUMES']);
});

test('RESUMES: a durable group may wait if a wipe took the only copy', (t) => {
  const restarted = [write(15, 'y', 'c1'), kill(20, 'c1'), start(40, 'c2'), finish(1500)];
  t.deepEqual(broken(onDisk, ...restarted), ['RESUMES']);
  t.deepEqual(broken(onDisk, ...restarted, { kind: 'wiped', at: 30, machine: 'c' }), []);
});

test('RESUMES: a voter loses its vote only to a replacement that has been in the domain', (t) => {
  const setup: Setup = { ...withDirectory, twins: ['c', 'x'] };
  const course = [start(20, 'x1'), kill(40, 'b1', 'x1'), finish(1500)];
  t.deepEqual(broken(setup, ...course), ['RESUMES']);
  t.deepEqual(excused(setup, ...course, write(30, 'y', 'a1', 'b1', 'x1')), [
    [excuses.replaced, "the wait of 'g' from 0.040 s"],
  ]);
});

test('RESUMES: a majority without memory may wait for the last voter, but all voters may not', (t) => {
  const waiting = [...kill(20, 'a1', 'b1', 'c1'), ...start(30, 'a2', 'b2')];
  t.deepEqual(excused(plain, waiting, finish(1500)), [[excuses.founding, "the wait of 'g' from 0.030 s"]]);
  t.deepEqual(broken(plain, waiting, start(40, 'c2'), finish(1500)), ['RESUMES']);
});

test("RESUMES: a group may wait for a holder of the winning history, although the loser's holder is there", (t) => {
  const few = (facts: Fact[]): Fact[] => facts.map((fact) => ({ ...fact, group: 'few' }));
  const goOn = [900, 1800].flatMap((at) => [
    ...write(at, `b${at}`, 'b2', 'c1'),
    ...write(at + 9, `c${at}`, 'c1', 'b2'),
  ]);
  const owesWrite = (won: Fact[], rest: Fact[], isDurable = false): boolean => {
    const setup: Setup = { ...unstated, groups: [...plain.groups, { name: 'few', isDurable, members: ['a', 'c'] }] };
    const apart = [secondHistory, few(won), kill(43, 'a2'), few(write(48, 'lost', 'c1'))];
    const { violations } = judged(setup, [
      ...apart,
      heal(50),
      show(60, ['c1'], ['y'], ['x']),
      rest,
      goOn,
      finish(1900),
    ]);
    return violations.some(({ property, detail }) => property === 'RESUMES' && detail.includes("'few'"));
  };
  const won = write(42, 'won', 'a2');
  t.false(owesWrite(won, [aside]));
  t.true(owesWrite(won, []), 'c has not given way');
  t.true(owesWrite([], [aside]), 'the winner has no holder');
  t.true(owesWrite(won, [aside], true), 'the group is durable');
});

test('RESUMES: without voters, nodes that have given way still wait when the node that they heard has ended', (t) => {
  const met = [...secondHistory, heal(50), ...kill(70, 'c1'), ...start(80, 'c2')];
  const gaveWay = (when: number, processes = ['a2', 'b2']): Fact[] =>
    processes.map((process) => ({ kind: 'gaveWay', at: 1200, process, when }));
  t.deepEqual(broken(unstated, met, gaveWay(60), finish(1500)), []);
  t.deepEqual(broken(unstated, met, finish(1500)), ['RESUMES'], 'nobody has given way');
  t.deepEqual(broken(unstated, met, gaveWay(60, ['a2']), finish(1500)), ['RESUMES'], 'b2 still has its vote');
  t.deepEqual(broken(unstated, met, gaveWay(45), finish(1500)), ['RESUMES'], 'they have heard nobody then');
  t.deepEqual(broken(unstated, met, gaveWay(75), finish(1500)), ['RESUMES'], 'the other had ended by then');
});

test('RESUMES: without voters, a second history may lose its quorum only once it has heard the first', (t) => {
  t.deepEqual(broken(unstated, secondHistory, finish(1500)), ['RESUMES']);
  t.deepEqual(broken(unstated, secondHistory, heal(50), isolate(100, 'c'), finish(1500)), []);
  t.deepEqual(broken(unstated, isolate(20, 'c'), heal(50), isolate(100, 'c'), finish(1500)), ['RESUMES']);
});

test('EXPLAINS: all members of a majority that waits give the same cause', (t) => {
  const waiting = [isolate(20, 'c'), kill(30, 'b1'), start(40, 'b2'), finish(1500)];
  const says = (process: string, ...causes: string[]): Fact => ({
    kind: 'explained',
    at: 1400,
    process,
    group: 'g',
    waiting: causes,
  });
  t.deepEqual(broken(plain, ...waiting, says('a1', 'c, for 2 s'), says('b2', 'c, for 1 s')), []);
  t.deepEqual(broken(plain, ...waiting, says('a1', 'c'), says('b2', 'a')), ['EXPLAINS']);
  t.deepEqual(broken(plain, ...waiting, says('a1'), says('b2')), ['EXPLAINS']);
});

test('MINORITY: one of three confirms nothing once it could notice that it is alone', (t) => {
  t.deepEqual(broken(plain, isolate(20, 'c'), write(30, 'y', 'c1')), []);
  t.deepEqual(broken(plain, isolate(20, 'c'), write(50, 'y', 'c1')), ['MINORITY']);
  t.deepEqual(broken(plain, kill(20, 'a1', 'b1'), hold(50, 60, 'c1', 1)), ['MINORITY']);
  t.deepEqual(broken(unstated, isolate(20, 'c'), write(50, 'y', 'c1')), []);
});

test('MINORITY: a force covers the writes of a minority only until it meets the others', (t) => {
  const forced: Fact[] = [isolate(20, 'c'), { kind: 'forced', at: 25, machines: ['c'] }, ...write(50, 'y', 'c1')];
  t.deepEqual(broken(plain, forced), []);
  t.deepEqual(excused(plain, forced), [[excuses.forced, "y of 'g'"]]);
  t.deepEqual(broken(plain, forced, heal(60), isolate(70, 'c'), write(100, 'z', 'c1')), ['MINORITY']);
});
