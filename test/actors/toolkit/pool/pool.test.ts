/**
 * The pool of a job's module, with real threads and processes. An aborted job has one second to end. Tests that rely on
 * that are serial, since the others start dozens of processes at once.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import type { Isolation } from '../../../../actors/toolkit/jobs/pool/options.js';
import { JobPool, Unsendable } from '../../../../actors/toolkit/jobs/pool/pool.js';
import { startEventProcess, type EventProcess } from '../../../harness/event-process.js';
import { stageOf } from '../../../harness/stage.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import type { Act } from './job.js';

const module = new URL('./job.js', import.meta.url);
const parent = fileURLToPath(new URL('./parent.js', import.meta.url));

function poolOf(t: ExecutionContext, isolation: Isolation, size = 1, file: URL | string = module): JobPool {
  const pool = new JobPool(file, isolation, size);
  t.teardown(() => pool.close());
  return pool;
}

function begin(pool: JobPool, act: Act, value?: unknown) {
  const controller = new AbortController();
  const notes: unknown[] = [];
  const progress = (note: unknown): void => void notes.push(note);
  const result = pool.run([act, value], { id: 'a', attempt: 2, signal: controller.signal, progress });
  // a test may await another job first
  result.catch(() => undefined);
  const started = (): Promise<unknown> => eventually(() => notes.length > 0, 'progress').then(() => notes[0]);
  return { result, notes, started, abort: () => controller.abort(new Error('enough')) };
}

/** True once its parent has learnt of a process's end. */
function isCollected(pid: unknown): boolean {
  try {
    return !process.kill(pid as number, 0);
  } catch {
    return true;
  }
}

/** In a container nobody may collect an orphan: it stays as a zombie. */
function isGone(pid: unknown): boolean {
  try {
    return readFileSync(`/proc/${String(pid)}/stat`, 'utf8').includes(') Z ');
  } catch {
    return isCollected(pid);
  }
}

/** Also true if SIGKILL is on its way. */
const isDoomed = (pid: unknown): boolean =>
  isGone(pid) || /^ShdPnd:\s*0*100$/m.test(readFileSync(`/proc/${String(pid)}/status`, 'utf8'));

function keptUntilEnd(t: ExecutionContext, pids: unknown): number[] {
  t.teardown(() => (pids as number[]).forEach((pid) => isGone(pid) || process.kill(pid)));
  return pids as number[];
}

const allGone = (pids: unknown): Promise<unknown> =>
  eventually(() => (pids as number[]).every(isGone), "the end of the job's programs");

/** Only Linux tells which programs a job has started. */
const onLinux = process.platform === 'linux' ? test.serial : test.serial.skip;

function fileWith(t: ExecutionContext, name: string, source: string): string {
  const file = path.join(stageOf(t).folder, name);
  writeFileSync(file, source);
  return file;
}

const program = (t: ExecutionContext, ...args: string[]): EventProcess =>
  startEventProcess(stageOf(t), 'parent', process.execPath, args);

const told = async (from: EventProcess, ...kinds: string[]): Promise<unknown> =>
  (await from.event(({ event }) => kinds.includes(event), kinds.join(' or ')))['value'];

