/** Runs each development server in the current folder, edits its module, kills it, and starts it again. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePort } from '../../harness/ports.js';
import { endWithThisProcess, kill, openStage } from '../../harness/stage.js';
import { eventually, patience } from '../../harness/waiting.js';
import { phrases } from '../../harness/phrases.js';
import { shop } from './sources.js';

const servers = ['vite --host 127.0.0.1', 'next dev -H 127.0.0.1', 'next dev --webpack -H 127.0.0.1'];

type Get = (page: 'add' | 'look') => Promise<string>;

async function withServer(line: string, data: string, use: (get: Get) => Promise<void>): Promise<void> {
  const [[command = '', ...args], port] = [line.split(' '), String(await freePort())];
  const env = { ...process.env, DATA: data, NEXT_TELEMETRY_DISABLED: '1' };
  const child = spawn(path.resolve('node_modules/.bin', command), [...args, '--port', port], { env, detached: true });
  const [closed, forget] = [once(child, 'close'), endWithThisProcess(() => kill(child, true))];
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (log += String(text)));
  const get: Get = (page) =>
    fetch(`http://127.0.0.1:${port}/${page}`, { signal: AbortSignal.timeout(patience) })
      .then(async (response) => /module \d+, sums \d.*?\./.exec(await response.text())?.[0] ?? String(response.status))
      .catch(String);
  try {
    await use(get);
    assert.doesNotMatch(log, phrases('replay differs'));
    assert.doesNotMatch(log, /DuplicateMember/);
  } catch (error) {
    console.error(log.slice(-5000));
    throw error;
  } finally {
    kill(child, true);
    await closed;
    forget();
  }
}

async function expectCode(get: Get, step: number, sum: number): Promise<void> {
  await eventually(async () => (await get('look')).startsWith(`module ${step},`), `the module with step ${step}`);
  for (const page of ['add', 'look'] as const)
    assert.equal(await get(page), `module ${step}, sums ${sum} ${sum}, jobs ${step}.`);
}

/** Saves the module at a person's pace. A file watcher may drop a change that comes right after another. */
async function save(text: string): Promise<void> {
  await setTimeout(300);
  writeFileSync('shop.js', text);
}

for (const line of servers) {
  const stage = openStage('dev-server');
  try {
    writeFileSync('shop.js', shop(1));
    await withServer(line, stage.folder, async (get) => {
      await expectCode(get, 1, 1);
      await save(shop(10));
      await expectCode(get, 10, 11);
      await save(`${shop(50)} throw new Error('a slip');`);
      await eventually(async () => (await get('look')) === '500', 'the error of a broken module');
      await save(shop(100));
      await expectCode(get, 100, 111);
    });
    await withServer(line, stage.folder, (get) => expectCode(get, 100, 211));
    console.log(`${line}: runs the new code, and keeps the state`);
  } finally {
    stage.clear(false);
  }
}
