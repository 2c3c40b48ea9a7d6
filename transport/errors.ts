/**
 * Errors of opening a transport, and helpers that put any error into words. An open transport never throws for a
 * network failure: it counts the failure and calls its `error` handler.
 */

/**
 * A transport could not be opened as asked. The message names the value at fault and what to do about it.
 *
 * @example
 * ```ts
 * try {
 *   await ready(start(groups({ domain: 'shop', key, transport: tcp({ listen: '127.0.0.1:7000' }) })));
 * } catch (error) {
 *   if (error instanceof TransportError) console.error(error.message); // such as a port in use, and what to do
 * }
 * ```
 */
export class TransportError extends Error {
  override readonly name: string = 'TransportError';
}

/** The message of anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Throws a RangeError if a datagram or a stream message is larger than the transport takes. */
export function checkSize(what: 'datagram' | 'stream message', { length }: Uint8Array, max: number): void {
  if (length > max) throw new RangeError(`a ${what} has ${length} bytes; the limit is ${max}`);
}

/** The system's short name of a failure (`EADDRINUSE`), or the error's own name. */
export function codeOf(error: unknown): string {
  if (!Error.isError(error)) return 'unknown';
  return 'code' in error && typeof error.code === 'string' ? error.code : error.name;
}

/** Why a connection failed, in words if there are any for it. */
export function reasonOf(error: Error): string {
  const code = codeOf(error);
  const words: Readonly<Record<string, string>> = {
    ECONNREFUSED: 'nobody listens there',
    ECONNRESET: 'reset by the peer',
    ECONNABORTED: 'reset by the peer, or given up by this system',
    EPIPE: 'reset by the peer',
    ETIMEDOUT: 'timed out',
    EHOSTUNREACH: 'host unreachable',
    ENETUNREACH: 'network unreachable',
    EADDRNOTAVAIL: 'no local address or port left',
    EMFILE: 'too many open files',
  };
  const known = words[code];
  return known === undefined ? error.message : `${known} (${code})`;
}

const reservedPorts =
  "Windows may have reserved the port: see 'netsh interface ipv4 show excludedportrange tcp', or 'udp'";

/** The error for a socket that could not be opened: what failed, why, and what to do about it. */
export function failedTo(what: string, error: unknown, remedy: string): TransportError {
  const isReserved = process.platform === 'win32' && codeOf(error) === 'EACCES';
  const hint = isReserved ? ` (${reservedPorts})` : '';
  return new TransportError(`${what}: ${messageOf(error)}${hint}; ${remedy}`, { cause: error });
}
