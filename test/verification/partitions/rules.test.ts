/** The rules of partitions that take a rare moment. The others have their scenarios in components.test.ts. */
import test from 'ava';
import { dispatch } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { ask, groupRef, leave, multicast, spawnReplicated } from '../../../actors/index.js';
import { describePacket } from '../../harness/packets.js';
import { acknowledge } from '../../../lib/group/acknowledging.js';
import { nextTick } from '../../../lib/partitions/node.js';
import type { SimulatedPacket } from '../../../transport/simulation/network.js';
import { type Board, boardAt, boardProps, partition, formed, healed, office, pin, viewAt } from './board.js';
import { contains, shorten, unite } from '../../../actors/groups/member/merging/contents.js';
import { ancestorsMax } from '../../../lib/limits.js';

test('X2: a node enters the same component again, and the packets of its first membership come once more', async (t) => {
  const p2pMessages: unknown[] = [];
  const domain = await office(6, { onDirect: (_, p2pMessage) => void p2pMessages.push(p2pMessage) });
  const { simulation } = domain;
  const write = (p2pMessage: string) => dispatch(viewAt(domain, 'f')!.members[0]!.ref, p2pMessage);
  await partition(domain, 'abc', 'def');
  const packets: SimulatedPacket[] = [];
  const keep = (packet: SimulatedPacket) => void packets.push({ ...packet, bytes: packet.bytes.slice() });
  simulation.network.rules.add(keep);
  write('first');
  await domain.until(() => p2pMessages.length === 1);
  simulation.network.rules.delete(keep);
  await partition(domain, 'abc', 'de', 'f');
  await partition(domain, 'abc', 'def');
  for (const { from, bytes } of packets.filter((one) => one.from.endsWith('f') && one.to.endsWith('d')))
    simulation.post(simulation.processes[3]!, { kind: 'stream', bytes, from });
  await domain.advance(10);
  t.is(domain.trace.filter(({ e, p }) => e === 'part' && p.startsWith('d')).length, 1);
  write('second');
  await domain.until(() => p2pMessages.length === 2);
  t.deepEqual(p2pMessages, ['first', 'second']);
  await healed(domain);
});

test('X3: a joiner parts together with its donor while the state is under way', async (t) => {
  const domain = await office(4);
  pin(domain, 'a1');
  const isSplitOff = () => domain.trace.some(({ e }) => e === 'part');
  domain.simulation.network.rules.add(({ bytes }) =>
    describePacket(bytes).some((kind) => kind.includes('link')) && !isSplitOff() ? { kind: 'hold' } : undefined,
  );
  const from = domain.trace.length;
  domain.start('x');
  await domain.until(() => domain.trace.slice(from).some((one) => one.e === 'state-out' && one.g === 'board'));
  await domain.advance(20);
  t.is(viewAt(domain, 'x'), undefined);
  await partition(domain, 'ax', 'bcd');
  t.deepEqual((await boardAt(domain, 'x')).notes, ['a1']);
  t.deepEqual(await healed(domain), ['a1', 1]);
});

test('X4: a message that leaves when its sender ends alone follows what that member has sent', async (t) => {
  const boards: string[] = [];
  const domain = await office(5, { onDirect: ({ notes }) => void boards.push(notes.join(' ')) });
  await partition(domain, 'abc', 'de');
  const { actors, system } = domain.node('e');
  const { incarnation } = hostOf(system);
  const other = viewAt(domain, 'e')!.members.find(({ name }) => name === 'd')!;
  domain.pause('d');
  multicast(actors.board, 'e1', { uniform: true });
  domain.heal();
  await domain.until(() => Boolean(incarnation.core?.partition.component?.closing));
  // the side sends no more, so this multicast holds the message back
  pin(domain, 'e2');
  dispatch(other.ref, 'look');
  await domain.until(() => domain.trace.some(({ e }) => e === 'transitional'));
  await domain.advance(10);
  domain.resume('d');
  t.is((await healed(domain))[0], 'e1 e2');
  t.deepEqual(
    boards.filter((notes) => !notes.includes('e1')),
    [],
  );
});

