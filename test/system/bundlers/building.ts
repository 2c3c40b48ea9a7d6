/** Builds the project in the current folder with each bundler. Its jobs run by the recipe; without it they run, or the start fails. */
import assert from 'node:assert/strict';
import { execSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { freePort } from '../../harness/ports.js';
import { endWithThisProcess, kill } from '../../harness/stage.js';
import { eventually, patience } from '../../harness/waiting.js';

const PATH = [path.resolve('node_modules/.bin'), process.env['PATH']].join(path.delimiter);
const env = { ...process.env, PATH, NEXT_TELEMETRY_DISABLED: '1' };
const run = (line: string): string => execSync(line, { env, encoding: 'utf8', stdio: 'pipe', timeout: 300_000 }).trim();

async function served(command: string): Promise<string> {
  const port = String(await freePort());
  const child = spawn(
    path.resolve('node_modules/.bin', 'next'),
    [...command.split(' '), '-H', '127.0.0.1', '-p', port],
    {
      env,
      detached: true,
      stdio: 'ignore',
    },
  );
  const [closed, forget] = [once(child, 'close'), endWithThisProcess(() => kill(child, true))];
  const get = (page: string) => fetch(`http://127.0.0.1:${port}/${page}`, { signal: AbortSignal.timeout(patience) });
  try {
    await eventually(() => get('_next/static/absent').then(Boolean, () => false), 'the server');
    return await (await get('report')).text();
  } finally {
    kill(child, true);
    await closed;
    forget();
  }
}

const esbuild = 'esbuild --bundle --platform=node --format=esm';
const ways: Record<string, () => string | Promise<string>> = {
  esbuild: () =>
    run(
      `${esbuild} main.js --external:nact --external:nact-groups --outdir=built/esbuild && node built/esbuild/main.js`,
    ),
  webpack: () => run('node pack.js && node built/webpack/main.cjs'),
  vite: () => run('vite build --ssr main.js --outDir built/vite --logLevel error && node built/vite/main.js'),
  'next build': () => run('next build') && served('start'),
  'next build --webpack': () => run('next build --webpack') && served('start'),
  'next dev': () => served('dev'),
  'next dev --webpack': () => served('dev --webpack'),
};

run(`${esbuild} jobs/typed.ts --packages=external --outdir=built/jobs`);
for (const [name, way] of Object.entries(ways)) {
  const outcomes = await way();
  console.log(`${name}: ${outcomes}`);
  assert.match(outcomes, /^42 42 42 (42|InvalidOption)$/);
}
