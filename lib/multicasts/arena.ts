/**
 * Memory for frames that are kept until they are stable, used again and again.
 *
 * A received frame belongs to the members that its multicasts are delivered to. What is kept for retransmission is a
 * copy. Megabytes of arrays that live for some milliseconds each are what a garbage collector does worst (measured:
 * half of the processor time at 8 KB a message). A copy into memory that is used again is cheap beside that.
 *
 * Frames become stable in about the order in which they came. So the arena fills its slabs one after the other, and
 * uses a slab again as soon as nothing is kept in it. If a view goes and nobody lets go of its frames one by one, their
 * slabs go to the garbage collector.
 */

/** A piece of memory, filled from its start. */
export interface Slab {
  readonly bytes: Uint8Array;
  used: number;
  /** How many frames in the slab are still kept. */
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
