/** A log says format 3 once its group has timers or sends, and format 1 as long as it has none. */
import test, { type ExecutionContext } from 'ava';
import { decodeHead } from '../../../actors/disk/format.js';
import { explain, groupRef, multicast, type ReplicatedProps } from '../../../actors/index.js';
import type { TestDomain } from '../../../actors/testkit/index.js';
import { jobs, sharedMap } from '../../../actors/toolkit/index.js';
import { drained, type Got, messagesOf, recorder, started, upTo } from '../composing/kit.js';
import { phrases } from '../../harness/phrases.js';

/** The format of each log of a group on a node's disk. */
function formatsOf(domain: TestDomain<unknown>, node: string, group: string): number[] {
  const disk = domain.disk(node);
  return disk
    .files()
    .filter((file) => file.endsWith('.log') && file.includes(`/${group}.`))
    .map((file) => decodeHead(file, Buffer.from(disk.read(file)))?.format ?? 0);
}

/** A durable source, which sends on 'send' and sets a timer on 'wait', and its durable target. */
function pair(t: ExecutionContext, nodes: number, props: ReplicatedProps<Got[], unknown> = {}) {
  return started(t, {
    nodes,
    groups: { directory: 'data' },
    spawn: (system) => ({
      source: recorder(
        system,
        'source',
        (message: unknown, ctx) => {
          if (message === 'send') ctx.send(groupRef(system, 'target'), 'sent');
          if (message === 'wait') ctx.after(600_000, 'fired');
        },
        { durable: true, ...props },
      ),
      target: recorder(system, 'target', undefined, { durable: true, ...props }),
    }),
  });
}

test('groups and tools that use neither call keep format 1', async (t) => {
  // its bytes look like a send
  const codec = { name: 'raw', encode: (bytes: unknown) => bytes as Uint8Array, decode: (bytes: Uint8Array) => bytes };
  const domain = await started(t, {
    groups: { directory: 'data' },
    spawn: (system) => ({
      list: recorder(system, 'list', undefined, { durable: true, snapshotEvery: 50, codec }),
      map: sharedMap<number>(system, 'map', { durable: true }),
      queue: jobs(system, 'queue', { durable: true }),
    }),
  });
  const { list, map, queue } = domain.node('a').actors;
  const receipts = upTo(256).map((first) => multicast(list, Uint8Array.of(first, 7, 1)).durable);
  await domain.until(Promise.all(receipts));
  await domain.until(Promise.all([map.set('brief', 1, { ttl: 100 }), queue.add('later', { delay: 100 })]));
  await domain.until(() => !map.has('brief'));
  await domain.join('d');
  await domain.advance(1000);
  for (const disk of ['a', 'd'].map((node) => domain.disk(node))) {
    const formats = disk
      .files()
      .filter((file) => file.endsWith('.log'))
      .map((file) => decodeHead(file, Buffer.from(disk.read(file)))?.format);
    t.deepEqual(formats, [1, 1, 1]);
  }
});

test('the first send raises the running logs of source and target', async (t) => {
  const domain = await pair(t, 2);
  const { source } = domain.node('a').actors;
  const formats = () => ['a', 'b'].flatMap((node) => ['source', 'target'].flatMap((g) => formatsOf(domain, node, g)));
  await domain.until(multicast(source, 'nothing').durable);
  t.deepEqual(formats(), [1, 1, 1, 1]);
  await domain.until(multicast(source, 'send').durable);
  await drained(domain, source);
  domain.losePower('a', 'b');
  t.deepEqual(formats(), [3, 3, 3, 3]);
});

test('a log says format 3 before it holds a send that the actor has not reached yet', async (t) => {
  const domain = await started(t, {
    nodes: 2,
    groups: { directory: 'data' },
    spawn: (system, name) => ({
      source: recorder(system, 'source', (_, ctx) => ctx.send(groupRef(system, 'target'), 'sent')),
      target: recorder(system, 'target', () => name === 'b' && new Promise(() => undefined), { durable: true }),
    }),
  });
  const { source, target } = domain.node('a').actors;
  await domain.until(multicast(target, 'holds b up').durable);
  multicast(source, 'send');
  await drained(domain, source);
  domain.losePower('b');
  t.deepEqual(formatsOf(domain, 'b', 'target'), [3]);
});

test('a pending timer raises the log, though no record shows it', async (t) => {
  const domain = await pair(t, 1);
  await domain.until(multicast(domain.node('a').actors.source, 'wait').durable);
  await domain.advance(100);
  domain.losePower('a');
  t.deepEqual([formatsOf(domain, 'a', 'source'), formatsOf(domain, 'a', 'target')], [[3], [1]]);
});

test('a snapshot and the state of a joiner have format 3', async (t) => {
  const domain = await pair(t, 1, { snapshotEvery: 3 });
  const { source } = domain.node('a').actors;
  for (const message of ['wait', 1, 2, 3, 4, 5, 6]) await domain.until(multicast(source, message).durable);
  await domain.join('b');
  await domain.advance(100);
  domain.losePower('a', 'b');
  t.deepEqual([formatsOf(domain, 'a', 'source'), formatsOf(domain, 'b', 'source')], [[3], [3]]);
});

test('a node that catches up raises its old log', async (t) => {
  const domain = await pair(t, 3);
  const { source, target } = domain.node('a').actors;
  await domain.until(multicast(target, 'x'.repeat(200_000)).durable);
  await domain.leave('c');
  await domain.until(multicast(source, 'send').durable);
  await drained(domain, source);
  t.deepEqual(formatsOf(domain, 'c', 'target'), [1]);
  const c = await domain.join('c');
  await domain.expectConverged();
  t.regex(domain.log.join('\n'), /'target' has read \d+ bytes of state and [1-9]\d* messages/);
  t.is((await messagesOf(domain, c.actors.target)).at(-1), 'sent');
  t.notRegex(domain.log.join('\n'), phrases('fetches the whole state'));
  t.deepEqual(formatsOf(domain, 'c', 'target'), [3]);
});

for (const [where, before] of [
  ['the first view of a group', 0],
  ['the view of a snapshot', 5],
] as const) {
  test(`a restart repeats the first send and the first timer in ${where}`, async (t) => {
    const domain = await pair(t, 1, { snapshotEvery: before || 1000 });
    const { source, target } = domain.node('a').actors;
    for (let n = 0; n < before; n++)
      await domain.until(Promise.all([source, target].map((ref) => multicast(ref, n).durable)));
    await domain.advance(100);
    for (const message of ['wait', 'send']) await domain.until(multicast(source, message).durable);
    await drained(domain, source);
    domain.losePower('a');
    const { actors } = await domain.join('a');
    await drained(domain, actors.source);
    t.like(explain(actors.source).timers, { count: 1 });
    t.deepEqual((await messagesOf(domain, actors.target)).slice(before), ['sent']);
  });
}
