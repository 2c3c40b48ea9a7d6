/** The copy that a member keeps when its node's incarnation ends applies each request once (H3). */
import test from 'ava';
import { keepCopy } from '../../lib/node/former.js';
import { actorOf, ask, at, crash, grouped, run, runUntil, start } from './network.js';

test('a request that comes again among the undelivered multicasts of a copy is marked as repeated', (t) => {
  const names = ['a', 'b', 'c'];
  const net = grouped(names);
  start(net, 'k');
  runUntil(net, () => at(net, 'k').node.domain?.nodes.length === 4, 'k is in the domain');
  // the client hears nothing of the first delivery, so it asks again when its contact has died
  net.rule = ({ holds, to }) => (holds.includes('link') && to === 'at-k' ? 'drop' : 'pass');
  ask(net, 'k', 'how', { replies: 1, timeout: 60_000 });
  const [request] = at(net, 'k').node.asks.open.values();
  const contact = request?.contact?.node.split('#')[0] ?? '';
  runUntil(net, () => names.every((name) => actorOf(at(net, name)).deliveries.length === 1), 'all have delivered it');
  crash(net, contact);
  // the second multicast of the request reaches nobody, and so stays undelivered at its sender
  net.rule = ({ holds, to }) => (holds.includes('data') || (holds.includes('link') && to === 'at-k') ? 'drop' : 'pass');
  runUntil(net, () => ![undefined, contact].includes(request?.contact?.node.split('#')[0]), 'k asks another', 8000);
  run(net, 50);
  const { node } = at(net, request?.contact?.node.split('#')[0] ?? '');
  const group = node.groups.get('g')!;
  keepCopy(node, group);
  const rest = group.items.flatMap((item) => (item.kind === 'rest' ? item.deliveries : []));
  t.deepEqual(
    rest.map((item) => item.request?.repeated),
    [true],
  );
});
