/** Scripts in real processes, with the name, the directory and the port of their server. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { type Event, type EventProcess, startEventProcess } from '../../harness/event-process.js';
import { freePort } from '../../harness/ports.js';
import { stageOf } from '../../harness/stage.js';
import { sweep } from '../../harness/tiers.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

const program = fileURLToPath(new URL('script-node.js', import.meta.url));

function add(node: EventProcess): Promise<Event> {
  const from = node.events.length;
  node.child.stdin?.write('\n');
  return node.event(({ event }) => event === 'added', 'result', from);
}

function end(node: EventProcess): Promise<unknown> {
  node.child.stdin?.end();
  return node.exited;
}

for (const transport of sweep(['tcp', 'the default transport'], [])) {
  test.serial(`over ${transport}, a server waits for no script that comes first, freezes or is killed`, async (t) => {
    const stage = stageOf(t);
    const directory = join(stage.folder, 'data');
    const args = [program, freshDomain(), directory, String(transport === 'tcp' ? await freePort() : 0)];
    const run = (name: string, role: string) => startEventProcess(stage, name, process.execPath, [...args, role]);
    const first = run('first', 'script');
    await first.event(({ event }) => event === 'started', 'start');
    t.false(existsSync(directory));
    const server = run('server', 'server');
    t.like(await add(first), { count: 1, worker: server.child.pid });

    const orderly = run('orderly', 'script');
    t.like(await add(orderly), { count: 2, worker: server.child.pid });
    t.is(await end(orderly), 0);
    t.deepEqual(orderly.log, []);

    first.child.kill('SIGSTOP');
    await eventually(() => server.log.join().includes('suspect'), 'a suspicion');
    t.like(await add(server), { count: 3 });
    first.child.kill('SIGKILL');
    await first.exited;

    const staying = run('staying', 'script');
    t.like(await add(staying), { count: 4 });
    t.is(await end(server), 0);
    const second = run('second', 'server');
    t.like(await add(second), { count: 5 });
    t.like(await add(staying), { count: 6 });
    for (const node of [second, staying]) t.is(await end(node), 0);
    t.like(await add(run('third', 'server')), { count: 7 });
  });
}
