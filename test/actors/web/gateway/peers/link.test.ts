/** The link between two gateways, with packets that the test carries. */
import test from 'ava';
import { Link, type Packet } from '../../../../../actors/web/gateway/peers/link.js';

function linkEnd() {
  const timers = new Set<() => void>();
  const posted: Packet[] = [];
  const after = (_millis: number, run: () => void) => {
    timers.add(run);
    return () => void timers.delete(run);
  };
  const link = new Link(
    { after },
    () => undefined,
    (packet) => posted.push(packet),
  );
  const flush = (): Packet[] => {
    link.flush();
    return posted.splice(0);
  };
  return { link, flush, expire: () => timers.forEach((run) => run()) };
}

test('a link repeats what is lost, delivers it once, and coalesces what waits', (t) => {
  const a = linkEnd();
  const b = linkEnd();
  const carry = () => a.flush().flatMap((packet) => b.link.receive(packet));
  a.link.send(['done', 1]);
  t.is(a.flush().length, 1);
  for (const n of [2, 3]) a.link.send(['done', n], 'key');
  t.deepEqual(carry(), []);
  a.expire();
  t.deepEqual(carry(), [['done', 1]]);
  t.is(b.flush().length, 1);
  a.expire();
  t.deepEqual(carry(), []);
  for (const packet of b.flush()) a.link.receive(packet);
  t.deepEqual(carry(), [['done', 3]]);
});
