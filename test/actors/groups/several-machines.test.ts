/** A transport that reaches beyond the machine demands `voters` and a `directory`. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { groups, type GroupsOptions, InvalidOption, memory, memoryHub, ready, tcp } from '../../../actors/index.js';
import type { TransportFactory } from '../../../transport/transport.js';
import { freePort } from '../../harness/ports.js';
import { stageOf } from '../../harness/stage.js';
import { system } from '../../harness/systems.js';

const key = randomBytes(32);

/** A user's own transport that says that it leaves the machine. */
function far(hub = memoryHub()): TransportFactory {
  return async (...all) => Object.assign(await memory(hub)(...all), { isLocal: false, isProtected: true });
}

let nodes = 0;

function open(t: ExecutionContext, options: Partial<GroupsOptions>): Promise<unknown> {
  return ready(system(t, memoryHub(), `n${++nodes}`, { key, ...options }));
}

test('a transport that leaves the machine names what is missing, and the ways out', async (t) => {
  const directory = stageOf(t).folder;
  for (const [options, message] of [
    [{}, /reaches beyond this machine.* needs voters, .*, and a directory, .*script: true.*disposable: true/],
    [{ directory }, /needs voters, the number of machines, such as voters: 3\. /],
    [{ voters: 3 }, /needs a directory, /],
    [{ voters: 3, weights: 0 }, /needs a directory, /],
  ] as const)
    await t.throwsAsync(open(t, { transport: far(), ...options }), { instanceOf: InvalidOption, message });
});

test('a node with both options starts, and so do a script and a node with disposable data', async (t) => {
  const [hub, directory] = [memoryHub(), stageOf(t).folder];
  await t.notThrowsAsync(open(t, { transport: far(hub), voters: 1, directory }));
  await t.notThrowsAsync(open(t, { transport: far(hub), script: true }));
  await t.notThrowsAsync(open(t, { transport: far(), disposable: true }));
  await t.notThrowsAsync(open(t, { transport: far(), disposable: true, directory: join(directory, 'other') }));
  t.throws(() => groups({ domain: 'd', disposable: 'yes' as never }), { message: /disposable must be true or false/ });
});

test('tcp() on loopback counts as one machine only while all its seeds are on loopback', async (t) => {
  const file = join(stageOf(t).folder, 'seeds');
  const refused = { instanceOf: InvalidOption, message: /may look for nodes on other machines.* needs voters/ };
  // a node on loopback dials no other address, so nothing is sent there
  await t.throwsAsync(open(t, { transport: tcp({ seeds: ['192.0.2.1:7000'] }) }), refused);
  for (const seeds of ['', '192.0.2.1:7000']) {
    writeFileSync(file, seeds);
    await t.throwsAsync(open(t, { transport: tcp({ file }) }), refused);
  }
  const seed = `127.0.0.1:${await freePort()}`;
  writeFileSync(file, seed);
  await t.notThrowsAsync(open(t, { transport: tcp({ listen: seed, seeds: [seed], file }) }));
  await t.notThrowsAsync(open(t, { transport: tcp() }));
});
