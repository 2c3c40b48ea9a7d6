/**
 * Loaded before a member (`node --import`): when the member binds its first socket, says so with a file, and holds it back
 * until SIGUSR2. So many processes can be started first, and then join at one moment.
 */
import { Socket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';

const gate = process.env['GATE'];
if (gate === undefined) throw new Error('GATE is to say how the name of the file begins');

const opened = once(process, 'SIGUSR2');
const sockets = Socket.prototype as { bind: (this: Socket, ...args: never[]) => Socket };
const { bind } = sockets;
sockets.bind = function (...args) {
  sockets.bind = bind;
  writeFileSync(`${gate}-${process.pid}`, '');
  void opened.then(() => bind.apply(this, args));
  return this;
};
