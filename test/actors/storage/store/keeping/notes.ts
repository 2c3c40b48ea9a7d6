/** Durable notes that outgrow a tiny cache. */
import type { Ref } from 'nact';
import { defineObject, type ObjectProps, spawnObjects } from '../../../../../actors/objects/index.js';

const note = defineObject({
  state: () => ({ text: '', edits: 0 }),
  methods: {
    edit(ctx, length: number): number {
      ctx.state.edits += 1;
      ctx.state.text = textOf(ctx.key, ctx.state.edits, length);
      return ctx.state.edits;
    },
    /** The number of edits; -1 if the text is wrong. */
    edits: ({ key, state: { text, edits } }): number => (text === textOf(key, edits, text.length) ? edits : -1),
    /** Each replica reads a row to apply this. */
    plan(ctx): void {
      ctx.after(86_400_000, this, { name: 'end' }).erase();
    },
    erase: (ctx): void => ctx.remove(),
  },
});

function textOf(key: string, edits: number, length: number): string {
  return ''.padEnd(length, `<${key} ${edits}>`);
}

/** The notes of a process. */
export type Notes = ReturnType<typeof spawnNotes>;

/** Spawns the notes. */
export function spawnNotes(system: Ref<never>, props: ObjectProps = {}, library = { spawnObjects }) {
  return library.spawnObjects(system, note, 'notes', { durable: true, shards: 2, ...props });
}

/** So many keys. */
export function noteKeys(length: number): string[] {
  return Array.from({ length }, (_, n) => `note-${n}`);
}
