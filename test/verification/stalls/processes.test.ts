/** Real processes, since a simulated disk cannot block: a node whose disk hangs stalls at its next vote. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { startEventProcess, type EventProcess } from '../../harness/event-process.js';
import { stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

const program = fileURLToPath(new URL('hanging-node.js', import.meta.url));

/** The next confirmation of a write that began while a disk hung, or while none did. */
const confirmed = (node: EventProcess, wasHung: boolean) =>
  node.event((event) => event['wasHung'] === wasHung, 'confirmed write', node.events.length);

test('the others go on while the disk of the oldest process hangs, and it comes back', async (t) => {
  const [stage, domain] = [stageOf(t), freshDomain()];
  const begin = (name: string) =>
    startEventProcess(stage, name, process.execPath, [program, domain, name, join(stage.folder, 'data')]);
  const a = begin('a');
  await confirmed(a, false);
  const others = [begin('b'), begin('c')];
  await Promise.all(others.map((node) => confirmed(node, false)));
  const hang = join(stage.folder, 'a.hang');
  writeFileSync(hang, '');
  await Promise.all(others.map((node) => confirmed(node, true)));
  rmSync(hang);
  await Promise.all([a, ...others].map((node) => confirmed(node, false)));
  t.regex(a.log.join('\n'), /the disk of a#\d+ is slow: one call has held up the process/);
});
