/**
 * `forwarder.js HOST FROM TO` forwards one port of a machine to another, as Docker's proxy does. It accepts each
 * connection, whether or not anything listens behind it.
 */
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';

const [host = '', from, to] = process.argv.slice(2);
createServer({ noDelay: true }, (near) => {
  const far = connect({ host, port: Number(to), noDelay: true });
  const close = (): void => [near, far].forEach((socket) => socket.destroy());
  pipeline(near, far, close);
  pipeline(far, near, close);
}).listen(Number(from), host, () => console.log(JSON.stringify({ event: 'listens' })));
process.stdin.on('close', () => process.exit()).resume();
