/** What the programs of a random run do, and what they insist on. */
import { dispatch } from 'nact';
import { ask, flush, groupRef, multicast, type MulticastOptions, read } from '../../../actors/index.js';
import { chance, integer, pick } from '../../../transport/simulation/random.js';
import type { Message, Seat, World } from './world.js';

/** Sends a note. Its receipt must not fail while the member stays. */
export function send(world: World, seat: Seat, options: MulticastOptions = {}): Promise<unknown> {
  const note = `${seat.node}${(world.sent += 1)}`;
  const isLong = world.setup.isTight && chance(world.random, 0.3);
  const { delivered, stable } = multicast(seat.ref, isLong ? { note, filling: '.'.repeat(70_000) } : { note }, options);
  const done = Promise.all([delivered, stable]);
  seat.known.add(note);
  world.expect(seat.node, `the receipt ${note} in ${seat.group}`, done, () => seat.isEnding);
  return done;
}

/** Reads a state, which has to contain all that the member knew. */
export function look(world: World, seat: Seat, linearizable = false): void {
  const { node, group, ref, known } = seat;
  const before = [...known];
  const compare = ({ notes }: { notes: string[] }): void => {
    const lost = before.filter((note) => !notes.includes(note));
    if (lost.length > 0 && !seat.isEnding)
      world.complaints.push(`a read of ${node} in ${group} lacks ${lost.join(' ')} at ${world.domain.now}`);
    for (const note of notes) known.add(note);
  };
  world.expect(node, `a read in ${group}`, read(ref, compare, { linearizable }), () => seat.isEnding || linearizable);
}

const deeds: readonly ((world: World, seat: Seat) => unknown)[] = [
  send,
  send,
  (world, seat) => send(world, seat, chance(world.random, 0.2) ? { order: 'barrier' } : { uniform: true }),
  (world, seat) => look(world, seat, chance(world.random, 0.3)),
  (world, seat) => world.expect(seat.node, `a flush in ${seat.group}`, flush(seat.ref), () => seat.isEnding),
  (world, { node, ref }) =>
    world.expect(node, 'an ask', ask(ref, { note: `ask${(world.sent += 1)}` }, { replies: 'all' })),
  (world, { view }) => view && dispatch(pick(world.random, view.members).ref, { note: 'direct' }),
];

function act(world: World, node: string): void {
  const { random, domain, setup } = world;
  const { system, actors: till } = domain.node(node);
  const group = pick(random, setup.groups);
  const seat = world.seats.find((one) => one.node === node && one.group === group);
  if (chance(random, 0.1)) world.expect(node, 'an ordinary ask', ask(till, 1, { replies: 'one', timeout: 2000 }));
  else if (seat && chance(random, 0.9)) pick(random, deeds)(world, seat);
  else {
    const ref = groupRef<Message>(system, group, { timeout: 3000 });
    const message = { note: `request${(world.sent += 1)}` };
    const done = chance(random, 0.5) ? multicast(ref, message).delivered : ask(ref, message, { replies: 'all' });
    world.expect(node, message.note, done);
  }
}

/** Has some nodes do something. */
export function talk(world: World): void {
  const { random, awake } = world;
  for (let left = integer(random, 0, 3); left > 0 && awake.length > 0; left--) act(world, pick(random, awake));
}
