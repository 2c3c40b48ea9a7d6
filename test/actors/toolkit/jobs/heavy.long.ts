/** Jobs that compute, hang or crash, in real processes and threads, with the default options. */
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import { groups, leaveDomain, memory, memoryHub } from '../../../../actors/index.js';
import { jobs, sharedMap } from '../../../../actors/toolkit/index.js';
import { startEventProcess } from '../../../harness/event-process.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import { collect, times } from '../trio.js';

function node(t: ExecutionContext, options: Parameters<typeof groups>[0]) {
  const system = start({ name: options.domain }, groups({ logger: rememberingLogger().logger, ...options }));
  t.teardown(() => leaveDomain(system));
  return system;
}

test('a job that computes until its process is excluded is done once, also if it writes afterwards or its process leaves', async (t) => {
  const domain = freshDomain();
  const system = node(t, { domain });
  const queue = jobs<number, number>(system, 'reports', { maxCrashes: 1 });
  await Promise.all([queue.ready(), sharedMap(system, 'reports').ready()]);
  const program = fileURLToPath(new URL('computing-worker.js', import.meta.url));
  const worker = startEventProcess(stageOf(t), 'worker', process.execPath, [program, domain]);
  await worker.event(({ event }) => event === 'ready', 'ready');
  const millis = [-2000, ...times(40, () => 50)];
  t.deepEqual(await Promise.all(millis.map((each) => queue.add(each).done)), millis);
  await eventually(() => worker.events.length > millis.length, 'all lines so far');
  const seen = worker.events.length;
  const last = queue.add(2000);
  await worker.event(({ event }) => event === 'began', 'the last job', seen);
  worker.child.kill();
  t.is(await last.done, 2000);
  await worker.exited;
  await eventually(() => worker.child.stdout?.readableEnded === true, 'its last line');
  t.is(worker.events.filter(({ event }) => event === 'began').length, millis.length + 1);
});

for (const isolation of ['process', 'thread'] as const) {
  test(`a module in a ${isolation} reports progress, and its crash or its endless loop costs only that job`, async (t) => {
    const system = node(t, { domain: freshDomain(), transport: memory(memoryHub()) });
    const module = new URL('../pool/job.js', import.meta.url);
    const queue = jobs<[act: string, value?: unknown]>(system, 'modules', module, { isolation, concurrency: 3 });
    const events = collect(queue.events);
    const value = { at: new Date(5), bytes: Buffer.from('tea') };
    await Promise.all([
      t.throwsAsync(queue.add(['exit']).done, { name: 'JobFailed', message: /JobCrashed/ }),
      t.throwsAsync(queue.add(['spin'], { timeLimit: 500 }).done, { name: 'JobFailed', message: /timeLimit/ }),
      t.throwsAsync(queue.add(['unsendable']).done, { name: 'JobFailed', message: /work is done/ }),
      queue.add(['echo', value], { id: 'echo' }).done.then((result) => t.deepEqual(result, ['echo', 1, value])),
    ]);
    t.like(
      events.filter(({ id }) => id === 'echo'),
      [{ kind: 'progress', progress: value }, { kind: 'completed' }],
    );
    t.like(await queue.counts(), { done: 2, failed: 2 });
    await queue.close();
  });
}

test('a module that computes has the whole grace of a leave, and is ended after it', async (t) => {
  const system = node(t, { domain: freshDomain(), transport: memory(memoryHub()) });
  const queue = jobs(system, 'modules', new URL('../pool/job.js', import.meta.url), { concurrency: 2 });
  const events = collect(queue.events);
  void queue.add(['spin']);
  await eventually(() => events.length === 1, 'the endless job begins');
  const { done } = queue.add(['compute', 1500]);
  await eventually(() => events.length === 2, 'the other job begins');
  const left = leaveDomain(system);
  t.is(await done, undefined);
  await left;
  const { progress: pid } = events[0] as { progress: number };
  const isGone = () => {
    try {
      return !process.kill(pid, 0);
    } catch {
      return true;
    }
  };
  await eventually(isGone, 'the endless job is gone');
});
