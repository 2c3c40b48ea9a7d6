/**
 * Replicas of the previous release and of this one stay equal in one group. Where this release behaves differently, it
 * does so only after the last older member has gone.
 */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test from 'ava';
import { dispatch, start } from 'nact';
import * as present from '../../../actors/index.js';
import { rememberingLogger, viewOf } from '../../harness/systems.js';
import { compile, previousRelease } from './release.js';
import { eventually } from '../../harness/waiting.js';

type Change = { readonly body?: Uint8Array; readonly unknown?: true };
type Seen = readonly string[];

/** Says what it got, in the state. */
const note = (state: Seen | undefined, { body, unknown }: Change): Seen =>
  unknown ? (undefined as unknown as Seen) : [...(state ?? []), `${body?.constructor.name ?? ''} ${body?.length ?? 0}`];

test.serial('replicas treat Buffers and empty returns as the oldest member does', async (t) => {
  const release = previousRelease();
  if ('why' in release) {
    t.log(`not tried with a previous release: ${release.why}`);
    t.pass();
    return;
  }
  const entry = path.join(compile(t, release.commit), 'actors/index.js');
  const older = (await import(pathToFileURL(entry).href)) as typeof present;
  const hub = present.memoryHub();
  const { logger } = rememberingLogger();
  const detector = { heartbeat: 50, timeout: 400, discovery: 100 };
  const join = (library: typeof present, name: string) => {
    const node = start(
      { name },
      library.groups({ domain: 'd', name, logger, detector, transport: library.memory(hub) }),
    );
    t.teardown(() => library.leaveDomain(node).catch(() => undefined));
    return library.spawnReplicated(node, note, 'g', { initialState: [] });
  };
  const a = join(present, 'a');
  await viewOf(a, 1);
  const bodies = [Buffer.from('short'), Buffer.alloc(70_000)];
  const both = ['Buffer 5', 'Buffer 70000'];
  const alike = ['Uint8Array 5', 'Uint8Array 70000'];
  for (const body of bodies) dispatch(a, { body });
  t.deepEqual(await present.read(a, (state) => state), both);

  const b = join(older, 'b');
  const c = join(present, 'c');
  await viewOf(a, 3);
  for (const body of bodies) await present.multicast(a, { body }).stable;
  const states = () => Promise.all([present.read(a, String), older.read(b, String), present.read(c, String)]);
  await eventually(
    async () => (await states()).every((state) => state === String([...both, ...alike])),
    'equal states',
  );
  await present.multicast(a, { unknown: true }).stable;
  await eventually(async () => (await states()).every((state) => state === 'undefined'), 'no state at all');

  await older.leave(b);
  await viewOf(a, 2);
  await present.multicast(a, { body: Buffer.from('short') }).stable;
  await present.multicast(a, { unknown: true }).stable;
  for (const ref of [a, c])
    t.deepEqual(await present.read(ref, (state) => state, { linearizable: true }), ['Buffer 5']);
});
