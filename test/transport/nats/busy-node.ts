/**
 * A process with two nodes and a stream between them. From its first line of input to its second, each turn of its event
 * loop lasts longer than a tick. Then it uses the stream again, and prints what has broken.
 */
import { createInterface } from 'node:readline';
import { nats } from '../../../transport/nats/nats.js';
import { tickMillis } from '../../../transport/waiting.js';
import { bytesOf, listen } from '../listener.js';

const open = nats({ servers: process.argv.slice(2) });
const [a, b] = [await listen(open, 'busy'), await listen(open, 'busy')];
const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const faults = (): unknown[] => [a, b].flatMap(({ downs, errors }) => [...downs, ...errors.map(String)]);

async function pass(event: string): Promise<void> {
  const { length } = b.messages;
  a.transport.stream(b.address, bytesOf(event));
  await b.until(() => b.messages.length > length || faults().length > 0);
  console.log(JSON.stringify({ event, faults: faults() }));
}

await pass('before');
await lines.next();
let turns = 0;
let busy = setImmediate(function turn() {
  busy = setImmediate(turn);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1.1 * tickMillis);
  console.log(JSON.stringify({ event: 'turn', turns: ++turns }));
});
await lines.next();
clearImmediate(busy);
await pass('after');
