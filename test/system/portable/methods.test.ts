/** In each runtime, a rejection ends the process only if it stems from no method. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { lack, runtimes } from './runtimes.js';

const program = fileURLToPath(new URL('untidy-methods.js', import.meta.url));

for (const [name, [command, ...flags]] of Object.entries(runtimes)) {
  (lack === '' ? test : test.skip)(`${name}: untidy methods end no process, and other code still does${lack}`, (t) => {
    const { status, stdout, stderr } = spawnSync(command, [...flags, program], { encoding: 'utf8', timeout: 100_000 });
    t.is(stdout, 'forgetful returns\nlate RangeError\nloop returns\ntwins InvalidOption\nadds 1\n', stderr);
    t.regex(stderr, /forgetful has not awaited something that has failed: Error: refused.*outside of methods/s);
    t.true(status !== null && status > 0);
  });
}
