/**
 * Refuses to open a transport that would leave this machine unencrypted, unless the user has set `insecure`. The check
 * comes before any socket is opened, so a refused node has neither listened nor sent anything.
 */
import { TransportError } from '../errors.js';
import type { Keyring } from '../keyring.js';

/**
 * A transport was not opened, because what it carries would leave this machine unencrypted. The message says which transport, and where.
 *
 * @example
 * ```ts
 * const open = udpMulticast({ interface: 'eth0' });
 * try {
 *   await open('shop', handlers); // with no keys
 * } catch (error) {
 *   if (error instanceof ExposedError) console.error('give the domain a key, or say insecure');
 * }
 * ```
 */
export class ExposedError extends TransportError {
  override readonly name = 'ExposedError';
}

/**
 * Throws an {@link ExposedError} if anybody could read along. `what`: the transport and where it would be reached, in
 * words. `isLocal`: what it carries stays on this machine. `insecure`: the user trusts the network.
 */
export function refuseExposure(what: string, isLocal: boolean, keyring: Keyring | undefined, insecure: boolean): void {
  if (isLocal || keyring !== undefined || insecure) return;
  throw new ExposedError(`${what} reaches beyond this machine, and nothing protects what it carries`);
}
