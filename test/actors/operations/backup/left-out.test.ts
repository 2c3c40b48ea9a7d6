/** A backup names what it does not hold. */
import { join } from 'node:path';
import { promisify } from 'node:util';
import test from 'ava';
import { start } from 'nact';
import { SessionStore } from '../../../../actors/web/adapters/express-session.js';
import { KeyvStore } from '../../../../actors/web/adapters/keyv.js';
import { GatewayGroup } from '../../../../actors/objects/client/gateway-group.js';
import { backup, groups, leaveDomain, read, restore, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { rateLimit, sharedMap } from '../../../../actors/toolkit/index.js';
import { runCli } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';

const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });

test("a backup's result, its folder and the commands name each group that it leaves out", async (t) => {
  const [{ folder }, domain, { logger }] = [stageOf(t), freshDomain(), rememberingLogger()];
  const system = start({ name: domain }, groups({ domain, name: 'a', logger, directory: join(folder, 'data') }));
  t.teardown(() => leaveDomain(system));
  const gateways = GatewayGroup.of(system);
  gateways.join();
  await Promise.all([
    spawnObjects(system, counter, 'orders', { shards: 2 }).of('k').add(),
    spawnObjects(system, counter, 'logs', { shards: 2 }).of('k').add(),
    spawnObjects(system, counter, 'views', { shards: 2, durable: false }).of('k').add(),
    read(spawnReplicated(system, Number, 'chat', { initialState: 0, order: 'fifo' }), Number),
    rateLimit(system, 'api', { limit: 1 }).take('ann'),
    promisify((done: () => void) => new SessionStore(system).length(done))(),
    new KeyvStore(system).set('k', 'v'),
    sharedMap(system, 'sessions', { replica: false }).ready(),
    gateways.secret(),
  ]);
  const leftOut = [
    { name: 'chat', why: 'memory' },
    { name: 'logs', why: 'without' },
    { name: 'tools.limits', why: 'memory' },
    { name: 'views', why: 'memory' },
  ];
  const made = await backup(system, join(folder, 'one'), { without: ['logs'] });
  t.deepEqual(made.leftOut, leftOut);
  t.deepEqual(made.groups, ['orders+0of2', 'tools.map.keyv', 'tools.map.sessions']);
  t.deepEqual((await restore(join(folder, 'one'), join(folder, 'restored'))).leftOut, leftOut);
  const lines =
    /Left out, because it is only in memory: 'chat', 'tools.limits', 'views'.\nLeft out, as --without .*: 'logs'/;
  const two = join(folder, 'two');
  t.regex((await runCli('backup', two, '--without', 'logs', '--domain', domain, '--wait', '60')).stdout, lines);
  t.regex((await runCli('disk', two)).stdout, lines);
});