test('X6: a node whose incarnation is over waits for its component, and does not spin meanwhile', async (t) => {
  const domain = await office(5);
  await partition(domain, 'abc', 'de');
  const { incarnation } = hostOf(domain.node('d').system);
  const receipt = multicast(domain.node('d').actors.board, 'd1', { uniform: true });
  domain.partition(['e']);
  await domain.until(() => incarnation.core?.partition.end !== null);
  const end = domain.now + 500;
  for (let steps = 0; steps < 2000 && domain.now < end; steps++) await domain.simulation.step(end);
  t.true(incarnation.core !== undefined && nextTick(incarnation.core) >= end);
  await domain.until(receipt.delivered);
  t.is((await healed(domain))[0], 'd1');
});

test("a receipt outlasts its node's incarnation while the actor is busy", async (t) => {
  let busy: Promise<void> | undefined;
  let goOn = (): void => undefined;
  const domain = await office(3, { onDirect: () => (busy = new Promise((resolve) => (goOn = resolve))) });
  await partition(domain, 'ab', 'c');
  dispatch(viewAt(domain, 'c')!.members[0]!.ref, 'wait');
  await domain.until(() => busy !== undefined);
  const { delivered } = multicast(domain.node('c').actors.board, 'c1');
  domain.heal();
  await domain.until(() => viewAt(domain, 'a')?.members.length === 3);
  goOn();
  t.is(await domain.until(delivered), 1);
  t.deepEqual(await healed(domain), ['c1', 1]);
});

