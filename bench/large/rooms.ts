/** Objects with a collection of a fixed length. Older commits cannot load this. */
import type { Ref } from 'nact';
import { collection, defineObject, spawnObjects } from '../../actors/objects/index.js';
import { median } from '../statistics.js';
import { expectCount } from './documents.js';

const pageRows = 50;
const batchRows = 1000;

const lineOf = (n: number): string => String(n).padEnd(100, '.');

const room = defineObject({
  state: () => ({ count: 0 }),
  collections: { lines: collection<number, string>() },
  methods: {
    append(ctx, rows: number, length: number): number {
      for (let i = 0; i < rows; i++) {
        const n = ctx.state.count++;
        ctx.collections.lines.set(n, lineOf(n));
        if (n >= length) ctx.collections.lines.delete(n - length);
      }
      return ctx.state.count;
    },
    page: (ctx, before: number) => ctx.collections.lines.list({ before, reverse: true, limit: pageRows }),
  },
});

/** For so long, appends to the room of this length, and reads its last page or any. */
export interface Visit {
  readonly length: number;
  readonly page: 'last' | 'any';
  readonly millis: number;
}

/** Spawns the rooms. The result fills a room if need be, and resolves with the median microseconds of both calls. */
export function openRooms(system: Ref<never>, replica: boolean): (visit: Visit) => Promise<number> {
  const rooms = spawnObjects(system, room, 'rooms', { durable: true, replica });
  return async ({ length, page, millis }) => {
    const ref = rooms.of(String(length));
    for (let count = 0; count < length;) count = await ref.append(Math.min(count + 1, batchRows), length);
    const micros: number[] = [];
    for (const end = performance.now() + millis; performance.now() < end;) {
      const skipped = page === 'last' ? 0 : Math.floor(Math.random() * (length - pageRows));
      const from = performance.now();
      const before = (await ref.append(1, length)) - skipped;
      const rows = await ref.page(before);
      micros.push(1000 * (performance.now() - from));
      const right = rows.filter(([n, line], i) => n === before - 1 - i && line === lineOf(n));
      expectCount(`the page before ${before}`, right.length, pageRows);
    }
    return median(micros);
  };
}