for (const isolation of sweep(['thread', 'process'] as const)) {
  test(`${isolation}: data, progress, results and errors cross whole`, async (t) => {
    const pool = poolOf(t, isolation);
    const value = new Map<unknown, unknown>([
      [1n, [Buffer.from('ab'), new Uint8Array(3), new Float64Array([0.5]), new Date(5), new Set([NaN, -0, undefined])]],
    ]);
    const echo = begin(pool, 'echo', value);
    t.deepEqual(await echo.result, ['a', 2, value]);
    t.deepEqual(echo.notes, [value]);

    const error = await t.throwsAsync(begin(pool, 'fail').result, { name: 'TypeError', message: 'top', code: 42 });
    t.regex(error.stack ?? '', /at .*fail .*job\.[jt]s/);
    const root = { name: 'RangeError', message: 'root', code: 'E_ROOT', cause: '[Circular]' };
    t.like(error.cause, { name: 'AggregateError', cause: root, errors: [root] });

    t.is(await begin(pool, 'raise', 'text').result.catch(inspect), "'text'");
    t.is(await begin(pool, 'raise', { status: 503 }).result.catch(inspect), '‹{ status: 503 }›');
    t.is(await begin(pool, 'chatter').result, 'said');

    const unsendable = await begin(pool, 'unsendable').result;
    t.regex(unsendable instanceof Unsendable ? unsendable.why : '', /could not be cloned/);

    await begin(pool, 'reportLate').result;
    const next = begin(pool, 'wakeEarlier');
    t.true(await next.result);
    t.deepEqual(next.notes, []);
  });

  secondTier.serial(
    `${isolation}: jobs share as many runners as the pool's size, and a crash costs one job`,
    async (t) => {
      const pool = poolOf(t, isolation, 2);
      const places = await Promise.all(Array.from({ length: 6 }, () => begin(pool, 'where').result));
      t.is(new Set(places).size, 2);
      t.false(places.includes(`${process.pid}/0`));
      const neighbour = begin(pool, 'obey');
      const [exit, uncaught, after] = [begin(pool, 'exit'), begin(pool, 'uncaught'), begin(pool, 'where')];
      await t.throwsAsync(exit.result, { name: 'JobCrashed', message: `the job's ${isolation} exited with code 3` });
      const crash = await t.throwsAsync(uncaught.result, { message: /uncaught exception: Error: from a callback/ });
      t.regex((crash.cause as Error).stack ?? '', /job\.[jt]s/);
      t.false(places.includes(await after.result));
      neighbour.abort();
      t.is(await neighbour.result, 'enough');
    },
  );

  test.serial(`${isolation}: an aborted job may end by itself, and is ended by force otherwise`, async (t) => {
    const pool = poolOf(t, isolation);
    const first = await begin(pool, 'where').result;
    const [obeying, waiting] = [begin(pool, 'obey'), begin(pool, 'exit')];
    await obeying.started();
    waiting.abort();
    await t.throwsAsync(waiting.result, { message: 'enough' });
    obeying.abort();
    t.is(await obeying.result, 'enough');
    t.is(obeying.notes[1], 'tidying');
    t.is(await begin(pool, 'where').result, first);

    const spinning = begin(pool, 'spin');
    const pid = await spinning.started();
    spinning.abort();
    await t.throwsAsync(spinning.result, { message: 'enough' });
    t.is(isGone(pid), isolation === 'process');
    t.not(await begin(pool, 'where').result, first);
  });

  test.serial(`${isolation}: the module's messages and those of the pool do not meet`, async (t) => {
    const pool = poolOf(t, isolation);
    const chatter = begin(pool, 'chatter');
    t.deepEqual([await chatter.result, chatter.notes], ['said', []]);
    const obeying = begin(pool, 'obey');
    await obeying.started();
    obeying.abort();
    await obeying.result;
    t.deepEqual(await begin(pool, 'heard').result, []);
    t.is(await begin(pool, 'hangUp').result, await begin(pool, 'where').result);
  });

  for (const act of ['obeyWithPrograms', 'spinWithPrograms', 'waitForPrograms', 'exitWithPrograms'] as const) {
    onLinux(`${isolation}: the programs of a job end with it, and no others: ${act}`, async (t) => {
      const pool = poolOf(t, isolation, 2);
      const own = spawn('sleep', ['120']);
      t.teardown(() => own.kill());
      const daemons = keptUntilEnd(t, await begin(pool, 'leaveDaemons').result);
      const [job, neighbour] = [begin(pool, act), begin(pool, 'obeyWithPrograms')];
      const [pids, others] = [await job.started(), (await neighbour.started()) as number[]];
      job.abort();
      t.not(await job.result.catch(String), 'taken for success');
      await allGone(pids);
      t.deepEqual([own.pid, ...others, ...daemons].filter(isDoomed), []);
    });
  }

  onLinux(`${isolation}: the daemons of a finished job outlive close()`, async (t) => {
    const pool = poolOf(t, isolation);
    const daemons = keptUntilEnd(t, await begin(pool, 'leaveDaemons').result);
    await pool.close();
    t.deepEqual(daemons.filter(isDoomed), []);
  });

  onLinux(`${isolation}: the daemons of a finished job outlive the queue's process`, async (t) => {
    const ending = program(t, parent, isolation, 'leaveDaemons');
    // the job's process shares the pipes
    const closed = once(ending.child, 'close');
    const daemons = keptUntilEnd(t, await told(ending, 'result'));
    await closed;
    t.deepEqual(daemons.filter(isDoomed), []);
  });

  onLinux(`${isolation}: a job that is ended by force does not go from program to program`, async (t) => {
    const job = begin(poolOf(t, isolation), 'loopOverPrograms');
    await job.started();
    job.abort();
    await t.throwsAsync(job.result, { message: 'enough' });
    // a thread cannot be halted, so it may begin one for each search
    t.true(job.notes.length <= (isolation === 'process' ? 1 : 7), `${job.notes.length} programs`);
  });

  onLinux(`${isolation}: the programs of a job do not outlive the queue's process`, async (t) => {
    const doomed = program(t, parent, isolation, 'spinWithPrograms');
    const pids = (await told(doomed, 'progress')) as number[];
    t.deepEqual(pids.filter(isGone), []);
    doomed.child.kill(isolation === 'process' ? 'SIGKILL' : 'SIGUSR2');
    await allGone(pids);
  });

  test(`${isolation}: a module without a function is named, and loaded anew for the next job`, async (t) => {
    const file = fileWith(t, 'my #1.cjs', 'exports.work = () => 1;');
    const pool = poolOf(t, isolation, 1, file);
    const refusal = (message: RegExp) => t.throwsAsync(begin(pool, 'where').result, { name: 'InvalidOption', message });
    await refusal(/my #1\.cjs has no function .*work.*export default/);
    writeFileSync(file, "require('./absent.js');");
    await refusal(/my #1\.cjs does not load .*absent\.js/);
    writeFileSync(file, 'exports.__esModule = true; exports.default = () => 7;');
    t.is(await begin(pool, 'where').result, 7);
  });

  secondTier(`${isolation}: a job that fills its heap fails, and the program ends without close()`, async (t) => {
    const hoarding = program(t, '--max-old-space-size=48', parent, isolation, 'hoard');
    t.regex(String(await told(hoarding, 'error')), /out of memory/);
    t.is(await hoarding.exited, 0);
  });

  secondTier(`${isolation}: a loader's flag reaches the module, and the debugger's does not`, async (t) => {
    const source = "import { url } from 'node:inspector'; enum A { b = 4 } export default (): unknown => [A.b, url()];";
    const flags = ['--inspect=127.0.0.1:0', '--import', 'tsx'];
    const typed = program(t, ...flags, parent, isolation, 'where', fileWith(t, 'job.mts', source));
    t.like(await told(typed, 'result', 'error'), isolation === 'process' ? [4, null] : [4]);
    t.is(await typed.exited, 0);
  });

  test(`${isolation}: a pool works in a program given with --eval`, async (t) => {
    const source = `await import(${JSON.stringify(parent)})`;
    const evaluated = program(t, '--input-type=module', '-e', source, 'script', isolation, 'where');
    t.regex(String(await told(evaluated, 'result', 'error')), /^\d+\/\d+$/);
  });
}

secondTier('a killed process costs its job, and none if it was idle', async (t) => {
  const pool = poolOf(t, 'process');
  await t.throwsAsync(begin(pool, 'kill').result, { name: 'JobCrashed', message: /ended by SIGKILL/ });
  const idle = parseInt(String(await begin(pool, 'where').result));
  process.kill(idle, 'SIGKILL');
  await eventually(() => isCollected(idle), 'its end');
  t.not(parseInt(String(await begin(pool, 'where').result)), idle);
});

secondTier('close() ends idle and busy processes with their programs, and refuses later jobs', async (t) => {
  const pool = poolOf(t, 'process', 2);
  const [busy, short] = [begin(pool, 'spinWithProgram'), begin(pool, 'where')];
  const [started, idle] = [await busy.started(), parseInt(String(await short.result))];
  await Promise.all([t.throwsAsync(busy.result, { message: /is closed/ }), pool.close()]);
  t.true(isGone(idle));
  await eventually(() => isGone(started), "the end of the job's program");
  await t.throwsAsync(begin(pool, 'where').result, { message: /is closed/ });
});

test.serial('a listener of progress that throws aborts its job', async (t) => {
  const progress = (): never => {
    throw new Error('no such progress');
  };
  const context = { id: 'a', attempt: 1, signal: new AbortController().signal, progress };
  t.is(await poolOf(t, 'thread').run(['obey'], context), 'no such progress');
});

secondTier('a process in an endless loop does not outlive a parent that is killed', async (t) => {
  const doomed = program(t, parent, 'process', 'spin');
  const child = await told(doomed, 'progress');
  t.false(isGone(child));
  doomed.child.kill('SIGKILL');
  await eventually(() => isGone(child), "the child's end");
});

secondTier.serial('signals to all processes of a service leave the job to its parent', async (t) => {
  const service = program(t, parent, 'process', 'obey');
  const child = (await told(service, 'progress')) as number;
  for (const signal of ['SIGINT', 'SIGTERM']) process.kill(child, signal);
  service.child.kill('SIGTERM');
  t.is(await told(service, 'result', 'error'), 'orderly');
  t.is(await service.exited, 0);
  await eventually(() => isGone(child), "the child's end");
});

secondTier('a worker of node:cluster has a pool', async (t) => {
  const source = `const cluster = require('node:cluster');
    cluster.setupPrimary({ exec: ${JSON.stringify(parent)}, args: ['process', 'where'] });
    const worker = cluster.fork();
    process.stdin.resume().on('end', () => worker.disconnect());`;
  const primary = program(t, fileWith(t, 'primary.cjs', source));
  t.regex(String(await told(primary, 'result', 'error')), /^\d+\/0$/);
  primary.child.stdin?.end();
  t.is(await primary.exited, 0);
});

test('a pool refuses what it cannot run', (t) => {
  const refuses = (message: RegExp, ...args: unknown[]) =>
    t.throws(() => Reflect.construct(JobPool, args) as unknown, { name: 'InvalidOption', message });
  refuses(/absolute path .* not '\.\/job\.js'/, './job.js', 'thread', 1);
  refuses(/file URL.* not 'data:/, new URL('data:text/javascript,'), 'thread', 1);
  refuses(/none at .*absent\.js\. With a bundler/, new URL('./absent.js', module), 'thread', 1);
  refuses(/none at .*below/, `${fileURLToPath(module)}/below`, 'thread', 1);
  refuses(/must be a file/, new URL('.', module), 'thread', 1);
  refuses(/isolation must be 'process' or 'thread', not 'fork'/, module, 'fork', 1);
  refuses(/concurrency .* not 0/, module, 'thread', 0);
});

test('neither a preloaded listener nor a message of the module disturbs a job', async (t) => {
  const preload = fileWith(t, 'preload.cjs', "process.on('message', () => {});");
  const job = fileWith(t, 'job.mjs', 'export default () => (process.send(null), 7);');
  t.is(await told(program(t, '-r', preload, parent, 'process', 'where', job), 'result', 'error'), 7);
});
