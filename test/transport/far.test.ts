/** The handshake of a TCP mesh takes several round trips. A node waits for a far seed, and bootstraps nothing meanwhile. */
import test from 'ava';
import { tcp } from '../../transport/tcp/tcp.js';
import { freePort } from '../harness/ports.js';
import { openProxy } from '../harness/proxy.js';
import { freshDomain } from './compliance.js';
import { ringOf, under } from './keyed.js';
import { bytesOf, listen } from './listener.js';

test('a far seed counts as somebody until it speaks, though the handshake takes more than two seconds', async (t) => {
  const domain = freshDomain();
  const ring = ringOf('far');
  const at = `127.0.0.1:${await freePort()}`;
  const proxy = await openProxy(t, at, () => 520);
  const seed = await listen(under(ring, tcp({ listen: at, advertise: proxy.address })), domain);
  t.teardown(() => seed.transport.close());
  const joiner = await listen(under(ring, tcp({ seeds: [proxy.address] })), domain);
  t.teardown(() => joiner.transport.close());
  const sights = new Set<unknown>();
  const timer = setInterval(() => {
    seed.transport.multicast(bytesOf('here'));
    if (joiner.datagrams.length === 0) sights.add(joiner.transport.look?.());
  }, 50);
  t.teardown(() => clearInterval(timer));
  await joiner.until(() => joiner.datagrams.length > 0);
  t.deepEqual([...sights], ['somebody']);
  t.is(joiner.transport.look?.(), 'nobody');
});

test('a mesh tells of a message that is still arriving', async (t) => {
  const domain = freshDomain();
  const at = `127.0.0.1:${await freePort()}`;
  const proxy = await openProxy(t, at, () => 100);
  const parts = new Set<string>();
  const open = tcp({ listen: at, advertise: proxy.address });
  const a = await listen(
    (name, handlers, ...rest) => open(name, { ...handlers, arriving: (from) => parts.add(from) }, ...rest),
    domain,
  );
  t.teardown(() => a.transport.close());
  const b = await listen(tcp({ seeds: [proxy.address] }), domain);
  t.teardown(() => b.transport.close());
  b.transport.unicast(proxy.address, bytesOf('first'));
  await a.until(() => a.datagrams.length > 0);
  t.is(parts.size, 0);
  b.transport.stream(proxy.address, new Uint8Array(1_000_000));
  await a.until(() => a.messages.length > 0);
  t.deepEqual([...parts], [b.transport.address]);
});
