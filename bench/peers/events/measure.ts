/** Times the same course of events in a group of any system that has views and state transfer. */
import { millis } from '../../clock.js';
import { MeasurementFailed } from '../../crew.js';
import { privateNetwork, type Network } from '../../processes.js';
import { median } from '../../statistics.js';
import { Speaker } from './speaker.js';

/** The command that starts a member. */
export type Launch = (network: Network, index: number) => readonly string[];

/** Milliseconds until the last member has a message or a view, or until a joiner has the state. */
export type Times = Readonly<Record<'latency' | 'join' | 'leave' | 'crash' | 'transfer', number>>;

/** The size of the large state. */
export const stateMegabytes = 100;

/** Runs `course` with programs that have started and not joined yet. */
async function withMembers<T>(
  launch: Launch,
  count: number,
  course: (...members: Speaker[]) => Promise<T>,
): Promise<T> {
  const network = privateNetwork();
  const members = Array.from({ length: count }, (_, index) => new Speaker(launch(network, index)));
  try {
    for (const member of members) await member.hear('started');
    return await course(...members);
  } finally {
    for (const member of members) member.kill();
  }
}

/** One member bootstraps a group with such a state, and the others join one by one. The median time of their joins. */
async function form(members: readonly Speaker[], megabytes: number): Promise<number> {
  const times: number[] = [];
  for (const member of members) {
    const from = millis();
    member.tell(`join ${times.length === 0 ? megabytes : 0}`);
    const [at = NaN, bytes = 0] = await member.hear('joined');
    if (bytes !== megabytes * 1e6) throw new MeasurementFailed(`a joiner has ${bytes} bytes of ${megabytes} MB`);
    times.push(at - from);
  }
  return median(times.slice(1));
}

/** The median time from a member that is not the oldest to the last member's function. */
async function ping(members: readonly Speaker[], count: number, atOnce: number): Promise<number> {
  members[1]?.tell(`ping ${count} ${atOnce}`);
  const all = await Promise.all(members.map((member) => member.hear('delays')));
  if (all.some(({ length }) => length !== count)) throw new MeasurementFailed('a member has missed messages');
  return median(Array.from({ length: count }, (_, i) => Math.max(...all.map((delays) => delays[i] ?? NaN)))) / 1000;
}

/** Removes the youngest member. The time until all others have the view without it. */
async function remove(members: Speaker[], how: 'leave' | 'crash'): Promise<number> {
  const from = millis();
  if (how === 'crash') members.pop()?.kill();
  else members.pop()?.tell('leave');
  const times = await Promise.all(members.map((member) => member.hear(`view-${members.length}`)));
  return Math.max(...times.flat()) - from;
}

/** Measures a group of four, and a joiner of a group with a large state. Throws {@link MeasurementFailed}. */
export async function measureEvents(launch: Launch, warmUpMillis: number, measuredMillis: number): Promise<Times> {
  const small = await withMembers(launch, 4, async (...members) => {
    const join = await form(members, 0);
    // compilers need many messages, and then time
    await ping(members, 1 + Math.ceil(2 * warmUpMillis), 10);
    await ping(members, 1 + Math.ceil(warmUpMillis / 3), 1);
    const latency = await ping(members, Math.ceil(measuredMillis / 2), 1);
    return { join, latency, crash: await remove(members, 'crash'), leave: await remove(members, 'leave') };
  });
  return { ...small, transfer: await withMembers(launch, 2, (...members) => form(members, stateMegabytes)) };
}
