/** An error has the same class and fields wherever its method has run, and however it has come. */
import test from 'ava';
import { defaultCodec } from '../../../../actors/storage/codec/codec.js';
import { thrownOf } from '../../../../actors/storage/codec/thrown.js';
import { refusalOf } from '../../../../actors/web/gateway/refusals.js';
import * as core from '../../../../actors/index.js';
import { anyRefs } from '../../../../actors/groups/messages/references.js';
import { ErrorCodec } from '../../../../actors/objects/model/error-codec.js';
import { errorClassesOf, errorOf, ownClasses } from '../../../../actors/objects/model/errors.js';
import * as objects from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import * as toolkit from '../../../../actors/toolkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { domainOf, never, nodes } from '../scripted.js';
import { caught, classesOf, type Errors, job, loadErrors, shopWith, startShops, throwing } from './shop.js';

const more = { at: new Date(5), skus: ['a', null], left: new Map([['a', 1n]]), text: 'é'.repeat(5000) };
const soldOut = ({ SoldOut, Declined }: Errors) => new SoldOut('tea', more, { cause: new Declined() });
const whole = ['OutOfStock SoldOut RangeError', 'no TEA', { sku: 'tea', more }, 'Declined'];
const summary = (error: Error, errors: Errors) => [
  classesOf(error, errors),
  error.message,
  { ...error },
  classesOf(error.cause, errors),
];

const local = loadErrors();
const copyOf = (error: unknown) => caught(testObject(shopWith(local)).ref.act(throwing(() => error)));

test('every caller gets the same class, and so does a unit test', async (t) => {
  const { domain, at } = await startShops(t);
  const forms: [(errors: Errors) => Error, string][] = [
    [({ OutOfStock }) => new OutOfStock('tea'), 'OutOfStock RangeError'],
    [({ SoldOut }) => new (class Gone extends SoldOut {})('tea'), 'OutOfStock SoldOut RangeError'],
    [({ Declined }) => new Declined(), 'Declined'],
    [({ Twin }) => new Twin(), 'Twin'],
    [() => Object.assign(new Error(), { name: 'Declined', $classes: 'Twin' }), ''],
    [() => Object.assign(new RangeError(), { name: 'Odd' }), 'RangeError'],
  ];
  for (const [make, expected] of forms) {
    t.is(classesOf(await copyOf(make(local)), local), expected);
    for (const { shops, errors } of nodes.map(at))
      t.is(classesOf(await domain.until(caught(shops.of('k').act(throwing(make)))), errors), expected);
  }
});

test('an error is whole after inner calls, steps, streams and receipts', async (t) => {
  const { domain, at, shops, errors } = await startShops(t);
  const [shop, fails] = [shops.of('k'), throwing(soldOut)];
  const inner = job((_ctx, _errors, node) => at(node).shops.of('other').act(fails));
  const step = job((ctx, own) => ctx.step('pay', () => Promise.reject(soldOut(own))));
  let runs = 0;
  const counted = throwing((own) => (runs++, soldOut(own)));
  const repeat = () => objects.callAs(shop, { idempotencyKey: 'one', isRepetition: true }).act(counted);
  const stream = async () => {
    for await (const item of shop.stream(fails)) t.is(item.kind, 'value');
  };
  for (const call of [() => shop.act(inner), () => shop.transact(inner), () => shop.act(step), stream, repeat, repeat])
    t.deepEqual(summary(await domain.until(caught(call())), errors), whole);
  t.is(runs, 1);
  t.deepEqual(summary(await caught(testObject(shopWith(local)).ref.act(step)), local), whole);
});

secondTier('a run after a crash gets the same errors from its journal', async (t) => {
  const { domain, at, shops, coordinator } = await startShops(t, { durable: true });
  const seen: unknown[] = [];
  let made = 0;
  const make = (own: Errors) => (made++, soldOut(own));
  const fails = throwing(make);
  const outer = job(async (ctx, own, node) => {
    const other = at(node).shops.of('other');
    const both = [await caught(other.act(fails)), await caught(ctx.step('pay', () => Promise.reject(make(own))))];
    await other.set(1);
    seen.push(...both.map((error) => summary(error, own)));
    if (node === coordinator) await never;
  });
  const call = shops.of('k').act(outer);
  await domain.until(() => seen.length > 0);
  domain.crash(coordinator);
  await domain.until(call);
  t.deepEqual([made, seen], [2, [whole, whole, whole, whole]]);
});

test('a type that does not list a class loses it for every caller, and says so once', async (t) => {
  const { domain, at } = await startShops(t);
  const fails = throwing(soldOut);
  const inner = job((_ctx, _errors, node) => at(node).shops.of('other').act(fails));
  for (const { bare, errors } of nodes.map(at))
    t.deepEqual(summary(await domain.until(caught(bare.of('k').act(inner))), errors), [
      'RangeError',
      whole[1],
      whole[2],
      '',
    ]);
  const hints = domain.log.filter((line) => line.includes('instanceof'));
  t.is(hints.length, 1);
  t.regex(String(hints), /add errors: { SoldOut } to the definition of 'bare'/);
});

