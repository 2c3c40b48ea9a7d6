/** The objects that the tests of export and import move. */
import type { Ref } from 'nact';
import { PartMaker } from '../../../../actors/operations/cli/import-parts.js';
import type { ImportPart } from '../../../../actors/groups/admin/object-records.js';
import { collection, defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import { never } from '../scripted.js';

/** In milliseconds. */
export const hour = 3_600_000;

/** Any fields; `mail` is unique. */
type Fields = Record<string, unknown> & { mail?: string };

/** In version 0. */
export const person = defineObject({
  state: (): Fields => ({}),
  collections: { notes: collection<number, unknown>() },
  unique: { mail: (state) => state.mail },
  methods: {
    set: (ctx, fields: Fields) => void Object.assign(ctx.state, fields),
    get: (ctx) => ctx.state,
    note(ctx, count: number, value: unknown) {
      for (let key = 0; key < count; key++) ctx.collections.notes.set(key, value);
    },
    notes: (ctx) => ctx.collections.notes.list(),
    plan(ctx) {
      ctx.after(hour, this, { name: 'ring', every: hour }).set({ hasRung: true });
    },
    erase: (ctx) => ctx.remove(),
    hang: () => never,
  },
});

/** Spawns them under a name. */
export function spawnPeople(system: Ref<never>, name: string, props: ObjectProps = {}) {
  return spawnObjects(system, { ...person }, name, { shards: 1, timeLimit: hour, ...props });
}

/** The parts of some lines. Each has at most four small rows. */
export function partsIn(...lines: readonly object[]): ImportPart[] {
  const maker = new PartMaker('file', 2000, { sends: 'deliver' });
  return lines.flatMap((line, at) => maker.take(at + 1, JSON.stringify(line))).map(({ part }) => part);
}
