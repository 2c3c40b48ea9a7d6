/** A time limit says where the time went. */
import test, { type ExecutionContext } from 'ava';
import { callAs, type ObjectProps } from '../../../../actors/objects/index.js';
import { never } from '../scripted.js';
import { script, spawnBank, started } from './bank.js';

/** The objects `x...` have short limits, and the objects `y...` long ones. */
function bankOf(t: ExecutionContext, props: ObjectProps = {}) {
  const short = { shards: 1, timeLimit: 1000, timeout: 3000, ...props };
  return started(t, props, {
    nodes: ['a', 'z'],
    spawn: (system, node) => spawnBank(system, node, short, { shards: 1, ...props }),
  });
}

test('the method itself, and its user', async (t) => {
  const { domain, of } = await bankOf(t);
  const slow = script((_, here) =>
    here
      .of('y')
      .add(1)
      .then(() => never),
  );
  await t.throwsAsync(domain.until(callAs(of('x'), { user: { id: 'ann' } }).plain(slow)), {
    code: 'time-limit',
    message: /xs\.of\('x'\)\.plain for the user 'ann' has taken more than 1000 ms.*the method itself has taken \d+ ms/,
  });
});

test('a lock, and its holder', async (t) => {
  const { domain, atomic } = await bankOf(t);
  atomic('y1', (_, { of, sleep }) =>
    of('y2')
      .add(1)
      .then(() => sleep(5000)),
  ).catch(String);
  await domain.advance(100);
  await t.throwsAsync(domain.until(atomic('x', (_, { of }) => of('y2').add(1))), {
    code: 'time-limit',
    message: /1000 ms for its call of ys\.of\('y2'\)\.add: ys\.of\('y2'\) is locked by ys\.of\('y1'\)\.atomic/,
  });
});

test('a lock that an inner call waits for', async (t) => {
  const { domain, atomic } = await bankOf(t);
  atomic('y1', (_, { sleep }) => sleep(5000)).catch(String);
  await domain.advance(100);
  const inner = script((_, { of }) => of('y1').add(1));
  await t.throwsAsync(domain.until(atomic('x', (_, { of }) => of('y2').plain(inner))), {
    message: /its call of ys\.of\('y2'\)\.plain: ys\.of\('y1'\) is locked by ys\.of\('y1'\)\.atomic/,
  });
});

test('a queue, and the method at its head', async (t) => {
  const { domain, plain } = await bankOf(t);
  plain('y', (_, { sleep }) => sleep(5000)).catch(String);
  await domain.advance(100);
  await t.throwsAsync(domain.until(plain('x', (_, { of }) => of('y').add(1))), {
    code: 'time-limit',
    message: /its call of ys\.of\('y'\)\.add: ys\.of\('y'\)\.plain has run for \d+ ms.*, and its queue has 1 more/,
  });
});

test("a caller's timeout names the lock too", async (t) => {
  const { domain, atomic, of } = await bankOf(t);
  atomic('y', (_, here) =>
    here
      .of('x')
      .add(1)
      .then(() => here.sleep(5000)),
  ).catch(String);
  await domain.advance(100);
  await t.throwsAsync(domain.until(of('x').add(1)), {
    code: 'timeout',
    message: /within 3000 ms: xs\.of\('x'\) is locked by ys\.of\('y'\)\.atomic/,
  });
});

test('a disk that does not sync', async (t) => {
  const { domain, of, plain } = await bankOf(t, { durable: true });
  await domain.until(Promise.all([of('x').add(1), of('y').add(1)]));
  t.teardown(domain.disk('a').holdSyncs());
  const [inner, plainCall] = [plain('x1', (_, here) => here.of('y').add(1)), of('x').add(1)];
  const message = /has waited \d+ ms for its replicas and their disks/;
  await Promise.all([inner, plainCall].map((call) => t.throwsAsync(domain.until(call), { message })));
});
