/**
 * Refuses to open a transport that others could read or write, unless the user has set `insecure`. The check comes
 * before any socket is opened, so a refused node has neither listened nor sent anything.
 */
import { TransportError } from '../errors.js';
import type { Keyring } from '../keyring.js';

/**
 * A transport was not opened, because others could read and forge what it carries. The message says which transport, and where.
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
 * words. `isLocal`: what it carries stays on this machine. `insecure`: the user trusts all who can reach it.
 */
export function refuseExposure(what: string, isLocal: boolean, keyring: Keyring | undefined, insecure: boolean): void {
  if (keyring !== undefined || insecure) return;
  const reach = isLocal ? 'is open to all users of this machine' : 'reaches beyond this machine';
  throw new ExposedError(`${what} ${reach}, and nothing protects what it carries`);
}
