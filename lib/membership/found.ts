/** The result of a probe. */

/**
 * What a probe of an address found. `somebody`: a process listens there, whichever it is. `nobody`: the machine answers
 * that no process does. `silence`: there was no answer, which tells nothing.
 *
 * @example
 * ```ts
 * // A refusal hints that a node is gone, though a firewall may send one too. Silence may be a cut cable.
 * const isGone = async (transport: Transport, address: string) => {
 *   const found: Found = await transport.probe(address);
 *   return found === 'nobody';
 * };
 * ```
 */
export type Found = 'somebody' | 'nobody' | 'silence';
