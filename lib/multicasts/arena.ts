/**
 * A slab allocator for the retransmission buffer: the copies of frames that a member keeps until they are stable.
 * Outgoing batches take their memory from it too (actors/groups/messages/batching.ts).
 *
 * The frame itself goes to the user, who may change it, so the buffer needs a copy. A new array for each copy would
 * live long enough to reach V8's old generation, and cause full collections. Without the arena, a delivery of 8 KB
 * takes 1.4 to 3 times the processor time (`npm run bench -- rates --sizes 8k`, with `slabBytes: 0`).
 *
 * Frames become stable in about the order in which they came. So the arena fills one slab after the other, and reuses a
 * slab when its reference count is zero. If a view ends without releasing its frames, their slabs become garbage.
 */

/** A piece of memory, filled from its start. */
export interface Slab {
  readonly bytes: Uint8Array;
  used: number;
  /** How many frames or batches in the slab are still kept. */
  kept: number;
}

/** Slabs of one node. */
export interface Arena {
  /** Bytes of a slab. A larger frame has an array of its own; if this is 0, every frame has. */
  readonly slabBytes: number;
  open: Slab | null;
  /** Slabs in which nothing is kept. */
  readonly free: Slab[];
}

/** The arena keeps at most this many free slabs. */
const freeMax = 32;

/** An arena without memory. */
export function createArena(slabBytes: number): Arena {
  return { slabBytes, open: null, free: [] };
}

/** Bytes that are kept, and the slab that they are in; null if they have an array of their own. */
export interface Kept {
  readonly bytes: Uint8Array;
  readonly slab: Slab | null;
}

/** Keeps a copy until {@link letGo}. */
export function keep(arena: Arena, bytes: Uint8Array): Kept {
  const { length } = bytes;
  if (length > arena.slabBytes) return { bytes: bytes.slice(), slab: null };
  const slab = slabWithRoom(arena, length);
  const at = slab.used;
  slab.bytes.set(bytes, at);
  slab.used += length;
  slab.kept += 1;
  return { bytes: slab.bytes.subarray(at, slab.used), slab };
}

/** The open slab, which is another one if the last had no room for so many bytes. They must fit an empty slab. */
export function slabWithRoom(arena: Arena, length: number): Slab {
  const { open } = arena;
  if (open && open.used + length <= open.bytes.length) return open;
  return (arena.open = arena.free.pop() ?? { bytes: new Uint8Array(arena.slabBytes), used: 0, kept: 0 });
}

/** Lets go of one frame in a slab. Its memory may be used for others from then on. */
export function letGo(arena: Arena, slab: Slab | null): void {
  if (!slab || --slab.kept > 0) return;
  slab.used = 0;
  if (slab !== arena.open && arena.free.length < freeMax) arena.free.push(slab);
}
