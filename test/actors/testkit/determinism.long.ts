/**
 * The functions that `expectDeterministic` refuses, and those that it accepts. The tests run one after the other, as
 * each starts several processes and other tests need the processor too.
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import test from 'ava';
import {
  expectDeterministic,
  Misused,
  NotDeterministic,
  type DeterminismCheck,
} from '../../../actors/testkit/index.js';
import { encode } from '../../../actors/storage/codec/encoder.js';
import { holdClock, replay, type Reducer, type Replayed } from '../../../actors/testkit/replay.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import { callsOne, sourceNames, type Change } from './functions.js';

const messages: readonly Change[] = ['tea', 'rice', 'tea', 'salt', 'rice', 'tea', 'oil', 'salt'].map((sku, i) => ({
  sku,
  n: i + 1,
}));

function check(name: string, more: Partial<DeterminismCheck<Change>> = {}): Promise<void> {
  return expectDeterministic({
    module: new URL('./functions.js', import.meta.url),
    name,
    initialState: {},
    messages,
    ...more,
  });
}

for (const [name, more] of [
  ['stock', {}],
  ['stock', { order: 'fifo' }],
  ['lottery', { initialState: [] }],
  // each message was sent after the previous one was delivered, so causal order fixes the sequence
  ['last', { initialState: '', order: 'causal', after: (_: Change, i: number) => (i > 0 ? [i - 1] : []) }],
  // the order of sums does not matter, and everything else is in total order
  ['stocktaking', { order: ({ n }: Change) => (n % 3 === 0 ? 'total' : 'fifo') }],
] as const satisfies readonly (readonly [string, Partial<DeterminismCheck<Change>>])[]) {
  test.serial(`'${name}' passes ${JSON.stringify(more)}`, async (t) => {
    await t.notThrowsAsync(check(name, more));
  });
}

for (const [name, because, more] of [
  [
    'hardlyEverDraws',
    /calls Math\.random\(\), .*use ctx\.random\(\)\. .* at hardlyEverDraws \(.*functions\.ts:\d+:\d+\)/,
    {},
  ],
  ['dawdles', /calls Date\.now\(\), .*use ctx\.time\. .* at dawdles \(.*functions\.ts:\d+:\d+\)/, {}],
  ['looksAtItsProcess', /differs from process to process/, {}],
  ['looksWhereItIs', /differs from process to process .*working directory/, {}],
  ['looksForItsHost', /differs from process to process .*HOSTNAME/, {}],
  ['looksForItsUser', /differs from process to process .*USER/, {}],
  ['tellsTheHour', /In another time zone and locale/, {}],
  ['writesAsAtHome', /In another time zone and locale/, {}],
  ['sortsAsAtHome', /In another time zone and locale/, { initialState: [] }],
  ['counts', /keeps something outside of its state \(a variable of its module/, {}],
  ['remembers', /joined in the middle.*keeps something outside/, {}],
  ['looksAtItself', /what differs between members/, {}],
  ['notesTheTime', /agree on ctx\.time in total order only: put the time into the message/, { order: 'fifo' }],
  ['firstCome', /'fifo' order does not fix/, { order: 'fifo', initialState: undefined }],
  ['last', /'causal' order does not fix/, { order: 'causal', initialState: '' }],
  ['keepsAnInstance', /cannot be sent|changes when it is sent/, { initialState: undefined }],
] as const satisfies readonly (readonly [string, RegExp, Partial<DeterminismCheck<Change>>])[]) {
  test.serial(`'${name}' is refused`, async (t) => {
    const error = await t.throwsAsync(check(name, more), { instanceOf: NotDeterministic, message: because });
    t.regex(error.message, /(After|It was at) message \d+ \(.*sku: '/);
  });
}

const calling = sourceNames.map((sku, n) => ({ sku, n }));

/** A replay in this process, with a `Date` that is removed afterwards. */
async function replayHere(f: Reducer, applied: readonly unknown[]): Promise<Replayed> {
  const { Date } = globalThis;
  holdClock(0);
  const steps = applied.map((message, index) => ({
    index,
    from: 'a',
    order: 'total' as const,
    message: encode(message, noRefs),
  }));
  try {
    return await replay(f, {
      steps,
      members: ['a'],
      rank: 0,
      lag: 0,
      state: encode({}, noRefs),
    });
  } finally {
    globalThis.Date = Date;
  }
}

