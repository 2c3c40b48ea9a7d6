/** Under Bun and Deno, a job that ignores its signal ends, with its programs. */
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import type { Act } from '../../actors/toolkit/pool/job.js';
import { startEventProcess } from '../../harness/event-process.js';
import { isGone } from '../../harness/orphans.js';
import { stageOf } from '../../harness/stage.js';
import { sweep } from '../../harness/tiers.js';
import { eventually } from '../../harness/waiting.js';
import { lack, runtimes } from './runtimes.js';

const parent = fileURLToPath(new URL('../../actors/toolkit/pool/parent.js', import.meta.url));
/** Only Linux tells which programs a job has started. */
const maybe = lack === '' && process.platform === 'linux' ? test.serial : test.serial.skip;

/** Starts a program with a pool, and waits until its job has reported some pids. */
async function begin(t: ExecutionContext, runtime: 'bun' | 'deno', isolation: string, act: Act) {
  const [command, ...flags] = runtimes[runtime];
  const program = startEventProcess(stageOf(t), runtime, command, [...flags, parent, isolation, act]);
  const told = async (kind: string) => (await program.event(({ event }) => event === kind, kind))['value'];
  const pids = [await told('progress')].flat() as number[];
  t.teardown(() => pids.forEach((pid) => isGone(pid) || process.kill(pid, 'SIGKILL')));
  t.deepEqual(pids.filter(isGone), []);
  return { program, told, pids, allGone: () => eventually(() => pids.every(isGone), 'the end of the job') };
}

for (const runtime of sweep(['bun', 'deno'] as const)) {
  for (const isolation of ['process', 'thread']) {
    maybe(`${runtime}, ${isolation}: an aborted job is ended by force, with its programs${lack}`, async (t) => {
      const { program, told, allGone } = await begin(t, runtime, isolation, 'spinWithPrograms');
      program.child.kill('SIGTERM');
      t.is(await told('error'), 'orderly');
      await allGone();
      t.is(await program.exited, 0);
    });
  }

  for (const act of ['spin', 'spinWithPrograms'] as const) {
    maybe(`${runtime}: a job does not outlive a parent that is killed: ${act}${lack}`, async (t) => {
      const { program, allGone } = await begin(t, runtime, 'process', act);
      program.child.kill('SIGKILL');
      await allGone();
    });
  }

  maybe(`${runtime}: signals to all processes of a service leave the job to its parent${lack}`, async (t) => {
    const { program, told, pids, allGone } = await begin(t, runtime, 'process', 'obey');
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGSTOP', 'SIGCONT']) process.kill(pids[0]!, signal);
    program.child.kill('SIGTERM');
    t.is(await told('result'), 'orderly');
    t.is(await program.exited, 0);
    await allGone();
  });
}
