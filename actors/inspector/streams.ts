/**
 * The stream of events to an open page, over any kind of connection. Both the number of pages and the data that waits
 * for a slow page are limited.
 */
import type { Writable } from 'node:stream';
import type { Data } from './asking.js';

/** An open page. */
export interface Viewer {
  /** The node and the group that the page shows, if it names them. */
  readonly node: string | null;
  readonly group: string | null;
  /** Sends an event. Returns false, and sends nothing, if the page is too slow. */
  readonly send: (event: string, data: unknown) => boolean;
}

/** The contents of the server. */
export interface ServerContents {
  /** Called when a page opens; the result is called when it closes. */
  readonly open: (viewer: Viewer) => () => void;
  /** Trace files as text, by name. */
  readonly files: ReadonlyMap<string, () => string>;
  /** Maps, queues and locks, if it shows a domain. */
  readonly data?: Data;
}

/** The open connections. */
export type PageStreams = Set<Writable>;

/** Most pages open at a time: more than anybody has tabs for one program. */
export const viewersMax = 100;
/** Most bytes that may wait for one page. */
const waitingBytesMax = 1024 * 1024;
/** A page that reads nothing for this long is disconnected, in milliseconds. */
const stuckMillisMax = 15_000;

/** Sends all events to a page from now on. `spell` encodes an event for its stream. */
export function openStream(
  shown: ServerContents,
  streams: PageStreams,
  { searchParams }: URL,
  stream: Writable,
  spell: (event: string, data: unknown) => string | Uint8Array,
): void {
  streams.add(stream);
  let takenAt = performance.now();
  stream.on('drain', () => (takenAt = performance.now()));
  const closed = shown.open({
    node: searchParams.get('node'),
    group: searchParams.get('group'),
    send(event, data) {
      if (stream.writableLength > waitingBytesMax) {
        if (performance.now() - takenAt > stuckMillisMax) stream.destroy();
        return false;
      }
      if (!stream.writableNeedDrain) takenAt = performance.now();
      stream.write(spell(event, data));
      return true;
    },
  });
  stream.on('close', () => {
    streams.delete(stream);
    closed();
  });
}