test.serial('each call is found by name and line, even if its result is not used', async (t) => {
  const { outcomes } = await replayHere(callsOne as Reducer, calling);
  const calls = outcomes
    .flatMap((outcome, step) => outcome.calls.map((call) => ({ ...call, step })))
    .filter((call, i, all) => all.findIndex(({ name }) => name === call.name) === i);
  t.deepEqual(
    calls.map(({ name }) => name),
    sourceNames,
  );
  for (const [at, { name, where, instead, step }] of calls.entries()) {
    t.is(step, at);
    t.regex(where, /functions\.[tj]s:\d+:\d+/, name);
    t.regex(instead, insteadOf(name), name);
  }
});

function insteadOf(name: string): RegExp {
  if (name === 'os.hostname') return /that the message brings/;
  return /random|crypto/.test(name) ? /^ctx\.random\(\)$/ : /ctx\.time/;
}

test.serial('calls that are allowed pass', async (t) => {
  await t.notThrowsAsync(check('callsOne', { messages: calling, allow: sourceNames }));
});

test.serial('a function that waits for a clock it may read gets an error that says so', async (t) => {
  await t.throwsAsync(check('dawdles', { allow: ['Date.now'] }), {
    instanceOf: Misused,
    message: /at message 4 .*waits for Date/,
  });
});

test.serial('a busy process with the function ends with its parent', async (t) => {
  const module = new URL('./functions.js', import.meta.url).href;
  const script = `import { expectDeterministic } from 'nact-groups/testkit';
    await expectDeterministic({ module: new URL('${module}'), name: 'hogs', messages: [1], execArgv: [] });`;
  const parent = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let said = '';
  parent.stdout.on('data', (chunk: Buffer) => {
    said += chunk.toString();
    parent.kill('SIGKILL');
  });
  // the busy process shares this output, which closes when both have ended
  await once(parent, 'close');
  t.is(said, 'begun');
});

test.serial('a replay leaves no wrapper behind, even if the function throws later', async (t) => {
  const now = () => [
    ...[Math, performance, process, process.hrtime, globalThis.crypto].map((of) =>
      Object.getOwnPropertyDescriptors(of),
    ),
    randomUUID,
  ];
  const before = now();
  const during: unknown[][] = [];
  const throws = async () => {
    await new Promise(setImmediate);
    during.push(now());
    throw new Error('no');
  };
  await replayHere(throws, [1]);
  t.notDeepEqual(during[0], before);
  t.not(during[0]?.at(-1), before.at(-1));
  t.deepEqual(now(), before);
  t.is(now().at(-1), before.at(-1));
});

test.serial('a function that cannot be checked causes an error that says why', async (t) => {
  await t.throwsAsync(check('nothing'), { instanceOf: Misused, message: /exports no function 'nothing'.*stock/ });
  await t.throwsAsync(check('stock', { module: new URL('./none.js', import.meta.url) }), {
    instanceOf: Misused,
    message: /there is no file .*none\.js/,
  });
  await t.throwsAsync(check('stock', { messages: [] }), { instanceOf: Misused, message: /messages is empty/ });
  await t.throwsAsync(check('returnsNothing'), { instanceOf: Misused, message: /must return the new state/ });
  await t.throwsAsync(check('stock', { module: './functions.js' as never }), {
    instanceOf: Misused,
    message: /module must be a URL.*not '\.\/functions\.js'/,
  });
  await t.throwsAsync(check('stock', { initialState: undefined }), {
    instanceOf: Misused,
    message: /throws at every message.*TypeError: Cannot read properties of undefined.*initialState/,
  });
});
