/** The error on a version of Node.js that is too old. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';

const entry = new URL('../../../actors/index.js', import.meta.url).href;
const cli = fileURLToPath(new URL('../../../package/actors/cli/cli.js', import.meta.url));
/** Removes the function before anything is loaded. What remains is like Node.js 22. */
const older = 'delete Promise.try;';
const preload = `data:text/javascript,${encodeURIComponent(older)}`;

for (const [what, args] of [
  ['a program that imports the package', ['--input-type=module', '-e', `import '${entry}'`]],
  ['the command line', [cli, '--version']],
] as const) {
  test(`${what} ends with an error that names the versions it needs`, (t) => {
    const { status, stderr } = spawnSync(process.execPath, ['--import', preload, ...args], { encoding: 'utf8' });
    t.is(status, 1, stderr);
    t.true(stderr.includes(`nact-groups needs Node.js 26 or newer; this is ${process.version}`), stderr);
  });
}
