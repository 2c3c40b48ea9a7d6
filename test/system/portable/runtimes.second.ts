/** Bun and Deno load the library, and work with Node.js over the default transport. */
import path from 'node:path';
import { run } from '../../harness/commands.js';
import { root } from '../../harness/stage.js';
import { bun, deno, lack, maybe, testRuntimes } from './runtimes.js';

testRuntimes('the default transport');

maybe(`\`require\` gives Bun and Deno the same modules as \`import\`${lack}`, async (t) => {
  const source =
    "console.log(process.getBuiltinModule('module').createRequire(process.cwd() + '/').resolve('nact-groups'))";
  for (const [command = '', flag] of [
    [bun, '--eval'],
    [deno, 'eval'],
  ] as const) {
    const { stdout, stderr } = await run(command, [flag, source], { cwd: root });
    t.is(stdout.trim(), path.join(root, 'dist/package/actors/index.js'), stderr);
  }
});
