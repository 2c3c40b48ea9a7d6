/** A streamed answer stays bounded, says what its reader has missed, and keeps no client at a gateway that is cut off. */
import test, { type ExecutionContext } from 'ava';
import { eventReader } from '../../../../actors/web/client/events.js';
import { Budget, limitsIn, Share } from '../../../../actors/web/gateway/budget.js';
import type { Exchange } from '../../../../actors/web/gateway/exchange.js';
import type { GatewayLimits } from '../../../../actors/web/gateway/index.js';
import { serveFetch } from '../../../../actors/web/gateway/mounts/fetch.js';
import { Reply } from '../../../../actors/web/gateway/reply.js';
import { eventually } from '../../../harness/waiting.js';

const large = JSON.stringify(' '.repeat(1024 * 1024));

/** A reply whose response nothing reads until the test does. */
function startReply(t: ExecutionContext, given: GatewayLimits = {}, query = 'v=2') {
  const limits = limitsIn(given);
  const share = new Share(new Budget(limits), 'ann');
  let exchange!: Exchange;
  const mounted = { base: '', names: new Set(['a']), serve: (each: Exchange) => void (exchange = each), close() {} };
  const response = serveFetch(mounted, new Request(`http://own.example/a/b?${query}`));
  t.teardown(() => exchange.destroy());
  const after = (millis: number, run: () => void) => {
    const timer = setTimeout(run, millis);
    return () => clearTimeout(timer);
  };
  const env = { after, isCutOff: (): boolean => false, isOnlyDelayed: (): boolean => false };
  return { reply: new Reply({ exchange, share }, { env, limits }, true), response, exchange, share, env };
}

/** Adds each event to `told`: its name, or the kind and cursor of progress. */
async function readInto(told: string[], response: Promise<Response>): Promise<string[]> {
  const read = eventReader();
  for await (const bytes of (await response).body as AsyncIterable<Uint8Array>)
    for (const { event, id, data } of read(bytes))
      told.push(id ? `${(JSON.parse(data!) as { kind: string }).kind} ${id}` : event!);
  return told;
}

test('a quick outcome is a plain answer, and progress makes it a stream', async (t) => {
  const quick = startReply(t);
  quick.reply.expect();
  quick.reply.end('7');
  t.is(await (await quick.response).text(), '7');
  const { reply, response } = startReply(t);
  reply.value('"a"', 'c1');
  reply.end(undefined);
  t.deepEqual((await (await response).text()).split('\n\n'), [
    'event: hello\ndata: {"beat":1000}',
    'event: progress\nid: c1\ndata: {"kind":"value","value":"a"}',
    'event: result\ndata: {}',
    '',
  ]);
});

test('without v=2 a late outcome is a plain answer too', async (t) => {
  const old = startReply(t, { heartbeatMillis: 1 }, '');
  const later = startReply(t, { heartbeatMillis: 1 });
  for (const { reply } of [old, later]) reply.expect();
  await eventually(() => later.exchange.isAnswered, 'the stream');
  old.reply.end('7');
  t.is(await (await old.response).text(), '7');
});

test('a reader that does not read misses progress, and is told of the restart and the gap', async (t) => {
  const { reply, response, share } = startReply(t);
  for (let i = 1; i <= 10; i++) reply.value(large, `a${i}`);
  reply.mark('restart', 'b0');
  reply.value('1', 'b1');
  t.true(share.bytes < 5 * large.length);
  const told: string[] = [];
  const reading = readInto(told, response);
  await eventually(() => told.includes('gap b1'), 'the gap');
  reply.value('2', 'b2');
  t.is(share.bytes, 0);
  reply.end('3');
  t.deepEqual((await reading).slice(4), ['value a4', 'restart b0', 'gap b1', 'value b2', 'result']);
});

test('progress beyond bytesMax is a gap, and the result still comes', async (t) => {
  const { reply, response } = startReply(t, { bytesMax: large.length });
  for (const [index, json] of [large, '1', large].entries()) reply.value(json, `a${index}`);
  reply.end('3');
  t.deepEqual(await readInto([], response), ['hello', 'gap a0', 'value a1', 'gap a2', 'result']);
});

test('a result that can never fit is too large', async (t) => {
  for (const [bytesMax, status] of [
    [2 * large.length, 200],
    [2 * large.length - 1, 413],
  ] as const) {
    const { reply, response } = startReply(t, { bytesMax });
    reply.end(large);
    t.is((await response).status, status);
  }
});

test('an end that nobody reads is dropped after streamMillis', async (t) => {
  const streamed = startReply(t, { streamMillis: 1 });
  const plain = startReply(t, { streamMillis: 1 });
  streamed.reply.value('1', 'a');
  streamed.reply.end('2');
  plain.reply.end(large);
  await eventually(() => streamed.exchange.isClosed && plain.exchange.isClosed, 'the end of both');
  t.is(await (await streamed.response).text(), '');
  await t.throwsAsync((await plain.response).text(), { message: /cut an unread answer off/ });
});

test('a gateway that is cut off ends a streamed answer as unavailable', async (t) => {
  const { reply, response, env } = startReply(t, { heartbeatMillis: 1 });
  reply.value('1', 'a');
  env.isCutOff = () => true;
  // timers of one length run in order, so a heartbeat comes first
  setTimeout(() => reply.end('2'), 1);
  t.regex(await (await response).text(), /event: problem\ndata: .*"unavailable".*"mayHaveTakenEffect":true}\n\n$/);
});
