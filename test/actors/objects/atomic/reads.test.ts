/** Reads show no intent, and miss no transaction that was confirmed before they began (rule Y8). */
import test, { type ExecutionContext } from 'ava';
import { firstValueFrom, from, toArray } from 'rxjs';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { read } from '../../../../actors/index.js';
import { type ObjectProps, watch, watchRange } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { never, outcomes, seen, upTo } from '../scripted.js';
import { type Here, script, started, transfer } from './bank.js';

const write = script((ctx) => ctx.collections.lines.set(++ctx.state, 'paid'));

function lookAtY({ of, types: [, ys] }: Here): Promise<unknown[]> {
  return outcomes([
    ...[{}, { lease: true }, { linearizable: true }].map((options) => read(of('y'), Number, options)),
    firstValueFrom(watch(of('y'))),
    firstValueFrom(watchRange(of('y'), 'lines')),
    ys.count(),
    firstValueFrom(from(ys.keys()).pipe(toArray())),
  ]);
}

/** A write of `y` is confirmed, but a backup's hold keeps its root from saying so. `others` are not held. */
async function decided(t: ExecutionContext, props?: ObjectProps) {
  const bank = await started(t, { durable: true, ...props });
  const { domain, atomic, of } = bank;
  const root = domain.node(await bank.coordinatorOf('x'));
  let release = (): void => undefined;
  void atomic('x', async (ctx, { of }) => {
    await of('y').plain(write);
    ctx.state -= 1;
    release = hostOf(root.system).members.relayPauses.begin();
  }).catch(String);
  await domain.advance(300);
  t.is(await domain.until(read(of('x'), Number)), 99);
  return { ...bank, release, others: domain.nodes.filter((node) => node !== root) };
}

test('each kind of read waits for a decided transaction, and holds up no other key', async (t) => {
  const { domain, release, others } = await decided(t, { shards: 1 });
  const looks = others.map(({ actors }) => lookAtY(actors));
  await domain.advance(300);
  t.is(await domain.until(firstValueFrom(watch(others[0]!.actors.of('y2'))), 300), 100);
  t.is(await domain.until(read(domain.node('z').actors.of('y2'), Number), 300), 100);
  release();
  for (const look of looks) t.deepEqual(await domain.until(look), [101, 101, 101, 101, [[101, 'paid']], 1, ['y']]);
});

secondTier('the wait of a read is bounded, and a plain one ends when its node is wedged', async (t) => {
  const { domain, others } = await decided(t, { timeLimit: 1000, timeout: 20_000 });
  const node = others[0]!;
  const { of } = node.actors;
  const message = /'y'.* cannot be read: the outcome of a transaction is still unknown after 20000 ms/;
  const late = t.throwsAsync(read(of('y'), Number), { message });
  t.deepEqual(new Set(await domain.until(lookAtY(node.actors), 30_000)), new Set(['timeout']));
  await late;
  const look = () => read(of('y'), (state, { wedged }) => [state, wedged]);
  const waiting = look();
  domain.partition(
    [node],
    domain.nodes.filter((each) => each !== node),
  );
  t.deepEqual(await domain.until(waiting, 15_000), [100, true]);
  t.deepEqual(await domain.until(look(), 10), [100, true]);
});

secondTier('a new watcher that waits outlasts the exclusion of its node', async (t) => {
  const { domain, of, release } = await decided(t);
  const { id } = domain.node('z');
  const states = seen(watch(of('y')));
  await domain.advance(300);
  domain.pause('z');
  await domain.advance(10_000);
  release();
  domain.resume('z');
  await domain.until(() => states.length > 0);
  t.deepEqual(states, [101]);
  t.not(domain.node('z').id, id);
});

for (const durable of [false, true]) {
  test(`reads pass a running transaction, and show nothing of it${durable ? ', on disk' : ''}`, async (t) => {
    const { domain, atomic } = await started(t, { durable });
    void atomic('x', (_, { of }) =>
      of('y')
        .plain(write)
        .then(() => never),
    ).catch(String);
    await domain.advance(300);
    for (const { actors } of domain.nodes)
      t.deepEqual(await domain.until(lookAtY(actors), 500), [100, 100, 100, 100, [], 0, []]);
  });
}

test('transactions count and watch what they and others have locked', async (t) => {
  const { domain, atomic } = await started(t);
  const calls = upTo(2).map((n) =>
    atomic(`x${n}`, async (_, { of, types: [, ys], sleep }) => {
      await of(`y${n}`).add(1);
      await sleep(100);
      const found = [await ys.count(), await firstValueFrom(watch(of('y1')))];
      await sleep(100);
      return found;
    }),
  );
  for (const call of calls) t.deepEqual(await domain.until(call, 1000), [0, 100]);
});

secondTier('reads and watchers keep up with a stream of transactions', async (t) => {
  const { domain, of, atomic } = await started(t);
  let confirmed = 100;
  let isOver = false;
  const load = upTo(4).map(async (n) => {
    for (; !isOver; confirmed++) await atomic(`x${n}`, transfer('y', 1));
  });
  await domain.until(() => confirmed > 103);
  for (const { actors } of [...domain.nodes, ...domain.nodes]) {
    const least = confirmed;
    for (const state of (await domain.until(lookAtY(actors))).slice(0, 4)) t.true(Number(state) >= least);
    t.true(confirmed < least + 10);
  }
  const states = seen(watch(of('y')));
  t.true(
    await domain.until(
      of('y')
        .add(1000)
        .then((state) => Number(states.at(-1)) >= state),
    ),
  );
  isOver = true;
  await domain.until(Promise.all(load));
});
