/** Sends 64 MB through a group, and prints the flags that were set meanwhile and the globals of a new context. */
import { syncBuiltinESMExports } from 'node:module';
import v8 from 'node:v8';
import { runInNewContext } from 'node:vm';

const flags: string[] = [];
v8.setFlagsFromString = (flag) => void flags.push(flag);
syncBuiltinESMExports();

const { start } = await import('nact');
const { groups, leaveDomain, multicast, spawnReplicated } = await import('../../../actors/index.js');

const system = start(groups({ domain: process.argv[2] ?? '', detector: { discovery: 50 } }));
const ref = spawnReplicated(system, (bytes: number, message: Uint8Array) => bytes + message.length, 'bytes', {
  initialState: 0,
});
for (let i = 0; i < 64; i++) await multicast(ref, new Uint8Array(1024 * 1024)).delivered;
await leaveDomain(system);
console.log(`result ${JSON.stringify({ flags, globals: runInNewContext('Object.keys(globalThis)') as unknown })}`);
