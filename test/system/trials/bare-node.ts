/** One end of a bare transfer, as a process of its own: V8's serializer and a loopback socket, without the library. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Readable } from 'node:stream';
import { deserialize, serialize } from 'node:v8';
import { serve } from '../../../bench/remote.js';
import { buildTable, type Variant } from './table.js';

type Entry = readonly [key: unknown, value: unknown];

const frameBytes = 64 * 1024;
const headBytes = 4;

function frameOf(entries: readonly Entry[]): Buffer {
  const [head, body] = [Buffer.alloc(headBytes), serialize(entries)];
  head.writeUInt32LE(body.length);
  return Buffer.concat([head, body]);
}

function* framesOf(table: unknown, { kind, bytes }: Variant): Iterable<Buffer> {
  const parts = (kind === 'buckets' ? table : [table]) as { entries(): Iterable<Entry> }[];
  const entries: Entry[] = [];
  for (const part of parts)
    for (const entry of part.entries()) if (entries.push(entry) * bytes >= frameBytes) yield frameOf(entries.splice(0));
  yield frameOf(entries);
}

const served = {
  /** Builds a table, and gives it to whoever connects. Resolves with the port. */
  async offer(variant: Variant): Promise<number> {
    const { entries } = buildTable(variant);
    const server = createServer((socket) => Readable.from(framesOf(entries, variant)).pipe(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  },
  /** Fetches the table into a Map. */
  async fetch(port: number): Promise<{ millis: number; entries: number }> {
    const from = performance.now();
    const table = new Map<unknown, unknown>();
    let rest = Buffer.alloc(0);
    for await (const chunk of connect(port, '127.0.0.1')) {
      rest = Buffer.concat([rest, chunk as Buffer]);
      while (rest.length >= headBytes) {
        const end = headBytes + rest.readUInt32LE();
        if (end > rest.length) break;
        for (const [key, value] of deserialize(rest.subarray(headBytes, end)) as Entry[]) table.set(key, value);
        rest = rest.subarray(end);
      }
    }
    return { millis: performance.now() - from, entries: table.size };
  },
};

/** What this process serves. */
export type BareNode = typeof served;

serve(served);
