/** What a page learns of a method's error, and of an object that does not exist. */
import { createServer } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { connect, GatewayError } from '../../../../actors/web/client/index.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { spawnObjects } from '../../../../actors/objects/index.js';
import { eventually } from '../../../harness/waiting.js';
import { caught, classesOf, loadErrors, shopWith, throwing } from '../../objects/errors/shop.js';
import { ask } from './asking.js';
import { listening, startSite } from './site.js';

async function started(t: ExecutionContext) {
  const [{ system }] = await startSite(t);
  const [ofServer, errors] = [loadErrors(), loadErrors()];
  const shops = spawnObjects(system, shopWith(ofServer), 'shops', { shards: 1 });
  const listed = { input: [z.number()], errors: [ofServer.OutOfStock, ofServer.Twin] } as const;
  const exposed = expose(shops, {
    watch: (state, _user, _key, exists) => (exists ? state : null),
    methods: { act: listed, stream: listed, transact: { input: [z.number()], errors: ['Declined'] } },
  });
  const whole = expose(shops, { errors: true, methods: { act: { input: [z.number()], errors: ['Declined'] } } });
  const api = gateway(system, { authenticate: 'public', expose: { shops: exposed, whole } });
  const url = `${await listening(t, createServer(api))}/api`;
  const shopFor = (known?: Partial<typeof errors>) => {
    const client = connect<typeof api>(url, { errors: known });
    t.teardown(() => client.close());
    return client.shops.of('k');
  };
  const textOf = async (method: string, job: number, name = 'shops') =>
    (await ask(`${url}/${name}/${method}?key=k`, { body: `[${job}]` })).text;
  return { shops, errors, shopFor, textOf };
}

test('a page gets the class and the fields of a listed error', async (t) => {
  const { errors, shopFor } = await started(t);
  const fails = throwing(({ SoldOut }) => new SoldOut('tea', new Set([1n])));
  const fields = { sku: 'tea', more: ['1'] };
  for (const method of ['act', 'stream'] as const) {
    const error = await caught(shopFor(errors)[method](fails));
    t.is(classesOf(error, errors), 'OutOfStock SoldOut RangeError');
    t.like(error, { ...fields, message: 'no TEA', code: 'refused' });
  }
  t.is(classesOf(await caught(shopFor({ OutOfStock: errors.OutOfStock }).act(fails)), errors), 'OutOfStock RangeError');
  t.like(await t.throwsAsync(shopFor().act(fails), { instanceOf: GatewayError }), { fields });
  t.throws(() => shopFor([errors.Twin] as never), { message: /errors must be an object/ });
});

test('only a listed class releases fields, and none a stack or a cause', async (t) => {
  const { shops, errors, textOf } = await started(t);
  const secret = new Error('secret');
  for (const cause of [secret, 'secret', { secret: 1 }]) {
    const fails = throwing(({ Twin }) =>
      Object.assign(new Twin('no'), { cause, errors: [secret, { secret }], inner: secret }),
    );
    const text = await textOf('act', fails);
    t.regex(text, /"classes":\["Twin"\],"fields":{}/);
    t.notRegex(text, /secret|\.js/);
  }
  const declined = throwing(({ Declined }) => new Declined(`${'x'.repeat(1000)} secret`));
  t.like(JSON.parse(await textOf('act', declined)), { code: 'failed' });
  const byName = await textOf('transact', declined);
  t.like(JSON.parse(byName), { code: 'refused', name: 'Declined' });
  t.notRegex(byName, /secret|limit|fields|classes/);
  t.throws(() => expose(shops, { methods: { remove: { input: [], errors: [errors.Declined] } } }), {
    message: /add errors: { Declined } to the objects' definition/,
  });
});

test("one word releases the classes of a type's list, and no others", async (t) => {
  const { shops, textOf } = await started(t);
  const problemOf = async (job: number): Promise<unknown> => JSON.parse(await textOf('act', job, 'whole'));
  t.like(await problemOf(throwing(({ SoldOut }) => new SoldOut('tea', new Set()))), { fields: { sku: 'tea' } });
  t.like(await problemOf(throwing(({ Declined }) => new Declined('no'))), { code: 'refused', name: 'Declined' });
  t.like(await problemOf(throwing(() => new RangeError('secret'))), { code: 'failed' });
  t.throws(() => expose(shops, { errors: ['Twin'] as never, watch: () => 0 }), { message: /errors of expose must be/ });
});

test('a page can tell that an object does not exist, or no longer', async (t) => {
  const { shops, shopFor } = await started(t);
  const shop = shopFor();
  let last: number | null | undefined;
  shop.watch((view) => (last = view));
  const shows = async (view: number | null) => {
    t.is(await shop.read(), view);
    await eventually(() => last === view, `the view ${String(view)}`);
  };
  await shows(null);
  await shops.of('k').set(1);
  await shops.of('k').set(0);
  await shows(0);
  await shops.of('k').remove();
  await shows(null);
});
