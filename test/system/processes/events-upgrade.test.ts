/** Events beside the last release, and cursors after a restart or a restore, with real nodes. */
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import { hear } from '../../actors/objects/listening.js';
import { seen } from '../../actors/objects/scripted.js';
import { stageOf } from '../../harness/stage.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { lastRelease, load, needing } from './release.js';

const present = { ...core, ...objects };

async function open(
  t: ExecutionContext,
  library: typeof present,
  options: core.GroupsOptions,
  props: objects.ObjectProps = {},
) {
  const system = start(library.groups({ logger: rememberingLogger().logger, ...options }));
  const leave = async (): Promise<void> => void (await library.leaveDomain(system));
  t.teardown(leave);
  const room = library.defineObject({ state: () => 0, emits: 0, methods: { say: (ctx, n: number) => ctx.emit(n) } });
  const rooms = library.spawnObjects(system, room, 'rooms', { shards: 1, ...props });
  await rooms.ready();
  return { system, hall: rooms.of('hall'), leave };
}

needing(test.serial, lastRelease)('events pass between the releases, with a gap at worst', async (t) => {
  t.timeout(300_000);
  const domain = freshDomain();
  const older = await load<typeof present>(lastRelease, 'index.js', 'objects/index.js');
  const holder = await open(t, older, { ...patient, domain, name: 'a' });
  const old = await open(t, older, { ...patient, domain, name: 'b' }, { replica: false });
  const { hall } = await open(t, present, { ...patient, domain, name: 'c' }, { replica: false });
  const subscribed = seen(older.emitted(old.hall));
  await old.hall.say(0);
  const steady = hear(hall);
  await hall.say(1);
  const resumed = steady.cursors.map((cursor) => hear(hall, cursor).heard);
  await hall.say(2);
  t.deepEqual(resumed, [
    ['start', 'gap', 2],
    ['start', 2],
  ]);
  await open(t, present, { ...patient, domain, name: 'd' });
  await holder.leave();
  await eventually(() => steady.heard.includes('gap'), 'the new coordinator');
  await hall.say(3);
  await eventually(() => steady.heard.includes(3) && subscribed.length >= 4, 'the last event');
  t.deepEqual(steady.heard, ['start', 1, 2, 'gap', 3]);
  t.deepEqual(
    subscribed,
    [0, 1, 2, 3].map((event) => ({ kind: 'event', event })),
  );
});

for (const durable of [false, true]) {
  test.serial(`a cursor from before ${durable ? 'a restore' : 'a restart of all'} gives a gap`, async (t) => {
    t.timeout(120_000);
    const { folder } = stageOf(t);
    const domain = freshDomain();
    const openIn = (name: string) =>
      open(t, present, { domain, name: 'a', ...(durable && { directory: join(folder, name) }) }, { durable });
    const first = await openIn('first');
    const { handle } = hear(first.hall);
    await first.hall.say(1);
    if (durable) await core.backup(first.system, join(folder, 'copy'));
    await first.hall.say(2);
    await first.leave();
    if (durable) await core.restore(join(folder, 'copy'), join(folder, 'second'));
    const { hall } = await openIn('second');
    for (const n of [3, 4, 5]) await hall.say(n);
    const { heard } = hear(hall, handle.cursor);
    await eventually(() => heard.length > 0, 'the start');
    t.deepEqual(heard, ['start', 'gap']);
  });
}