test('X9: the members of a component that leave at the same moment say what is at stake', async (t) => {
  const domain = await office(4);
  await partition(domain, 'ab', 'cd');
  await domain.until(Promise.all(['c', 'd'].map((name) => leave(domain.node(name).actors.board))));
  t.regex(domain.log.join('\n'), /warn .* this side's state is lost unless one of [cd] lives/);
});

test('a node that waits for the folders of a quorum goes on in its component meanwhile', async (t) => {
  const domain = await office(3, {}, { groups: { directory: 'data' } });
  for (const { system } of domain.nodes)
    spawnReplicated(system, (n: number) => n, 'safe', { initialState: 0, durable: true });
  await domain.expectConverged();
  domain.partition(['c']);
  domain.crash('c');
  await domain.until(multicast(domain.start('c').actors.board, 'c1').stable);
  t.regex(domain.log.join('\n'), /c warn the restart waits/);
  t.deepEqual(await healed(domain), ['c1', 1]);
});

test('X9: a member is excluded while its state is half sent, and brings it again', async (t) => {
  const domain = await office(3, {}, { groups: { limits: { windowBytes: 8192 } } });
  const note = 'c1'.padEnd(200_000, '.');
  await partition(domain, 'ab', 'c');
  pin(domain, note);
  await boardAt(domain, 'c');
  domain.heal();
  await formed(domain, 'abc');
  domain.pause('c');
  await formed(domain, 'ab');
  t.deepEqual((await boardAt(domain, 'a')).merges, []);
  domain.resume('c');
  t.true((await healed(domain))[0] === note);
});

test('X3: a request that waits in a component is not overtaken by a later one', async (t) => {
  const domain = await office(4);
  await partition(domain, 'ab', 'cd');
  domain.start('x');
  await partition(domain, 'ab', 'cdx');
  const { system, actors } = domain.node('x');
  const board = groupRef<string>(system, 'board');
  for (const name of ['c', 'd']) await domain.until(leave(domain.node(name).actors.board));
  const left = leave(actors.board);
  const first = multicast(board, 'x1').delivered;
  await domain.until(left);
  await domain.advance(100);
  const second = multicast(board, 'x2').delivered;
  domain.partition(['c', 'd']);
  await domain.until(Promise.all([first, second]));
  t.is((await healed(domain))[0], 'x1 x2');
});

test('X3: a client that joins a side does not repeat a request which that side has served and forgotten', async (t) => {
  const domain = await office(5);
  const { system, actors } = domain.node('e');
  await domain.until(leave(actors.board));
  const asked = ask(groupRef<string>(system, 'board'), 'e1', { replies: 1, timeout: 20_000 }).catch(
    (error: unknown) => error,
  );
  await domain.until(() => domain.trace.some((one) => one.e === 'send' && one.r !== undefined));
  domain.partition(['e']);
  await domain.until(() => domain.trace.some((one) => one.e === 'answered' && one.p.startsWith('d')));
  domain.partition(['d'], ['e']);
  await formed(domain, 'd');
  // a new member makes its node look for a side
  spawnReplicated<Board, string>(system, (state) => state, 'other', boardProps);
  domain.partition(['d', 'e']);
  const outcome = await domain.until(asked);
  t.deepEqual((await boardAt(domain, 'd')).notes, ['e1']);
  t.regex(String(outcome), /may have taken effect/);
  t.is((await healed(domain))[0], 'e1');
});

test('X3: a client does not repeat a request to a group that a returning side founds again', async (t) => {
  const domain = await office(5);
  for (const name of 'abce') await domain.until(leave(domain.node(name).actors.board));
  const board = groupRef<string>(domain.node('e').system, 'board');
  const asked = ask(board, 'e1', { replies: 1, timeout: 20_000 }).catch((error: unknown) => error);
  const loseReply = ({ from }: SimulatedPacket) => (from.endsWith('d') ? ({ kind: 'drop' } as const) : undefined);
  domain.simulation.network.rules.add(loseReply);
  await domain.until(() => domain.trace.some((one) => one.e === 'answered'));
  await partition(domain, 'd');
  domain.simulation.network.rules.delete(loseReply);
  await domain.advance(3000);
  domain.heal();
  const outcome = await domain.until(asked);
  await domain.expectConverged();
  t.deepEqual((await boardAt(domain, 'd')).notes, ['e1']);
  t.regex(String(outcome), /may have taken effect/);
});

test('X3: a client that splits off alone does not repeat a request to a member that comes to its side', async (t) => {
  const domain = await office(5);
  const { system } = domain.node('e');
  for (const name of 'abce') await domain.until(leave(domain.node(name).actors.board));
  spawnReplicated<Board, string>(system, (state) => state, 'other', boardProps);
  await domain.advance(500);
  const board = groupRef<string>(system, 'board');
  const asked = ask(board, 'e1', { replies: 1, timeout: 20_000 }).catch((error: unknown) => error);
  const loseReply = ({ from }: SimulatedPacket) => (from.endsWith('d') ? ({ kind: 'drop' } as const) : undefined);
  domain.simulation.network.rules.add(loseReply);
  await domain.until(() => domain.trace.some((one) => one.e === 'answered'));
  domain.partition(['d'], ['e']);
  domain.simulation.network.rules.delete(loseReply);
  await domain.advance(3000);
  domain.partition(['e']);
  await domain.until(() => domain.trace.some((one) => one.e === 'carry' && one.p.startsWith('d')));
  domain.partition(['d', 'e']);
  const outcome = await domain.until(asked);
  t.deepEqual((await boardAt(domain, 'd')).notes, ['e1']);
  t.regex(String(outcome), /may have taken effect/);
});

test('X7: a state that has forgotten old senders is still merged, and only once', (t) => {
  const past = Array.from({ length: ancestorsMax - 1 }, (_, i) => [`old${i}`, 1] as const);
  const [a, b] = [new Map<string, number>([...past, ['a', 1]]), new Map<string, number>([...past, ['b', 1]])];
  unite(a, b);
  shorten(a);
  t.true(a.size < ancestorsMax);
  t.true(contains(a, b));
  t.false(contains(b, a));
});

test('an acknowledgement that is due but no longer owed keeps no node awake', async (t) => {
  const domain = await office(2);
  await domain.advance(1000);
  const core = hostOf(domain.node('a').system).incarnation.core!;
  const group = core.groups.get('board')!;
  // as after a pause that has ended before the others were told of it
  group.current!.ackAt = core.now;
  acknowledge(core, group, group.current!);
  t.is(group.current!.ackAt, Infinity);
});
