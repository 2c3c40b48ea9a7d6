/** Durable objects for a kept directory: `node dist/test/actors/storage/disk/kept/main.js objects-3`. */
import type { Ref } from 'nact';
import { defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { values } from './versions.js';
import { copyDisks } from './voters.js';

/** Lists whose sends fail after a call of their own, until the program `isMended`. */
export function spawnNotes(system: Ref<never>, isMended: boolean) {
  const note = defineObject({
    state: () => [] as unknown[],
    emits: values[0],
    methods: {
      add(ctx, value: unknown): void {
        ctx.state.push(value);
        ctx.emit(value);
      },
      plan(ctx, value: unknown): void {
        ctx.after(60_000, this, { name: 'late' }).add('late');
        ctx.send(this).copy(value);
      },
      async copy(ctx, value: unknown): Promise<void> {
        await notes.of('copy').add(value);
        if (!isMended) throw new Error('not yet');
        ctx.state.push(value);
      },
      drop: (ctx) => ctx.remove(),
    },
  });
  const notes = spawnObjects(system, note, 'notes', { shards: 2, durable: true, snapshotEvery: 40 });
  return notes;
}

/** Writes the directory `objects`, of three killed nodes. */
export async function writeObjects(folder: string): Promise<void> {
  const domain = await testDomain({ groups: { directory: 'objects' }, spawn: (system) => spawnNotes(system, false) });
  const notes = domain.node('a').actors;
  for (const value of values) {
    await domain.until(Promise.all([notes.of('ann').plan(value), notes.of('bob').add(value), notes.of('gone').add(1)]));
    await domain.until(notes.of('gone').drop());
    await domain.advance(4000);
  }
  copyDisks(domain, folder);
}
