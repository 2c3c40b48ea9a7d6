/** The messages about events, and their cells. A `count` is a number of events of the whole shard. */
import type { Packed } from '../../storage/codec/packed.js';
import type { Cells } from '../../sharding/layer.js';
import { assertNever } from '../model/assert.js';

/** Asks for the past events of a key, for listeners whose counts lie in this range. */
export interface Recall {
  readonly kind: 'recall';
  readonly key: string;
  readonly lowest: number;
  readonly highest: number;
}

/** What a process says. With `listen`, it has had all events up to `count`. */
export type ToFeed =
  | { readonly kind: 'listen'; readonly key: string; readonly count: number | undefined }
  | { readonly kind: 'unlisten'; readonly key: string }
  | Recall;

/**
 * What a feed says of a key, or with `all` of all live keys. `live` ends the answer to `listen`. `past` and `recalled`
 * answer `recall`, for the listeners whose counts are at least `floor`.
 */
export type FromFeed = { readonly key: string; readonly count: number } & (
  | { readonly kind: 'event' | 'past'; readonly event: Packed }
  | { readonly kind: 'gap' | 'all' }
  | { readonly kind: 'live'; readonly epoch: string }
  | { readonly kind: 'recalled'; readonly floor: number }
);

/** The cells of a message. */
export function encode(message: ToFeed | FromFeed): Cells {
  const { kind, key } = message;
  switch (kind) {
    case 'listen':
      return [kind, key, message.count];
    case 'unlisten':
      return [kind, key];
    case 'recall':
      return [kind, key, message.lowest, message.highest];
    case 'event':
    case 'past':
      return [kind, message.count, key, message.event];
    case 'gap':
    case 'all':
      return [kind, message.count, key];
    case 'live':
      return [kind, message.count, key, message.epoch];
    case 'recalled':
      return [kind, message.count, key, message.floor];
    default:
      return assertNever(message);
  }
}

/** The message of a process. */
export function decodeToFeed([kind, key, count, highest]: Cells): ToFeed {
  return (kind === 'recall' ? { kind, key, lowest: count, highest } : { kind, key, count }) as ToFeed;
}

/** The message of a feed. */
export function decodeFromFeed([kind, count, key, last]: Cells): FromFeed {
  if (kind === 'live') return { kind, count, key, epoch: last } as FromFeed;
  if (kind === 'recalled') return { kind, count, key, floor: last } as FromFeed;
  return { kind, count, key, event: last } as FromFeed;
}
