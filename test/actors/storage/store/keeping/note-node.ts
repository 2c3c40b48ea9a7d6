/** A process with notes: `note-node.js DOMAIN DIRECTORY NAME`. It answers each line of its input with an event. */
import { createInterface } from 'node:readline';
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { groups } from '../../../../../actors/index.js';
import { noteKeys, spawnNotes } from './notes.js';

const [domain = '', directory, name] = process.argv.slice(2);
const system = start(groups({ domain, directory, name, limits: { cacheBytesMax: 256 * 1024 } }));
const notes = spawnNotes(system, { shards: 4 });
const all = noteKeys(200).map((key) => notes.of(key));
const tell = (event: string, value: unknown): void => console.log(JSON.stringify({ event, value }));
const host = hostOf(system);
void host.life.left.promise.then(() => tell('stopped', host.life.diskFailure?.name));

const commands: Record<string, () => Promise<unknown>> = {
  three: () => firstValueFrom(notes.placement.pipe(filter(({ shards }) => shards[0]?.holders.length === 3))),
  edits: () => Promise.all(all.map((note) => note.edits())),
  async flood() {
    for (;;) tell('edited', await Promise.all(all.map((note) => note.edit(3000))));
  },
};
createInterface({ input: process.stdin }).on('line', (line) => {
  void commands[line]?.().then((value) => tell(line, value), console.error);
});
