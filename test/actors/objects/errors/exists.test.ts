/** Callers, methods and watchers can tell whether an object exists. */
import test from 'ava';
import { exists, watchEntry } from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { never, nodes, seen } from '../scripted.js';
import { job, loadErrors, shopWith, startShops } from './shop.js';

const own = job((ctx) => ctx.exists);

for (const durable of [false, true])
  test(`an object exists from its first change until its removal${durable ? ', on disk' : ''}`, async (t) => {
    const { domain, at, shops } = await startShops(t, { durable });
    const shop = shops.of('k');
    const entries = seen(watchEntry(shop));
    const answers = async () => {
      const all = [...nodes.map((node) => exists(at(node).shops.of('k'))), shop.act(own), shop.transact(own)];
      return [...new Set(await domain.until(Promise.all(all))), await domain.until(shops.count())];
    };
    t.deepEqual(await answers(), [false, 0]);
    await domain.until(shop.set(1));
    await domain.until(shop.set(0));
    t.deepEqual(await answers(), [true, 1]);
    await domain.until(shop.remove());
    t.deepEqual(await answers(), [false, 0]);
    const absent = { exists: false, state: 0 };
    t.deepEqual(entries, [absent, { exists: true, state: 1 }, { exists: true, state: 0 }, absent]);
  });

test('exists follows the earlier calls of its process', async (t) => {
  const { domain, shops } = await startShops(t);
  let goOn = (): void => undefined;
  const gate = new Promise<void>((resolve) => (goOn = resolve));
  void shops.of('k').act(job((ctx) => gate.then(() => (ctx.state = 1))));
  const answer = exists(shops.of('k'));
  t.false(await domain.until(exists(shops.of('other'))));
  await domain.advance(500);
  goOn();
  t.true(await domain.until(answer));
});

test('a holder that is cut off gives no stale answer', async (t) => {
  const { domain, at, shops } = await startShops(t);
  domain.partition(['a'], ['b', 'c', 'z']);
  await domain.until(shops.of('k').set(1));
  const answer = exists(at('a').shops.of('k')).catch(() => 'failed');
  await domain.advance(1000);
  domain.heal();
  t.not(await domain.until(answer), false);
});

test('a run after a crash gets the same answer', async (t) => {
  const { domain, at, shops, coordinator } = await startShops(t);
  const answers: boolean[] = [];
  const create = job(async (ctx, _errors, node) => {
    const other = at(node).shops.of('other');
    const before = await exists(other);
    await other.set(1);
    answers.push(ctx.exists, before, await exists(other));
    if (node === coordinator) await never;
  });
  const call = shops.of('k').act(create);
  await domain.until(() => answers.length > 0);
  domain.crash(coordinator);
  await domain.until(call);
  t.deepEqual(answers, [false, false, true, false, false, true]);
});

test('of transactions that each find the other object missing, only one creates its own', async (t) => {
  const { domain, at, shops } = await startShops(t);
  const unless = (rival: string) =>
    job(async (ctx, _errors, node) => (await exists(at(node).shops.of(rival))) || (ctx.state = 1));
  await domain.until(Promise.all([shops.of('x').transact(unless('y')), shops.of('y').transact(unless('x'))]));
  t.is(await domain.until(shops.count()), 1);
});

type Shop = ReturnType<Awaited<ReturnType<typeof startShops>>['shops']['of']>;

/** Its answers alternate, from false on. */
function alternating(shopAt: (key: string, node: string) => Shop): number {
  return job(async (ctx, _errors, node) => {
    const [self, other] = [shopAt(ctx.key, node), shopAt('other', node)];
    const answers: unknown[] = [await exists(other)];
    await other.set(1);
    answers.push(await exists(other), await exists(self), await other.act(own));
    await other.remove();
    ctx.state = 1;
    return [...answers, await exists(other), await exists(self)];
  });
}

test('a transaction sees what it has created and removed', async (t) => {
  const { domain, at, shops } = await startShops(t);
  const call = shops.of('k').transact(alternating((key, node) => at(node).shops.of(key)));
  t.deepEqual(await domain.until(call), [false, true, false, true, false, true]);
  t.throws(() => exists(shops as never), { message: /the argument of exists must be the ref of an object/ });
});

test('objects under test give the same answers', async (t) => {
  const shop = shopWith(loadErrors());
  const first = testObject(shop);
  t.deepEqual([await exists(first.ref), await first.ref.act(own), first.exists], [false, false, false]);
  const call = first.ref.transact(alternating((key) => first.other(shop, key).ref));
  t.deepEqual([await exists(first.ref), await first.ref.act(own), first.exists], [true, true, true]);
  t.deepEqual(await call, [false, true, false, true, false, true]);
  t.true(await first.ref.act(job(() => exists(first.ref))));
});
