/**
 * cbor-x in a program that registers extensions of its own. Neither the program nor the library disturbs the other, in
 * whatever order they load.
 */
// @alone because it changes the extensions of cbor-x
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import test from 'ava';
import { secondTier } from '../../harness/tiers.js';

interface Printed {
  readonly encoded: readonly string[];
  readonly own: readonly string[];
}

const program = fileURLToPath(new URL('hostile-extensions.js', import.meta.url));

async function run(...options: readonly string[]): Promise<Printed> {
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...options]);
  return JSON.parse(stdout) as Printed;
}

test("the program's extensions do not change what the library sends or reads", async (t) => {
  const undisturbed = await run('import', 'never');
  t.deepEqual(
    undisturbed.encoded.filter((line) => !line.endsWith(' equal')),
    [],
  );
  for (const loading of ['import', 'require']) {
    for (const when of ['before', 'after', 'never']) {
      const { encoded } = await run(loading, when);
      t.deepEqual(encoded, undisturbed.encoded, `${loading}, ${when}`);
    }
  }
});

secondTier('cbor-x works for the program as it does without the library', async (t) => {
  for (const loading of ['import', 'require']) {
    const alone = await run(loading, 'after', 'without');
    t.true(alone.own.some((line) => line.includes('spoilt')));
    for (const when of ['before', 'after'])
      t.deepEqual((await run(loading, when)).own, alone.own, `${loading}, ${when}`);
    t.deepEqual((await run(loading, 'never')).own, (await run(loading, 'never', 'without')).own, `${loading}, never`);
  }
});
