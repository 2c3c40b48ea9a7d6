/** `pm2 reload` with PM2's default settings. Only `npm run verify -- releases` installs PM2, and runs this file. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import test from 'ava';
import { freePort } from '../../../../harness/ports.js';
import { root, stageOf } from '../../../../harness/stage.js';
import { eventually, freshDomain } from '../../../../harness/waiting.js';
import { visitor } from '../visitor.js';

for (const instances of [1, 2, 3]) {
  test.serial(`pm2 reload of ${instances} keeps all state`, async (t) => {
    const port = await freePort();
    const own = { PM2_HOME: stageOf(t).folder, PM2_DISABLE_VERSION_CHECK: 'true', PM2_DISCRETE_MODE: 'true' };
    const env = { ...process.env, ...own, DOMAIN: freshDomain(), PORT: String(port) };
    const program = path.join(root, 'node_modules/pm2/bin/pm2');
    const pm2 = (...args: string[]) => promisify(execFile)(process.execPath, [program, ...args], { env });
    // ends the daemon of this PM2_HOME alone
    t.teardown(async () => void (await pm2('kill')));
    await pm2('start', path.join(root, 'dist/test/actors/web/adapters/worker.js'), '-i', String(instances));
    const visit = visitor(port);
    await eventually(() => visit().then(Boolean, () => false), 'the first visit');
    for (let visits = 2; visits <= 5; visits++) {
      const before = (await pm2('pid', 'worker')).stdout.trim().split('\n');
      await pm2('reload', 'worker');
      const after = (await pm2('pid', 'worker')).stdout.trim().split('\n');
      t.is(new Set([...before, ...after]).size, 2 * instances, 'all workers are new');
      t.deepEqual(await visit(), [visits, visits, visits]);
    }
  });
}
