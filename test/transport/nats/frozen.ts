/** Tests of a node that has stopped reading: the server never gets so much for it that it would hold up the others. */
import { connect } from '@nats-io/transport-node';
import test from 'ava';
import { nats } from '../../../actors/nats.js';
import { Audience, cloggedBytes, cloggedTicksMax, probeBytes } from '../../../transport/nats/audience.js';
import { openProxy } from '../../harness/proxy.js';
import { stageOf } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';
import { nodes } from '../compliance.js';
import { ringOf, under } from '../keyed.js';
import type { Listener } from '../listener.js';
import { openPair, reaching } from './pair.js';
import { startNats } from './server.js';

/** Multicasts at least so many bytes, and waits until each megabyte has arrived. */
async function pour(from: Listener, to: Listener, bytes: number): Promise<void> {
  const datagram = new Uint8Array(60_000);
  for (let sent = 0; sent < bytes; sent += 16 * datagram.length) {
    to.datagrams.length = 0;
    for (let i = 0; i < 16; i++) from.transport.multicast(datagram);
    await to.until(() => to.datagrams.length === 16);
  }
}

test('multicasts go around a frozen node, also those of a newcomer, until the server drops it', async (t) => {
  const { address: servers } = await startNats(stageOf(t));
  const proxy = await openProxy(t, servers);
  const [a, frozen] = await openPair(t, { servers }, { servers: proxy.address });
  const open = async () => (await nodes(t, under(ringOf('a'), nats({ servers })), 1, 'pair'))[0];
  const b = await open();
  await reaching(a, b);
  const spy = await connect({ servers });
  t.teardown(() => spy.close());
  let common = 0;
  spy.subscribe('*.*.all', { callback: (_, { data }) => void (common += data.length) });
  await spy.flush();
  const commonSoFar = () => spy.flush().then(() => common);

  proxy.freeze();
  await pour(a, b, cloggedBytes + 4 * probeBytes);
  await a.until(() => a.errors.some(({ message }) => message.includes(`${frozen.address} has not answered`)));
  const newcomer = await open();
  await Promise.all([reaching(newcomer, a), reaching(newcomer, b), reaching(b, newcomer)]);
  await pour(newcomer, b, 2 * probeBytes);
  t.true((await commonSoFar()) < cloggedBytes + probeBytes, `${common} bytes`);

  proxy.reset();
  await eventually(async () => {
    await pour(a, b, 1);
    return (await commonSoFar()) > cloggedBytes + probeBytes;
  }, 'one publication for all');
});

test('a node is clogged until it speaks, a probe bounces, or no server would keep it any more', (t) => {
  const ends: Record<string, (audience: Audience) => void> = {
    speaks: (audience) => audience.heard('c'),
    bounces: (audience) => audience.bounced(7),
    expires: (audience) => Array.from({ length: cloggedTicksMax + 1 }, () => audience.tick()),
  };
  for (const [name, end] of Object.entries(ends)) {
    const audience = new Audience({ probe: () => 7, announce() {}, report() {} });
    audience.members = ['c', 'silent'];
    audience.heard('c');
    audience.countCommon(cloggedBytes - probeBytes);
    audience.heard('b');
    t.is(audience.receivers, undefined);
    audience.count('c', probeBytes);
    audience.told('b');
    t.deepEqual(audience.receivers, ['silent', 'b']);
    end(audience);
    t.is(audience.receivers, undefined, name);
  }
});
