/** This release heeds the holds that release 0.5.0 has stored, and ends its imports, from a log and from a snapshot. */
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { startRestored } from '../../../operations/backup/office.js';
import { allOf, doneIn, release } from '../../../operations/backup/staging.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { notes, partsOf, spawnCopy, terms } from './copies.js';
import { places } from './forms.js';
import { unpack } from './unpacking.js';

function opened(t: ExecutionContext, name: string, done: string[] = []) {
  const directory = join(unpack(t, 'copies-7'), 'copies', name);
  return startRestored(t, [directory], (system) => spawnCopy(system, done), 600_000, 200);
}

for (const [name, free] of [
  ['fresh', []],
  // its writer had no deadline as the hold began
  ['used', ['new step', 'old alarm', 'old deadline', 'old keyed', 'old outbox']],
] as const) {
  test.serial(`held work waits for its release, and then runs once: ${name}`, async (t) => {
    const done: string[] = [];
    const copy = await opened(t, name, done);
    t.deepEqual(await doneIn(copy, done), [...free]);
    await release(copy);
    const all = new Set([...free, ...allOf('old'), 'decided send', 'decided timer', 'old deadline']);
    t.deepEqual(
      (await doneIn(copy, done)).filter((each) => each !== 'tick'),
      [...all].sort(),
    );
    t.true(done.includes('tick'));
  });
}

test.serial('an import goes on in its draft, and starts its paused work', async (t) => {
  const copy = await opened(t, 'used');
  await copy.expectConverged();
  const ask = askingAt(copy, 'a');
  for (const place of places) {
    const parts = ['drafted', 'removed'].flatMap((key) => partsOf(key).slice(-1));
    t.like(await ask(place, 'objects.import', { ...terms, parts }), ['created', { isPassing: false }]);
    for (const key of ['drafted', 'paused']) {
      const person = copy.node('a').actors[place].of(key);
      t.deepEqual(await copy.until(Promise.all([person.get(), person.notes()])), [{}, notes.map(Object.values)]);
      await ask(place, 'objects.import', { ...terms, starts: true, parts: partsOf(key).slice(-1) });
      await copy.advance(500);
      t.deepEqual(await copy.until(person.get()), { hasRung: true, isSent: true });
    }
  }
});