test("JavaScript's and the library's classes need no list", async (t) => {
  const exported = Object.values<unknown>({ ...core, ...objects, ...toolkit, EvalError, TypeError, URIError });
  const classes = (exported as (typeof Error)[]).filter((each) => each.prototype instanceof Error);
  t.true(classes.length > 30);
  for (const each of classes) t.true((await copyOf(Reflect.construct(Error, [], each))) instanceof each, each.name);
  const several = await copyOf(new AggregateError([soldOut(local), AbortSignal.abort().reason]));
  t.true(several instanceof AggregateError);
  const [first, second] = several['errors'] as [Error, Error];
  t.deepEqual(summary(first, local), whole);
  t.true(second instanceof DOMException);
  t.like(second, { name: 'AbortError', code: 20, message: 'This operation was aborted' });
});

test('fields of any name and number are whole, and so are getters', async (t) => {
  const many = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`field${at}`, at]));
  const fields = { ...many, errors: [{ path: ['a'] }], nothing: null, text: 'x'.repeat(30_000) };
  const message = 'm'.repeat(5000);
  const copy = await copyOf(Object.assign(new local.Declined(message, { cause: { status: 402 } }), fields));
  t.deepEqual([{ ...copy }, copy.message, copy.cause], [{ ...fields, code: 'limit' }, message, { status: 402 }]);
});

test('a field that is too large or not plain costs no other, and the log names it', async (t) => {
  const { domain, shops, errors } = await startShops(t);
  const odd = { huge: ['x'.repeat(66_000)], socket: new WeakMap() };
  const error = await domain.until(caught(shops.of('k').act(throwing((own) => Object.assign(soldOut(own), odd)))));
  t.deepEqual(summary(error, errors), whole);
  for (const name of Object.keys(odd)) t.true(domain.log.some((line) => line.includes(`field SoldOut.${name}:`)));
});

test('other releases and deploys understand each other', (t) => {
  const env = { codec: defaultCodec(anyRefs), messageBytesMax: Infinity, warn: () => t.fail() };
  const newer = new ErrorCodec(env, 'shops', [local]);
  const older = new ErrorCodec(env, 'shops', [{ OutOfStock: local.OutOfStock }]);
  const [error, plain] = [soldOut(local), new TypeError('no')];
  t.like(newer.thrownOf(error), thrownOf(error) as object);
  t.deepEqual(newer.thrownOf(plain), thrownOf(plain));
  t.is(classesOf(errorOf(newer.thrownOf(error), older), local), 'OutOfStock RangeError');
  t.is(classesOf(errorOf(thrownOf(new local.Declined()), newer), local), 'Declined');
});

test('a wrong list is refused with its remedy', (t) => {
  const wrong: [unknown, RegExp][] = [
    [[local.Declined], /errors must be an object such as { OutOfStock }/],
    [{ Declined: undefined }, /errors.Declined must be a class that extends Error, not undefined/],
    [{ CallFailed: local.Twin }, /write errors: { MyCallFailed: CallFailed }/],
  ];
  for (const [errors, message] of wrong) t.throws(() => shopWith(errors as Errors), { name: 'InvalidOption', message });
});

test("the cause of a failed job has JavaScript's class", async (t) => {
  const work = () => Promise.reject(new RangeError('no'));
  const domain = await domainOf(t, { nodes: ['a'], spawn: (system) => toolkit.jobs<number>(system, 'mails', work) });
  const mails = domain.node('a').actors;
  t.true((await domain.until(caught(mails.add(1, { attempts: 1 }).done))).cause instanceof RangeError);
});

test("a client library's error takes its request nowhere, also as a cause", async (t) => {
  class RequestError extends TypeError {
    status = 502;
    request = { headers: { authorization: 'Bearer secret' } };
  }
  const outer = await copyOf(new local.Declined('no', { cause: new RequestError() }));
  for (const copy of [await copyOf(new RequestError()), outer.cause as Error])
    t.deepEqual({ ...copy }, { status: 502 });
  for (const plain of [new Error(), new TypeError()])
    t.deepEqual({ ...(await copyOf(Object.assign(plain, { ...new RequestError() }))) }, { status: 502 });
});

test('inner errors are enumerable, but no page gets them', async (t) => {
  const { ref } = testObject(shopWith(local));
  const type = { [errorClassesOf]: () => ownClasses };
  const copy = await copyOf(new AggregateError(['secret']));
  for (const each of [copy, await caught(ref.act(throwing(() => copy)))]) {
    t.deepEqual({ ...each }, { errors: ['secret'] });
    t.regex(JSON.stringify(refusalOf(type, each, [AggregateError])), /"fields":{}/);
  }
});
