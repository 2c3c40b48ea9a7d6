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

const orders = fileURLToPath(new URL('forgetful-orders.js', import.meta.url));
const open = (key: string, method: string): string => `its call of products.of('${key}').${method}`;
/** Where the library hears of each unhandled error, and where it may not. */
const ends = {
  hears: ['refused', 'refused', 'refused', 'sold out', 'sold out', 'returns'],
  isDeaf: [
    open('bank', 'refuse'),
    open('chained', 'take'),
    'refused',
    ...['helper', 'all', 'harmless'].map((key) => open(key, 'take')),
  ],
};

for (const [runtime, disturbance, expected] of [
  ['node', 'signal-exit', ends.hears],
  ['node', 'node:domain', ends.hears],
  ['node', 'freezing', ends.isDeaf],
  ['node', 'redefining', ends.hears.with(0, open('bank', 'refuse')).with(3, open('helper', 'take'))],
  ['deno', 'nothing', ends.hears],
  ['bun', 'removing listeners', ends.isDeaf],
] as const) {
  const title = `${runtime}, with ${disturbance}: no transaction commits half, and no method sees a request${lack}`;
  (lack === '' ? test : test.skip)(title, (t) => {
    const [command, ...flags] = runtimes[runtime];
    const options = { encoding: 'utf8', timeout: 100_000 } as const;
    const { status, stdout, stderr } = spawnSync(command, [...flags, orders, disturbance], options);
    const lines = ['direct', 'chained', 'earlier', 'helper', 'all', 'harmless'].map(
      (method, at) => `${method}: ${expected[at]!}, ${expected[at] === 'returns' ? 9 : 10} left`,
    );
    t.deepEqual(stdout.split('\n'), ['no request', ...lines, 'ordinary: returns, 10 left', ''], stderr);
    t.is(status, 0);
  });
}

const shared = fileURLToPath(new URL('shared-connection.js', import.meta.url));

// Bun cannot tell: see docs/reference/platforms.md
for (const name of ['node', 'deno'] as const) {
  (lack === '' ? test : test.skip)(`${name}: a rejection belongs to the code that has made its promise${lack}`, (t) => {
    const [command, ...flags] = runtimes[name];
    const { status, stdout, stderr } = spawnSync(command, [...flags, shared], { encoding: 'utf8', timeout: 100_000 });
    t.is(stdout, 'ordinary: returns, 1\ntransaction: refused, 0\n', stderr);
    t.regex(stderr, /a promise of the program/);
    t.is(status, 1);
  });
}

test('a cached promise keeps no state of its run, and its late rejection is logged', (t) => {
  const args = ['--expose-gc', fileURLToPath(new URL('cached-promises.js', import.meta.url))];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 100_000 });
  t.deepEqual([status, stdout], [0, 'collected\n'], stderr);
  t.regex(stderr, /remember has not awaited something that has failed: RangeError: late/);
});

test('a callback that returns a rejected promise ends and blocks no process, and each method has its warning', (t) => {
  const args = [fileURLToPath(new URL('untidy-callbacks.js', import.meta.url))];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 100_000 });
  t.deepEqual(
    [status, stdout],
    [
      0,
      'replicated: returns\nauthorize: fails\nkeyed: fails\nstate: fails\nindex: fails\nlabel: returns\naudit: returns\n',
    ],
    stderr,
  );
  t.regex(stderr, /label\.of\(label must return a string, not a promise\)\.mail has not awaited/);
  for (const method of ['mail', 'charge', 'ship']) t.true(stderr.includes(`orders.of('k').${method} has not`), stderr);
});
