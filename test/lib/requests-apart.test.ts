/** A node keeps its requests to each group apart. */
import test from 'ava';
import { askAgainDelay, requestsMax } from '../../lib/limits.js';
import { act, actorOf, at, grouped, multicastEvent, type Network, run, runUntil, start } from './network.js';
import { addRequest } from '../../lib/state/asks.js';
import type { NodeEvent } from '../../lib/events.js';
import { scan } from '../../lib/group/arriving.js';
import { activateView } from '../../lib/group/flush.js';
import { eachOf } from '../../lib/multicasts/deliveries.js';
import { lastOf, slice } from '../../lib/multicasts/record.js';
import { ready, step } from '../../lib/node/node.js';

/** The member a of the group g, and the client k. */
function served(): Network {
  const net = grouped(['a']);
  start(net, 'k');
  runUntil(net, () => at(net, 'k').node.domain?.nodes.length === 2, 'k is in the domain');
  return net;
}

function request(net: Network, group: string, number: number, timeout = 5000): void {
  const payload = new TextEncoder().encode(`request ${number}`);
  act(net, at(net, 'k'), { kind: 'request', group, number, payload, replies: 0, until: net.now + timeout });
}

function outcomeOf(net: Network, number: number): string | undefined {
  const ends = at(net, 'k').told.flatMap((each) => (each.kind === 'answered' && each.number === number ? each : []));
  return ends.map(({ outcome, maybeDone }) => (outcome === 'ok' ? outcome : `${outcome} ${maybeDone}`))[0];
}

test('a group that does not answer holds up no request to another', (t) => {
  const net = served();
  request(net, 'absent', 1);
  request(net, 'g', 1 + requestsMax);
  run(net, 100);
  t.deepEqual([outcomeOf(net, 1), outcomeOf(net, 1 + requestsMax)], [undefined, 'ok']);
});

test('a request far above the lowest of its group waits until that has ended', (t) => {
  const net = served();
  request(net, 'g', 1);
  run(net, 100);
  request(net, 'g', 2);
  request(net, 'g', 2 + requestsMax);
  t.is(at(net, 'k').node.asks.open.get(2 + requestsMax)?.contact, null);
  run(net, 100);
  t.deepEqual([outcomeOf(net, 2), outcomeOf(net, 2 + requestsMax)], ['ok', 'ok']);
});

test('the pause after a refusal is short at first, and grows', (t) => {
  const net = served();
  actorOf(at(net, 'a')).refuses = { why: 'busy', again: true };
  request(net, 'g', 1);
  const triesAfter = (millis: number): number => {
    run(net, millis);
    return at(net, 'k').node.asks.contacts.get('g')?.refusals ?? 0;
  };
  const early = triesAfter(askAgainDelay - 1);
  t.true(early >= 3, `${early} tries`);
  const late = triesAfter(20 * askAgainDelay) - early;
  t.true(late >= 15 && late <= 22, `${late} tries`);
});

test('a node stops waiting for one group, and says whether each request may have arrived', (t) => {
  const net = served();
  actorOf(at(net, 'a')).refuses = 'later';
  request(net, 'g', 1);
  request(net, 'absent', 2);
  run(net, 20);
  act(net, at(net, 'k'), { kind: 'abandon', group: 'absent', why: 'lost' });
  run(net, 1);
  t.deepEqual([outcomeOf(net, 1), outcomeOf(net, 2)], [undefined, 'refused false']);
  act(net, at(net, 'k'), { kind: 'abandon', group: 'g', why: 'lost' });
  run(net, 1);
  t.is(outcomeOf(net, 1), 'failed true');
});

test('R4: a request without a reply does not keep members from forgetting', (t) => {
  const net = served();
  const heard: number[] = [];
  const { node } = at(net, 'k');
  request(net, 'g', 1);
  const first = node.asks.open.get(1)!;
  run(net, 100);
  // delivered, and still open
  addRequest(node.asks, { ...first, replies: 1 });
  const { held } = node.links.get(at(net, 'a').node.self)!.p2pMessages;
  const push = held.push.bind(held);
  held.push = (item) => {
    const message = item.p2pMessage.kind === 'batches' ? item.p2pMessage.batches[0]?.first : item.p2pMessage;
    if (message?.kind === 'request') heard.push(message.lowest);
    push(item);
  };
  for (const number of [2, requestsMax + 10]) {
    request(net, 'g', number);
    run(net, 100);
  }
  t.deepEqual(heard, [1, 11]);
});

test('R10: the rest of a batch has its head, although it comes apart from it', (t) => {
  const net = grouped(['a', 'b']);
  const [a, b] = [at(net, 'a'), at(net, 'b')];
  for (const number of [7, 8, 9]) {
    const event = { ...multicastEvent(a, 'x', { uniform: true }), ask: { number, replies: 1, until: Infinity } };
    step(a.node, event, net.now);
  }
  ready(a.node, net.now);
  const { rank, streams } = a.node.groups.get('g')!.current!;
  const chunk = streams[rank]!.chunks.last!;
  const group = b.node.groups.get('g')!;
  if (group.current?.isQuiet) activateView(b.node, group);
  for (let seqno = chunk.first; seqno <= lastOf(chunk); seqno++)
    scan(b.node, group, group.current!, rank, slice(chunk, seqno, seqno));
  t.deepEqual(
    [...group.current!.streams[rank]!.pending].map(({ request }) => request?.number),
    [7, 8, 9],
  );
});

test('R10: new requests behind a repeated one in a batch take effect', (t) => {
  const net = grouped(['a']);
  const a = at(net, 'a');
  const head = { client: a.node.self, lowest: 1, wantsReply: false, wantsOne: false, isVoid: false, repeated: false };
  const contact = a.node.groups.get('g')!.joined;
  const verdictsOn = (...numbers: number[]) => {
    for (const number of numbers)
      step(a.node, { ...multicastEvent(a, 'x'), request: { ...head, number, contact } } as NodeEvent, net.now);
    const items = ready(a.node, net.now).flatMap((effect) => (effect.kind === 'deliver' ? effect.items : []));
    return items
      .flatMap((item) => (item.kind === 'deliveries' ? eachOf(item) : []))
      .map(({ request }) => request?.repeated);
  };
  t.deepEqual(verdictsOn(1, 2), [false, false]);
  t.deepEqual(verdictsOn(1, 2, 3), [true, true, false]);
  t.deepEqual(verdictsOn(3), [true]);
});
