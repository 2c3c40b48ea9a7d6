/** The error on a version of Node.js that lacks the newest function that the package needs. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';

const entry = new URL('../../../actors/index.js', import.meta.url).href;
const cli = fileURLToPath(new URL('../../../package/actors/cli/cli.js', import.meta.url));
/** Removes the function before anything is loaded. What remains equals Node.js 22.1. */
const older = "import zlib from 'node:zlib'; delete zlib.crc32;";
const preload = `data:text/javascript,${encodeURIComponent(older)}`;

for (const [what, args] of [
  ['a program that imports the package', ['--input-type=module', '-e', `import '${entry}'`]],
  ['the command line', [cli, '--version']],
] as const) {
  test(`${what} ends with an error that names the versions it needs`, (t) => {
    const { status, stderr } = spawnSync(process.execPath, ['--import', preload, ...args], { encoding: 'utf8' });
    t.is(status, 1, stderr);
    t.true(
      stderr.includes(
        `nact-groups needs Node.js 20.19 or newer, of the line 22 at least 22.12; this is ${process.version}`,
      ),
      stderr,
    );
  });
}
