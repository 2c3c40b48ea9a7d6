/** Backups of a bank: with 1 GB of state in bounded memory, and many in a row while processes die. */
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { restore } from '../../../../actors/index.js';
import { run, runCli } from '../../../harness/commands.js';
import { cli, stageOf } from '../../../harness/stage.js';
import { eventually } from '../../../harness/waiting.js';
import { openBank } from './bank.js';

/** Runs a command, and finds the most memory that it had, in MB. */
async function measured(...args: string[]) {
  // the system's own maximum would include the parent's memory at the fork
  const probe = `let most = 0; setInterval(() => (most = Math.max(most, process.memoryUsage.rss())), 20).unref();
    process.on('exit', () => console.error('peak', most));`;
  const hook = `data:text/javascript,${encodeURIComponent(probe)}`;
  const ended = await run(process.execPath, ['--import', hook, cli, ...args], { millisMax: 600_000 });
  const peak = Math.round(Number(/peak (\d+)/.exec(ended.stderr)?.[1]) / 1e6);
  return { ...ended, peak, line: `${String(args[0])}: ${Math.round(ended.millis)} ms, ${peak} MB; ${ended.stdout}` };
}

test.serial('a bank of 1 GB is copied and restored in bounded memory, while a holder dies', async (t) => {
  t.timeout(1_200_000);
  const [stage, size] = [stageOf(t), { shards: 32, accounts: 1000 }];
  const at = (name: string): string => join(stage.folder, name);
  const isCopying = (name: string) => () =>
    existsSync(at(`${name}/Backup.logs`)) && readdirSync(at(`${name}/Backup.logs`)).length > 3;
  const bank = await openBank(stage, ['a', 'b', 'c'], size);
  bank.start();
  await bank.settled();
  await bank.call('a', 'fill', 1_000_000);
  await bank.call('a', 'load', 8);
  await sleep(5000);
  await bank.call('a', 'figures');
  await sleep(10_000);
  const before = await bank.call('a', 'figures');
  const calm = await measured('backup', at('calm'), ...bank.flags);
  const after = await bank.call('a', 'figures');
  t.log(calm.line, { before, after });
  t.true(calm.code === 0 && calm.peak < 300, calm.stderr);
  t.true(after.rss < before.rss + 300e6 && after.confirmed > before.confirmed);

  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    const child = stage.start(signal, process.execPath, [cli, 'backup', at(signal), ...bank.flags]);
    await eventually(isCopying(signal), 'the first logs');
    child.kill(signal);
    await once(child, 'exit');
    t.is(existsSync(at(signal)), signal === 'SIGKILL');
    t.like(await runCli('disk', at(signal)), { code: 1 });
  }

  const { confirmed } = await bank.call('a', 'figures');
  const taking = measured('backup', at('rough'), ...bank.flags);
  await eventually(isCopying('rough'), 'the first logs');
  await bank.kill(['b']);
  bank.start(['b']);
  const rough = await taking;
  t.log(rough.line, await bank.call('a', 'figures'));
  t.true(rough.code === 0 && rough.peak < 300, rough.stderr);
  await bank.kill();

  const next = await openBank(stage, ['p', 'q'], size);
  for (const name of 'pq') {
    const restored = await measured('restore', at('rough'), next.directoryOf(name));
    t.log(restored.line);
    t.true(restored.code === 0 && restored.peak < 300, restored.stderr);
  }
  next.start();
  await next.settled();
  const { paid, bytes } = await next.balanced('p');
  t.is(bytes, 1e9);
  t.true(paid >= confirmed);
});

test.serial('each of twenty backups among kills restores with balanced books', async (t) => {
  t.timeout(1_200_000);
  const [stage, size] = [stageOf(t), { shards: 12, accounts: 60 }];
  const bank = await openBank(stage, ['a', 'b', 'c'], size);
  bank.start();
  await bank.settled();
  await bank.call('a', 'load', 32);
  const least: number[] = [];
  for (let round = 0; round < 20; round++) {
    const victim = [round % 2 === 0 ? 'b' : 'c'];
    least.push((await bank.call('a', 'figures')).confirmed);
    const crash = sleep(round * 25).then(async () => bank.kill(victim).then(() => bank.start(victim)));
    await Promise.all([bank.call('a', 'backup', join(stage.folder, `backup${round}`)), crash]);
    await bank.call(String(victim[0]), 'transfer');
  }
  await bank.kill();
  for (const [round, confirmed] of least.entries()) {
    const names = Array.from({ length: 1 + (round % 5) }, (_, i) => `m${round}-${i}`);
    const next = await openBank(stage, names, size);
    for (const name of names) await restore(join(stage.folder, `backup${round}`), next.directoryOf(name));
    for (const name of names) await sleep(round * 40, next.start([name]));
    t.true((await next.balanced(String(names.at(-1)))).paid >= confirmed);
    await next.kill();
  }
  t.log(`${Math.max(...least)} transfers`);
});
