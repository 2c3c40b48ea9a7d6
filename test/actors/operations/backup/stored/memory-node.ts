/** `memory-node.js DOMAIN DIRECTORY COUNT LENGTH` stores such notes, lists them, and serves until its input has a line. */
import { once } from 'node:events';
import { start } from 'nact';
import { groups, leaveDomain } from '../../../../../actors/index.js';
import { spawnNotes } from '../../../storage/store/keeping/notes.js';
import { sample, watchMemory } from './memory-probe.js';

const [domain = '', directory, count, length] = process.argv.slice(2);
const system = start(groups({ domain, directory, limits: { cacheBytesMax: 4_000_000 } }));
const notes = spawnNotes(system, { shards: 1 });
let written = 0;
const write = async (): Promise<void> => {
  while (written < Number(count)) await notes.of(String(written++).padStart(1000, '0')).edit(Number(length));
};
await Promise.all(Array.from({ length: 400_000 / Number(length) }, write));

const before = sample();
const end = watchMemory();
let listed = 0;
for await (const _ of notes.keys()) if (listed++ % 10_000 === 0) sample();
console.log(JSON.stringify({ event: 'listed', listed }));
await once(process.stdin, 'data');
console.log(JSON.stringify({ event: 'served', before, peak: end() }));
await leaveDomain(system);
process.exit();
