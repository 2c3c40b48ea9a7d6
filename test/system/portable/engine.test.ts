/** The library gets along with what users do to the engine and to its collections. */
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { NotEncodable } from '../../../actors/index.js';
import { decodeValue, encodeValue } from '../../../actors/storage/codec/values.js';
import { run } from '../../harness/commands.js';
import { sweep } from '../../harness/tiers.js';
import { freshDomain } from '../../harness/waiting.js';

const program = fileURLToPath(new URL('./heavy-traffic.js', import.meta.url));

for (const [how, flags, globals] of sweep([
  ['without a flag', [], []],
  ['with --expose-gc', ['--expose-gc'], ['gc']],
  ['with --expose-gc-as', ['--expose-gc-as=sweep'], ['sweep']],
] as const)) {
  test(`${how}, large messages set no flag of V8 and force no collection`, async (t) => {
    const { stdout } = await run(process.execPath, [...flags, '--trace-gc', program, freshDomain()]);
    t.deepEqual(JSON.parse(/^result (.*)$/m.exec(stdout)?.[1] ?? 'null'), { flags: [], globals });
    t.regex(stdout, /Scavenge/);
    // V8 gives this reason for a call of `gc`
    t.notRegex(stdout, /testing/);
  });
}

test('a frozen Map or Set can be sent whatever methods guard it, but not with further data', (t) => {
  const refuse = (): never => {
    throw new Error('frozen');
  };
  const guards = { getOrInsert: refuse, methodOfNextYear: refuse, [Symbol.dispose]: refuse };
  for (const make of [() => new Map([['ann', 1]]), () => new Set(['ann'])]) {
    t.deepEqual(decodeValue(encodeValue(Object.freeze(Object.assign(make(), guards)))), make());
    for (const lossy of [Object.assign(make(), guards), Object.freeze(Object.assign(make(), guards, { owner: 'bob' }))])
      t.throws(() => encodeValue(lossy), { instanceOf: NotEncodable });
  }
});
