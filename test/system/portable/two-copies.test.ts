/** Two copies of the library in one process each hear of their own methods' rejections. */
import { spawnSync } from 'node:child_process';
import test from 'ava';

const hook = new URL('../../../actors/objects/run/rejection-hook.js', import.meta.url).href;
const program = `
  const hookOf = async (copy, treatment) => {
    const { RejectionHook } = await import('${hook}?' + copy);
    return new RejectionHook({ onUnhandled: () => (console.log(copy), treatment), onHandled() {} }, { watch() {} });
  };
  const hooks = [await hookOf('first', 'tolerate'), await hookOf('second', 'usual')];
  console.log(new Set([...hooks, ...hooks, ...hooks].map((each) => each.ensure())).size, 'installation');
  Promise.reject(new Error('in a method of the first'));
  setTimeout(() => console.log('alive'), 10);
`;

test('the hook of a second copy leaves that of the first in place', (t) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
  });
  t.is(status, 0, stderr);
  t.deepEqual(stdout.split('\n').sort(), ['', '1 installation', 'alive', 'first', 'second']);
});
