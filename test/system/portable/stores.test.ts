/** The storage engine in other runtimes, and in bundles. */
import { cpSync, existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { build } from 'esbuild';
import { lastVersion, writer } from '../../actors/storage/store/engine/crashes.js';
import { run } from '../../harness/commands.js';
import { root, stageOf } from '../../harness/stage.js';
import { lack, maybe, runtimes } from './runtimes.js';

maybe(`Bun, Deno and Node.js go on with each other's store, after an exit and after a kill${lack}`, async (t) => {
  const path = join(stageOf(t).folder, 'a.rows');
  let confirmed = 0;
  for (const [command, ...flags] of [runtimes.bun, runtimes.deno, runtimes.node]) {
    for (const ending of [['2', '10'], ['1']]) {
      const { stdout, stderr } = await run(command, [...flags, writer, path, ...ending], { millisMax: 60_000 });
      t.regex(stdout, /^opened \d+\n(confirmed \d+\n)+$/, `${command}: ${stderr}`);
      t.true(lastVersion(stdout, 'opened') >= confirmed);
      confirmed = lastVersion(stdout, 'confirmed');
    }
  }
});

test('a bundle uses the installed engine, or says what is missing', async (t) => {
  const { folder } = stageOf(t);
  const outfile = join(folder, 'bundle.mjs');
  const js = "const require = process.getBuiltinModule('module').createRequire(import.meta.url);";
  await build({
    entryPoints: [writer],
    outfile,
    bundle: true,
    minify: true,
    platform: 'node',
    format: 'esm',
    banner: { js },
  });
  const path = join(folder, 'a.rows');
  const output = () => run(process.execPath, [outfile, path, '1']).then(({ stdout, stderr }) => stdout + stderr);
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(join(root, 'node_modules/cbor-x'), join(folder, 'node_modules/cbor-x'));
  t.regex(await output(), /^failed .*Cannot find module 'nact-groups/);

  const installed = join(folder, 'node_modules/nact-groups');
  mkdirSync(installed, { recursive: true });
  for (const part of ['package.json', 'dist/package/actors/storage/store/engine/level-process.js'])
    cpSync(join(root, part), join(installed, part), { recursive: true });
  t.regex(await output(), /^failed .*Cannot find package 'classic-level'.*optional dependencies/);
  t.false(existsSync(path));

  rmSync(installed, { recursive: true });
  symlinkSync(root, installed);
  t.is(await output(), 'opened 0\nconfirmed 1\n');
});
