/** The cursors of events after a restart or a restore, with real nodes. */
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import { hear } from '../../actors/objects/listening.js';
import { stageOf } from '../../harness/stage.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

async function open(t: ExecutionContext, options: core.GroupsOptions, props: objects.ObjectProps = {}) {
  const system = start(core.groups({ logger: rememberingLogger().logger, ...options }));
  const leave = async (): Promise<void> => void (await core.leaveDomain(system));
  t.teardown(leave);
  const room = objects.defineObject({ state: () => 0, emits: 0, methods: { say: (ctx, n: number) => ctx.emit(n) } });
  const rooms = objects.spawnObjects(system, room, 'rooms', { shards: 1, ...props });
  await rooms.ready();
  return { system, hall: rooms.of('hall'), leave };
}

for (const durable of [false, true]) {
  test.serial(`a cursor from before ${durable ? 'a restore' : 'a restart of all'} gives a gap`, async (t) => {
    t.timeout(120_000);
    const { folder } = stageOf(t);
    const domain = freshDomain();
    const openIn = (name: string) =>
      open(t, { domain, name: 'a', ...(durable && { directory: join(folder, name) }) }, { durable });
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
