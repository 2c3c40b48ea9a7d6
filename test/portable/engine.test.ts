/** The library gets along with what users do to the engine and to its collections. */
import test from 'ava';
import { NotEncodable } from '../../actors/index.js';
import { decodeValue, encodeValue } from '../../actors/codec/values.js';
import { run } from '../harness/commands.js';

const scavenging = new URL('../../actors/codec/scavenging.js', import.meta.url).href;

for (const [how, flags, setUp, exposed] of [
  ['without a flag', [], '', []],
  ['with --expose-gc', ['--expose-gc'], '', ['gc']],
  ['with --expose-gc-as', ['--expose-gc-as=sweep'], '', ['sweep']],
  ['with a flag that the program sets', [], "v8.setFlagsFromString('--expose-gc')", ['gc']],
] as const) {
  test(`${how}, a collection changes nothing for new contexts`, async (t) => {
    const program = `${setUp}; import('${scavenging}').then(({ noteAllocated, maybeCollect }) => {
      noteAllocated(1e9);
      maybeCollect();
      console.log(JSON.stringify(vm.runInNewContext('Object.keys(globalThis)')));
    })`;
    const { stdout } = await run(process.execPath, [...flags, '-e', program]);
    t.deepEqual(JSON.parse(stdout), exposed);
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
