/** `nact-groups group list`. */
import test from 'ava';
import { start } from 'nact';
import { groups, leaveDomain } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { runCli } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';

test('objects are listed as durable if their shards are', async (t) => {
  const [{ folder }, domain, { logger }] = [stageOf(t), freshDomain(), rememberingLogger()];
  const system = start({ name: domain }, groups({ domain, name: 'a', logger, directory: folder }));
  t.teardown(() => leaveDomain(system));
  const thing = defineObject({ state: () => 0, methods: { touch: () => 0 } });
  await spawnObjects(system, thing, 'carts', { durable: false }).ready();
  await spawnObjects(system, thing, 'orders').ready();
  const { stdout } = await runCli('group', 'list', '--domain', domain, '--wait', '60');
  t.regex(stdout, /\ncarts +no +a\ncarts\+\* +no +a\norders +yes +a\norders\+\* +yes +a\n$/);
});
