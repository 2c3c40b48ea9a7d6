/**
 * Probes whether anybody listens at an address: connects, and closes at once. It cannot tell who is there, nor a dead
 * machine from an unreachable one.
 */
import type { Found } from '../../lib/events.js';
import { parseAddress, type HostPort } from '../addresses.js';
import { codeOf } from '../errors.js';
import { afterAwake } from '../waiting.js';
import { answerMillisMax } from './connection.js';
import { isToItself, openSocket, type DialOrigin } from './dialling.js';

/** Probes an address. Never rejects. */
export function probeAt(to: string, origin: DialOrigin): Promise<Found> {
  return new Promise((resolve) => {
    let endpoint: HostPort;
    try {
      endpoint = parseAddress(to);
    } catch {
      return resolve('silence');
    }
    const socket = openSocket(endpoint, origin);
    const patience = afterAwake(answerMillisMax, () => end('silence'));
    const end = (found: Found): void => {
      patience.clear();
      socket.destroy();
      resolve(found);
    };
    socket.once('connect', () => end(isToItself(socket) ? 'nobody' : 'somebody'));
    socket.on('error', (error) => end(codeOf(error) === 'ECONNREFUSED' ? 'nobody' : 'silence'));
    socket.once('close', () => end('silence'));
  });
}
