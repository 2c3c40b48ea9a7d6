/** `disk` compares the sends of logs shard by shard, also after a split. */
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { start } from 'nact';
import {
  backup,
  explain,
  flush,
  groups,
  leaveDomain,
  memory,
  memoryHub,
  multicast,
  restore,
} from '../../../../actors/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { runCli } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { eventually } from '../../../harness/waiting.js';
import { recorder } from '../../groups/composing/kit.js';
import { keysUpTo } from '../../sharding/kit.js';

for (const snapshotEvery of [1e6, 1])
  test.serial(`disk finds the shard that lacks a send, with a snapshot every ${snapshotEvery}`, async (t) => {
    const { folder } = stageOf(t);
    const at = (...names: string[]) => join(folder, ...names);
    const { logger } = rememberingLogger();
    const system = start(groups({ domain: 'shop', directory: at('data'), logger, transport: memory(memoryHub()) }));
    t.teardown(() => leaveDomain(system));
    const props = { initialState: 0, shards: 4, packed: true, immutable: true, compare: false, snapshotEvery };
    const books = spawnSharded(system, (sum: number, n: number) => sum + n, 'books', { ...props, durable: true });
    const book = books.of(keysUpTo(99).find((key) => books.shardOf(key) === 3)!);
    const till = recorder(system, 'till', (n: number, ctx) => n > 0 && ctx.send(book, n), { durable: true });
    await books.ready();
    for (const name of ['early', 'late']) {
      await multicast(till, 1).durable;
      await flush(till);
      await eventually(() => explain(till).sends === undefined, 'the confirmation');
      // now the confirmation is on disk too
      await multicast(till, 0).durable;
      if (name === 'early') await books.split(0);
      await backup(system, at(`${name}.backup`));
      await restore(at(`${name}.backup`), at(name));
    }
    t.like(await runCli('disk', at('early')), { code: 0, stderr: '' });
    const file = String(readdirSync(at('early/restored')).find((name) => name.includes('2of4')));
    cpSync(at('early/restored', file), at('late/restored', file));
    t.regex((await runCli('disk', at('late'))).stderr, /'books\+3of4' lacks 1 confirmed sends of 'till'/);
  });
