/** The engine never blocks the event loop. The node has its own process, so that the test outlives a blocked one. */
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { startEventProcess } from '../../../../harness/event-process.js';
import { stageOf } from '../../../../harness/stage.js';
import { enginePid } from './stores.js';

const program = fileURLToPath(new URL('pausing-node.js', import.meta.url));

test('while the engine is stopped, timers run and cached objects answer; the others answer afterwards', async (t) => {
  const stage = stageOf(t);
  const node = startEventProcess(stage, 'a', process.execPath, [program, stage.folder]);
  const told = async (name: string) => (await node.event(({ event }) => event === name, name))['value'];
  await told('ready');
  const engine = enginePid(node.child.pid)!;
  process.kill(engine, 'SIGSTOP');
  try {
    node.child.stdin?.write('stopped\n');
    t.deepEqual(await told('hot'), { edits: [1, 2, 2, 3, 3, 4], answers: 0 });
  } finally {
    process.kill(engine, 'SIGCONT');
  }
  t.deepEqual(await told('cold'), [1, 1, 1]);
});
