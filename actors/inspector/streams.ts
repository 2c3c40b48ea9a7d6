/**
 * The stream of events to an open page, over any kind of connection. Both the number of pages and the data that waits
 * for a slow page are limited.
 */
import type { Writable } from 'node:stream';
import type { Data } from './asking.js';
import type { Spectator } from './watching.js';

/** The contents of the server. */
export interface ServerContents {
  /** Called when a page opens; the result is called when it closes. */
  readonly open: (page: Spectator) => () => void;
  /** Trace files as text, by name. */
  readonly files: ReadonlyMap<string, () => string>;
  /** Maps, queues and locks, if it shows a domain. */
  readonly data?: Data;
}

/** What all requests to one server share: its contents, and the open connections. */
export type Site = ServerContents & { readonly streams: Set<Writable> };
type Spell = (event: string, data: unknown) => string | Uint8Array;

/** Most pages open at a time: more than anybody has tabs for one program. */
export const viewersMax = 100;
/** Most bytes that may wait for one page. */
const waitingBytesMax = 1024 * 1024;
/** A page that reads nothing for this long is disconnected, in milliseconds. */
const stuckMillisMax = 15_000;

/** Sends all events to a page from now on. `spell` encodes an event for its stream. */
export function openStream({ open, streams }: Site, { searchParams }: URL, stream: Writable, spell: Spell): void {
  streams.add(stream);
  let takenAt = performance.now();
  stream.on('drain', () => (takenAt = performance.now()));
  const send = (event: string, data: unknown): boolean => {
    if (stream.writableLength > waitingBytesMax) {
      if (performance.now() - takenAt > stuckMillisMax) stream.destroy();
      return false;
    }
    if (!stream.writableNeedDrain) takenAt = performance.now();
    stream.write(spell(event, data));
    return true;
  };
  const closed = open({
    node: searchParams.get('node'),
    group: searchParams.get('group'),
    snapshot: (snapshot) => send('snapshot', snapshot),
    rates: ({ rates }) => send('rates', rates),
    records: (records) => send('records', records),
  });
  stream.on('close', () => {
    streams.delete(stream);
    closed();
  });
}
