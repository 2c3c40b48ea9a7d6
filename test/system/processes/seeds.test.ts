/** Over TCP, nodes that are no seeds reach each other only through the domain. */
import test from 'ava';
import { startMember } from '../../harness/member-process.js';
import { freePort } from '../../harness/ports.js';
import { kill, stageOf } from '../../harness/stage.js';

test('a killed node that is no seed comes back at its address, beside another that is none', async (t) => {
  const stage = stageOf(t);
  const [seed, second, third] = [await freePort(), await freePort(), await freePort()];
  const start = (name: string, port: number) =>
    startMember(stage, name, `seeds-${process.pid}`, [
      ...['--transport', 'tcp', '--insecure', '--listen', `127.0.0.1:${port}`, '--seeds', `127.0.0.1:${seed}`],
      ...['--timeout', '5000'],
    ]);
  const a = start('a', seed);
  await a.view(['a']);
  const c = start('c', third);
  await c.view(['a', 'c']);
  const before = a.events.length;
  kill(c.child);
  await a.view(['a'], before);
  // this node has never heard of the address
  await start('b', second).view(['a', 'b']);
  t.truthy(await start('c', third).view(['a', 'b', 'c']));
});
