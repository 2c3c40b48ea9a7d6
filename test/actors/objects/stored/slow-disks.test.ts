/** More writes than slow disks take behind a tiny cache, so that actors pause for checkpoints (rule CP6). */
import test, { type ExecutionContext } from 'ava';
import { explain } from '../../../../actors/index.js';
import { CallFailed } from '../../../../actors/objects/index.js';
import { never, script, started, upTo } from '../scripted.js';

const holders = ['a', 'b', 'c'];
const namesPause =
  /'lists' paused for checkpoints during \d+ of the last \d+ ms.*raise limits\.cacheBytesMax \(now 4096\)/;

/** Calls objects that each call one busy object, for four seconds, while a sync takes 2 to 15 ms. */
async function loaded(t: ExecutionContext, cacheBytesMax: number | undefined) {
  const groups = { directory: 'data', limits: { cacheBytesMax } };
  const kit = await started(t, { durable: true, timeLimit: 1000 }, { nodes: [...holders, 'z'], groups, seed: 1 });
  const { domain, act, coordinator } = kit;
  await domain.expectConverged();
  for (const node of holders) domain.disk(node).syncDelay = [2, 15];
  const calls: Promise<unknown>[] = [];
  for (const n of upTo(40)) {
    const write = script(async (ctx, here) => {
      await here.lists.of(`copy ${n}`).add('x'.repeat(3000));
      ctx.state.push(n);
    });
    const call = act(`caller ${n}`, async (ctx, here) => {
      await here.lists.of('busy').act(write);
      ctx.state.push(n);
    });
    calls.push(call.catch((error: unknown) => error));
    await domain.advance(100);
  }
  const held = domain.node(coordinator).actors;
  const explained = [held, held.of('busy')].map((ref) => explain(ref).waiting.join('\n'));
  const failures = await domain.until(Promise.all(calls));
  return { ...kit, held, explained, failures };
}

test('CP6: with a cache of 4 KiB calls fail and name the pause, none is lost, and the backlog drains', async (t) => {
  const { domain, held, act, list, fails, explained, failures } = await loaded(t, 4096);
  const errors = failures.filter((each) => each !== undefined) as CallFailed[];
  t.true(errors.length > 0 && errors.length < failures.length, `${errors.length} calls have failed`);
  for (const error of errors) {
    t.true(error instanceof CallFailed && ['time-limit', 'busy'].includes(error.code), String(error));
    t.regex(error.message, namesPause);
  }
  for (const text of explained) t.regex(text, namesPause);
  const warnings = holders.map((node) =>
    domain.log.filter((line) => line.includes(` ${node} warn `) && namesPause.test(line)),
  );
  t.is(Math.max(...warnings.map(({ length }) => length)), 1, 'a node that pauses much warns once');

  await domain.expectConverged();
  await domain.advance(2000);
  t.notRegex(explain(held).waiting.join('\n'), namesPause);
  t.is(explain(held.of('busy')).mailbox, 0);
  await fails(
    act('idle', () => never),
    'time-limit',
    /commits nothing: the method itself has taken/,
  );

  domain.losePower(...holders);
  for (const node of holders) domain.start(node);
  const busy = await list('busy');
  t.is(new Set(busy).size, busy.length);
  for (const [i, failure] of failures.entries()) {
    const n = i + 1;
    t.deepEqual(await list(`caller ${n}`), failure ? [] : [n]);
    if (!failure) t.true(busy.includes(n));
    const copies = (await list(`copy ${n}`)).length;
    t.true(busy.includes(n) ? copies === 1 : copies <= 1, `${copies} copies of ${n}`);
  }
  await domain.expectConverged();
});

test('CP6: with the default cache the same disks serve the same calls, and nothing pauses', async (t) => {
  const { domain, explained, failures } = await loaded(t, undefined);
  t.deepEqual(new Set(failures), new Set([undefined]));
  t.deepEqual(
    [...explained, ...domain.log].filter((text) => text.includes('limits.cacheBytesMax')),
    [],
  );
});
