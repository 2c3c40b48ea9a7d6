/** A process of the benchmark: a member of the durable group, or the client of another system. All write in the same loop. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { assignmentOf, endWithParent } from '../processes.js';
import type { Site, Write } from './contender.js';
import type { Contents, Store, StoreOptions } from './store.js';
import { contenders } from './systems.js';

/** What the process is. */
export type Assignment = StoreOptions | { readonly system: keyof typeof contenders; readonly site: Site };

/** Writes, which end after this time or number. */
export interface Burst {
  readonly bytes: number;
  readonly outstanding: number;
  readonly millis?: number;
  readonly count?: number;
}

/** From the parent. */
export type Order = Burst | 'contents';

/** To the parent. */
export type Answer =
  | { readonly kind: 'ready' }
  | { readonly kind: 'reading'; readonly bytes: number }
  | { readonly kind: 'written'; readonly rate: number; readonly cpuShare: number }
  | ({ readonly kind: 'contents' } & Contents);

const keys = Array.from({ length: 1000 }, (_, i) => `key${i}`);
const connectMillisMax = 60_000;
const retryMillis = 200;

function answer(message: Answer): void {
  process.send?.(message);
}

/** Each confirmation lets one more write go. The time runs until the last write is confirmed. */
async function writeAll(write: Write, { bytes, outstanding, millis, count = Infinity }: Burst): Promise<Answer> {
  const values = keys.map(() => randomBytes(bytes));
  let [sent, limit] = [0, count];
  if (millis !== undefined) setTimeout(() => (limit = 0), millis);
  const lane = async (): Promise<void> => {
    while (sent < limit) {
      const index = sent++ % keys.length;
      await write(keys[index] as string, values[index] as Buffer);
    }
  };
  const [from, cpu] = [performance.now(), process.cpuUsage()];
  await Promise.all(Array.from({ length: outstanding }, lane));
  const seconds = (performance.now() - from) / 1000;
  const { user, system } = process.cpuUsage(cpu);
  return { kind: 'written', rate: sent / seconds, cpuShare: (user + system) / 1e6 / seconds };
}

async function open(assignment: Assignment): Promise<Store | { readonly write: Write }> {
  if ('domain' in assignment)
    return (await import('./store.js')).openStore(assignment, (bytes) => answer({ kind: 'reading', bytes }));
  for (const until = performance.now() + connectMillisMax; ; await sleep(retryMillis)) {
    try {
      const write = await contenders[assignment.system].connect(assignment.site);
      await write('first', Buffer.alloc(1));
      return { write };
    } catch (error) {
      if (performance.now() > until) throw error;
    }
  }
}

endWithParent();
const opened = await open(assignmentOf<Assignment>());
process.on('message', (order: Order) => {
  if (order !== 'contents') void writeAll(opened.write, order).then(answer);
  else if ('contents' in opened) void opened.contents().then((contents) => answer({ kind: 'contents', ...contents }));
});
answer({ kind: 'ready' });
