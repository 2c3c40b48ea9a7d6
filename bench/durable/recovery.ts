/** Measures how long a killed member takes from the start of its new process until it has its state again. */
import { MeasurementFailed } from '../crew.js';
import { privateNetwork } from '../processes.js';
import type { Track } from '../track.js';
import type { DurablePlan } from './plan.js';
import { Team } from './team.js';

/** What a member has on disk when it is killed. */
export interface Load {
  readonly what: string;
  /** Values of 1,000 bytes in its snapshot. */
  readonly entries: number;
  /** Messages after that snapshot. */
  readonly messages: number;
}

/** The figures of one recovery. */
export interface Recovery extends Load {
  readonly bytes: number;
  readonly replayed: number;
  readonly seconds: number;
}

/** A million messages with values of this size stay below the size at which a snapshot replaces a log. */
const loggedBytes = 32;
const tellMillis = 1000;

/** The recoveries of a plan. The first shows what every start costs. */
export function loadsOf({ stateMegabytes, messages }: DurablePlan): Load[] {
  return [
    { what: 'one message', entries: 0, messages: 1 },
    { what: `${stateMegabytes.toLocaleString('en')} MB of state`, entries: 1000 * stateMegabytes, messages: 1 },
    { what: `${messages.toLocaleString('en')} logged messages`, entries: 0, messages },
  ];
}

/** Fills a member, kills it and starts another. Throws {@link MeasurementFailed} unless that finds the same state. */
export async function measureRecovery(directory: string, load: Load, to: Track): Promise<Recovery> {
  const { what, entries, messages } = load;
  const team = new Team(directory);
  const options = { domain: privateNetwork().domain, directory: team.folder, members: 1, snapshotEvery: messages + 1 };
  try {
    to.tell(`${what}: writing`);
    const first = await team.start({ ...options, entries });
    await team.ask(first, { bytes: loggedBytes, outstanding: 1000, count: messages }, 'written');
    const before = await team.ask(first, 'contents', 'contents');
    await team.kill(first);
    to.tell(`${what}: killed, recovering`);
    const from = performance.now();
    let [bytes, toldAt] = [0, from];
    const second = await team.start(options, (answer) => {
      if (answer.kind === 'reading') bytes = answer.bytes;
      if (performance.now() - toldAt < tellMillis) return;
      toldAt = performance.now();
      to.tell(`${what}: ${(bytes / 1e6).toFixed(0)} MB read after ${((toldAt - from) / 1000).toFixed(1)} s`);
    });
    const seconds = (performance.now() - from) / 1000;
    const { keys, hash, replayed } = await team.ask(second, 'contents', 'contents');
    if (keys !== before.keys || hash !== before.hash) throw new MeasurementFailed(`${what}: another state came back`);
    to.done();
    return { ...load, bytes, replayed, seconds };
  } finally {
    team.dismiss();
  }
}
