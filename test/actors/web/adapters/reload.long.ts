/** This process is the primary of a cluster. It ends each old worker as soon as its successor listens. */
import cluster, { type Worker } from 'node:cluster';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { freePort } from '../../../harness/ports.js';
import { kill, stageOf } from '../../../harness/stage.js';
import { eventually, freshDomain, patience, within } from '../../../harness/waiting.js';
import { visitor } from './visitor.js';

cluster.setupPrimary({
  exec: fileURLToPath(new URL('worker.js', import.meta.url)),
  execArgv: [],
  serialization: 'json',
  stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
});

for (const count of [1, 2]) {
  test.serial(`a reload of ${count} at once keeps all state, and each worker ends in its own way`, async (t) => {
    const stage = stageOf(t);
    const [DOMAIN, PORT] = [freshDomain(), await freePort()];
    async function start(ENDING: string): Promise<Worker> {
      const worker = cluster.fork({ DOMAIN, PORT, ENDING });
      stage.defer(() => kill(worker.process));
      worker.process.stderr?.resume();
      await within(patience, 'a worker listens', once(worker, 'listening'));
      return worker;
    }
    let workers = await Promise.all(Array.from({ length: count }, () => start('')));
    const visit = visitor(PORT);
    t.deepEqual(await visit(), [1, 1, 1]);

    const reloads = [
      { signal: 'SIGINT', end: [null, 'SIGINT'], next: 'close' },
      { signal: 'SIGTERM', end: [7, null], next: '' },
    ] as const;
    for (const [i, { signal, end, next }] of reloads.entries()) {
      const replace = async (old: Worker) => {
        const successor = await start(next);
        old.process.kill(signal);
        t.deepEqual(await once(old, 'exit'), [...end]);
        return successor;
      };
      workers = await Promise.all(workers.map(replace));
      t.deepEqual(await visit(), [i + 2, i + 2, i + 2], `after ${signal}`);
    }
  });
}

test.serial('a worker that starts too slowly for PM2 names the setting', async (t) => {
  const worker = cluster.fork({ DOMAIN: freshDomain(), PORT: await freePort(), pm_id: 0, listen_timeout: 1 });
  stageOf(t).defer(() => kill(worker.process));
  let log = '';
  worker.process.stderr?.on('data', (chunk) => (log += String(chunk)));
  await eventually(() => log.includes('listen_timeout'), 'a warning');
  t.regex(log, /PM2 ends the old worker after 1 ms.*set listen_timeout to \d+/);
});
