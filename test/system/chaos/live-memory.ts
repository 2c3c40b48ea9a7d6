/** Finds a leak where resident memory cannot, since it is mostly garbage: by the heap and buffers after a collection. */
import type { EventProcess } from '../../harness/event-process.js';
import { preloading } from './preload.js';

/** Live memory is compared after these rounds. By the first, each member has had its turn and has compiled its code. */
export const liveRounds = { first: 5, last: 40 } as const;
/** Between them no member may grow by more, in bytes. */
const growthMax = 5e6;

/** What to put before the command of a member whose live memory is measured. */
export const collecting = preloading('collector.js', {});

/** What a member keeps after a collection, in bytes. */
interface Live {
  readonly heap: number;
  readonly buffers: number;
}

/** The live memory of each member, by its name. */
export type LiveMemory = ReadonlyMap<string, Live>;

/** Has each member collect its garbage. Call it at rest. */
export async function liveMemoryOf(members: ReadonlyMap<string, EventProcess>): Promise<LiveMemory> {
  const memory = new Map<string, Live>();
  for (const [name, member] of members) {
    const told = member.event(({ event }) => event === 'live', 'word of its live memory', member.events.length);
    member.child.kill('SIGUSR2');
    const { heap, buffers } = await told;
    memory.set(name, { heap: Number(heap), buffers: Number(buffers) });
  }
  return memory;
}

/** Compares the memory after the two rounds. Gives the figures of each member in words, and what is wrong. */
export function judgeLive(first: LiveMemory, last: LiveMemory): { figures: string[]; violations: string[] } {
  const inMB = (bytes: number): string => (bytes / 1e6).toFixed(1);
  const figures: string[] = [];
  const violations: string[] = [];
  for (const [name, to] of last) {
    const from = first.get(name) ?? { heap: NaN, buffers: NaN };
    const growth = to.heap + to.buffers - from.heap - from.buffers;
    figures.push(
      `${name} from round ${liveRounds.first} to ${liveRounds.last}: heap ${inMB(from.heap)} to ${inMB(to.heap)} MB, ` +
        `buffers ${inMB(from.buffers)} to ${inMB(to.buffers)} MB`,
    );
    if (!(growth <= growthMax))
      violations.push(`the live memory of ${name} has grown by ${inMB(growth)} MB, more than ${inMB(growthMax)} MB`);
  }
  return { figures, violations };
}
