/** A queue of jobs whose processes run this release and release 0.2.0, and a directory that both have written. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as tools from '../../../actors/toolkit/index.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';
import { compile, previousRelease, secondRelease } from './release.js';

const present = { ...core, ...tools };
type Library = typeof present;

let systems = 0;
let compiled: Promise<Library> | undefined;
let clearCompiled = (): void => undefined;
test.after.always(() => clearCompiled());

async function loadOlder(): Promise<Library> {
  const built = compile({ teardown: (clear) => (clearCompiled = clear) }, secondRelease);
  const load = (file: string) => import(pathToFileURL(path.join(built, 'actors', file)).href) as Promise<object>;
  return Object.assign({}, ...(await Promise.all(['index.js', 'toolkit/index.js'].map(load)))) as Library;
}

/** Declares a test that needs the history. */
function withOlder(title: string, run: (t: ExecutionContext, older: Library) => Promise<void>): void {
  test.serial(title, async (t) => {
    const release = previousRelease();
    if (!('why' in release)) return run(t, await (compiled ??= loadOlder()));
    t.log(`not tried with a previous release: ${release.why}`);
    t.pass();
  });
}

/** Opens durable queues. A job returns its data; `throw` throws, and `hang` hangs until it aborts. */
function shop(t: ExecutionContext) {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-jobs-'));
  const hub = core.memoryHub();
  const { logger } = rememberingLogger();
  const leavers: (() => Promise<void>)[] = [];
  const runs: string[] = [];
  t.teardown(async () => {
    await Promise.allSettled(leavers.map((leave) => leave()));
    rmSync(folder, { recursive: true, force: true });
  });
  const work = (data: string, { id, signal }: tools.JobContext) => {
    runs.push(id);
    if (data === 'throw') throw new Error('no luck');
    return data === 'hang' ? new Promise((_, reject) => signal.addEventListener('abort', reject)) : data;
  };
  const open = async (library: Library, name: string, { replica = true, works = true, directory = name } = {}) => {
    const options = {
      domain: 'd',
      name,
      logger,
      directory: path.join(folder, directory),
      transport: library.memory(hub),
    };
    const system = start({ name: `${name}${++systems}` }, library.groups(options));
    const leave = () => library.leaveDomain(system);
    leavers.push(leave);
    const queue = library.jobs<string>(system, 'work', works ? work : undefined, {
      durable: true,
      replica,
      concurrency: 2,
    });
    await queue.ready();
    return { queue, leave };
  };
  return { open, runs, folder };
}

/** What both releases know of these jobs. */
async function seenBy(queue: tools.Jobs<string, unknown>, ids: readonly string[]): Promise<unknown> {
  const infos = await Promise.all(ids.map((id) => queue.get(id)));
  return [await queue.counts(), ...infos.map((job) => job && [job.id, job.state, job.attempt, job.error, job.result])];
}

withOlder('replicas of both releases stay equal, and new controls wait for the last older one', async (t, older) => {
  const { open, runs } = shop(t);
  const a = await open(present, 'a');
  const hanging = await a.queue.add('hang', { id: 'hang', timeLimit: 1e6 });
  await t.throwsAsync(a.queue.add('throw', { id: 'before' }).done);
  await a.queue.add('hang', { id: 'cancelled' });
  t.true(await a.queue.cancel('cancelled'));

  const b = await open(older, 'b');
  const c = await open(present, 'c');
  const mixed = Array.from({ length: 30 }, (_, n) => `mixed ${n}`);
  const added = mixed.map((id, n) => [a, b, c][n % 3]?.queue.add(n % 5 === 0 ? 'throw' : id, { id }).done);
  await Promise.allSettled(added.filter((done) => done !== undefined));
  t.deepEqual(runs.filter((id) => id.startsWith('mixed')).sort(), mixed.toSorted());
  await t.throwsAsync(a.queue.pause(), { name: 'InvalidOption', message: /0\.2\.0/ });
  await t.throwsAsync(a.queue.cancel('hang'), { name: 'InvalidOption', message: /0\.2\.0/ });
  const completed: string[] = [];
  c.queue.events.subscribe(({ id }) => completed.push(id));
  await c.queue.repeat('tick', 'tock', { every: 50 });
  await a.leave();
  await eventually(() => runs.filter((id) => id === 'hang').length === 2, 'another process takes the job');
  const ids = ['hang', 'before', 'cancelled', ...mixed];
  t.deepEqual(await seenBy(c.queue, ids), await seenBy(b.queue, ids));
  t.false(runs.some((id) => id.startsWith('tick')));
  await t.throwsAsync(hanging.done);

  await b.leave();
  await eventually(() => completed.some((id) => id.startsWith('tick@')), 'the schedule and the events begin');
  t.true(await c.queue.cancel('hang'));
});

withOlder('a worker of the older release without a replica works for newer replicas', async (t, older) => {
  const { open } = shop(t);
  const a = await open(present, 'a', { works: false });
  const b = await open(older, 'b', { replica: false });
  await a.queue.pause();
  const [good, bad] = [await b.queue.add('good'), await a.queue.add('throw')];
  t.like(await b.queue.counts(), { waiting: 2 });
  await a.queue.resume();
  t.is(await good.done, 'good');
  await t.throwsAsync(bad.done, { message: /no luck/ });
});

withOlder('a log of both releases replays each part by the rules that it was written under', async (t, older) => {
  const { open, folder } = shop(t);
  const a = await open(present, 'a', { works: false });
  await a.queue.pause();
  await a.queue.add('first', { id: 'first' });
  const b = await open(present, 'b');
  await a.queue.cancel('first');
  await a.queue.add('second', { id: 'second' });
  // the pause does not hold beside the older replica
  const c = await open(older, 'c', { works: false });
  t.is(await a.queue.result('second'), 'second');
  await c.leave();
  await eventually(() => a.queue.explain().summary?.at(-1)?.title.includes('paused') === true, 'the pause holds again');
  await a.queue.add('third', { id: 'third' });
  await b.leave();
  const ids = ['first', 'second', 'third'];
  const before = await seenBy(a.queue, ids);
  // a copy of the open directory is what a crash leaves: a log without a last snapshot
  const isFile = (source: string) => !path.basename(source).includes('lock');
  cpSync(path.join(folder, 'a'), path.join(folder, 'crashed'), { recursive: true, filter: isFile });
  await a.leave();
  const again = await open(present, 'a', { works: false, directory: 'crashed' });
  t.deepEqual(await seenBy(again.queue, ids), before);
  t.like(before, [{ waiting: 1, done: 1, failed: 1 }]);
});
