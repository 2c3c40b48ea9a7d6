/** The messages about events, and their cells. */
import type { Cells } from '../../sharding/index.js';
import type { Packed } from '../../common/packing.js';

/** What a subscriber says. It has had all events up to `cursor`. */
export interface ToFeed {
  readonly kind: 'listen' | 'unlisten';
  readonly key: string;
  readonly cursor?: number | undefined;
}

/** A key has come this far, with this event or after a gap. `all` speaks of all live keys. */
export interface FromFeed {
  readonly kind: 'event' | 'gap' | 'live' | 'all';
  readonly cursor: number;
  readonly key: string;
  readonly event?: Packed | undefined;
}

/** The cells of a message. */
export function encode(message: ToFeed | FromFeed): Cells {
  const { kind, key, cursor } = message;
  return kind === 'listen' || kind === 'unlisten'
    ? [kind, key, cursor]
    : [kind, cursor, key, (message as FromFeed).event];
}

/** The message of a subscriber. */
export function decodeToFeed([kind, key, cursor]: Cells): ToFeed {
  return { kind, key, cursor } as ToFeed;
}

/** The message of a feed. */
export function decodeFromFeed([kind, cursor, key, event]: Cells): FromFeed {
  return { kind, cursor, key, event } as FromFeed;
}
