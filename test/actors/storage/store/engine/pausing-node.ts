/** A process whose engine the test stops: `pausing-node.js DIRECTORY`. A line of its input says that this has happened. */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { groups, memory, memoryHub } from '../../../../../actors/index.js';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import { eventually, patience } from '../../../../harness/waiting.js';
import { noteKeys, spawnNotes } from '../keeping/notes.js';

const [folder = ''] = process.argv.slice(2);
const cacheBytesMax = 256 * 1024;
const directory = join(folder, 'data');
const system = start(groups({ domain: 'd', directory, transport: memory(memoryHub()), limits: { cacheBytesMax } }));
const {
  shards: { tablets },
} = hostOf(system);
const notes = spawnNotes(system, { shards: 1, timeout: patience });
const tell = (event: string, value?: unknown): void => console.log(JSON.stringify({ event, value }));

// none of these fits the cache
const cold = noteKeys(3).map((key) => notes.of(key));
const hot = notes.of('hot');
for (const note of cold) await note.edit(2 * cacheBytesMax);
await eventually(() => tablets.heldBytes < cacheBytesMax, 'a flush');
await hot.edit(100);
const path = join(folder, 'other.rows');
mkdirSync(path);
const other = await levelEngine.open(path, 'create');
tell('ready');
await once(process.stdin, 'data');

let answers = 0;
const read = Promise.all(cold.map((note) => note.edits().finally(() => answers++)));
// far more than the pipe to the engine takes
const written = other.write({ keys: ['k'], values: ['x'.repeat(4e6)] }).finally(() => answers++);
const edits: number[] = [];
for (let i = 0; i < 3; i++) {
  await sleep(10);
  edits.push(await hot.edits(), await hot.edit(100));
}
tell('hot', { edits, answers });
await written;
tell('cold', await read);
