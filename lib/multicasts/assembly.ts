/**
 * Reassembles a multicast that is larger than a frame. Its fragments are consecutive records of its sender's stream.
 *
 * Each fragment but the last carries the number of remaining bytes, so the first one gives the size of the buffer. Each
 * fragment is copied on arrival, and no frame is held until the last one has come.
 */
import { fragmentsBytesMax } from '../limits.js';
import { readFragment } from './record.js';

/** A multicast of which fragments have come. */
export interface Assembly {
  /**
   * Room for the multicast, of which `length` bytes are filled. It is empty once there were more bytes than a multicast
   * may have.
   */
  bytes: Uint8Array;
  length: number;
}

const nothing = new Uint8Array(0);

/**
 * Takes in the first fragment of a multicast. It makes room at once for as many bytes as the fragment announces, up to
 * `roomMax`, and for more as they come.
 */
export function beginAssembly(fragment: Uint8Array, roomMax: number): Assembly {
  const { left, bytes } = readFragment(fragment);
  const assembly = { bytes: new Uint8Array(Math.max(bytes.length, Math.min(left, roomMax))), length: 0 };
  put(assembly, bytes);
  return assembly;
}

/** Takes in a fragment that follows. */
export function addFragment(assembly: Assembly, fragment: Uint8Array): void {
  put(assembly, readFragment(fragment).bytes);
}

/**
 * Takes in the bytes of the last fragment. Returns the whole multicast. If that is too large, the result is empty, at
 * every member alike.
 */
export function endAssembly(assembly: Assembly, last: Uint8Array): Uint8Array {
  put(assembly, last);
  const { bytes, length } = assembly;
  return length < bytes.length ? bytes.slice(0, length) : bytes;
}

function put(assembly: Assembly, fragment: Uint8Array): void {
  const at = assembly.length;
  assembly.length += fragment.length;
  if (assembly.length > fragmentsBytesMax) {
    assembly.bytes = nothing;
    return;
  }
  if (assembly.length > assembly.bytes.length) {
    const grown = new Uint8Array(Math.max(assembly.length, 2 * assembly.bytes.length));
    grown.set(assembly.bytes.subarray(0, at));
    assembly.bytes = grown;
  }
  assembly.bytes.set(fragment, at);
}
