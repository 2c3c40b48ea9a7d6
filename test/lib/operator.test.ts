/** An operator forces a domain on from outside: only what it has seen, only once, and only where that is needed. */
import test from 'ava';
import { incarnationOf, nameOf } from '../../lib/ids.js';
import { ask, overhearPacket, Observer } from '../../lib/inspection/observer.js';
import { giveOrder, planOf, progressOf } from '../../lib/inspection/operator.js';
import { type Situation, instruction, orderHoldsFor } from '../../lib/inspection/force-orders.js';
import { Writer } from '../../lib/wire/bytes.js';
import { Section, beginSection, endSection, tagOf, writeHeader } from '../../lib/wire/packet.js';
import { type Network, actorOf, at, crash, grouped, inject, join, run, runUntil, start } from './network.js';

const address = 'at-operator';

/** An operator who hears all nodes, whatever lies between them. */
function operatorOf(net: Network, incarnation = 7): Observer {
  const options = { domain: 'd', name: 'op', incarnation, metadata: '', isOperator: true };
  const operator = new Observer(options, net.now);
  const { rule } = net;
  net.rule = (packet) => {
    if (packet.to === address) overhearPacket(operator, packet.bytes, packet.from, net.now);
    return rule(packet);
  };
  return operator;
}

function talk(net: Network, operator: Observer, millis: number): void {
  for (const end = net.now + millis; net.now < end; run(net, 10)) {
    for (const { to, bytes } of ask(operator, net.now)) {
      for (const member of net.members.values())
        if (to === null || to === member.address) inject(net, member, bytes, address);
    }
  }
}

function planned(net: Network, operator: Observer, ...named: string[]): Situation {
  talk(net, operator, 1200);
  const plan = planOf(operator, named, net.now);
  if (!plan.ok) throw new Error(plan.why);
  return plan.target;
}

/** The packet of an order, which is not sent yet. */
function orderOf(net: Network, operator: Observer, target: Situation): Uint8Array {
  giveOrder(operator, target, net.now);
  const packet = ask(operator, net.now).find(({ to }) => to === `at-${nameOf(target.id)}`);
  operator.order = null;
  return packet?.bytes ?? new Uint8Array();
}

function isForced(net: Network, name: string): boolean {
  return at(net, name).told.some((effect) => effect.kind === 'restart' && effect.forced !== undefined);
}

function wedge(net: Network, name: string): void {
  runUntil(net, () => actorOf(at(net, name)).status === 'wedged', `${name} wedges`);
}

/** Node c, whose two fellows are dead. */
function survivor(options: Parameters<typeof grouped>[1] = {}): Network {
  const net = grouped(['a', 'b', 'c'], options);
  crash(net, 'a');
  crash(net, 'b');
  wedge(net, 'c');
  return net;
}

function refusalOf(net: Network, operator: Observer, target: Situation): string {
  const progress = progressOf(operator, target, net.now);
  return progress.kind === 'refused' ? progress.why : progress.kind;
}

test('an operator sees who would go on and what would be lost, and looking forces nothing', (t) => {
  const net = grouped(['a', 'b', 'c', 'd', 'e']);
  join(net, 'a', 'only-there');
  run(net, 500);
  for (const name of ['a', 'b', 'c']) crash(net, name);
  wedge(net, 'e');
  start(net, 'a');
  const operator = operatorOf(net);
  const target = planned(net, operator);
  t.like(target, { id: at(net, 'd').node.self, place: 'wedged', nodes: ['d', 'e'], lost: ['only-there'] });
  t.deepEqual(target.missing.map(nameOf), ['a', 'b', 'c']);
  t.like(target.waits[0], { what: 'a quorum: these cannot be heard', who: target.missing, groups: ['g'] });
  t.throws(() => planned(net, operator, 'e'), { message: /can go on are d e: name these/ });
  t.false(isForced(net, 'd'));

  giveOrder(operator, planned(net, operator, 'e', 'd'), net.now);
  talk(net, operator, 100);
  t.true(isForced(net, 'd') && isForced(net, 'e'));
});

test('a domain with a quorum refuses an operator, even at a node that is cut off', (t) => {
  const net = grouped(['a', 'b', 'c']);
  net.rule = ({ from, to }) => (from === 'at-c' || to === 'at-c' ? 'drop' : 'pass');
  wedge(net, 'c');
  const operator = operatorOf(net);
  t.throws(() => planned(net, operator), { message: /has a quorum at a#\d+, b#\d+, and goes on/ });

  const said = operator.nodes.get(at(net, 'a').node.options.incarnation)?.situation?.said as Situation;
  inject(net, at(net, 'a'), orderOf(net, operator, said), address);
  t.regex(refusalOf(net, operator, said), /goes on by itself/);
  t.false(isForced(net, 'a'));
});

test('an operator gives up no node that still answers', (t) => {
  const net = grouped(['a', 'b', 'c']);
  net.rule = () => 'drop';
  for (const name of ['a', 'b', 'c']) wedge(net, name);
  const operator = operatorOf(net);
  t.throws(() => planned(net, operator), { message: /several parts wait: a; and b; and c/ });
  t.throws(() => planned(net, operator, 'b'), { message: /a#\d+, c#\d+ still run/ });
});

test('a node ignores an order that comes late', (t) => {
  const net = survivor();
  const operator = operatorOf(net);
  const target = planned(net, operator);
  const order = orderOf(net, operator, target);
  run(net, orderHoldsFor + 1);
  inject(net, at(net, 'c'), order, address);
  t.is(refusalOf(net, operator, target), 'the order came too late');
  t.false(isForced(net, 'c'));
});

test('an order fails if more would be given up than was shown, and fails for good', (t) => {
  const net = grouped(['a', 'b', 'c', 'd', 'e']);
  for (const name of ['a', 'b', 'c']) crash(net, name);
  wedge(net, 'd');
  let isCut = false;
  net.rule = ({ from }) => (isCut && from === 'at-e' ? 'drop' : 'pass');
  const operator = operatorOf(net);
  const target = planned(net, operator);
  const order = orderOf(net, operator, target);
  const suspects = (count: number) => () => at(net, 'd').node.membership.suspects.size === count;
  isCut = true;
  runUntil(net, suspects(4), 'd misses e');
  inject(net, at(net, 'd'), order, address);
  t.regex(refusalOf(net, operator, target), /have changed/);
  isCut = false;
  runUntil(net, suspects(3), 'd hears e again');
  t.true(net.now - target.at < orderHoldsFor, 'the order is still fresh');
  inject(net, at(net, 'd'), order, address);
  t.false(isForced(net, 'd'));
});

test('of two orders and their copies a node carries out one', (t) => {
  const net = survivor();
  const [one, other] = [operatorOf(net), operatorOf(net, 8)];
  const first = planned(net, one);
  const second = planned(net, other);
  const orders = [orderOf(net, one, first), orderOf(net, other, second)];
  for (const order of [...orders, ...orders]) inject(net, at(net, 'c'), order, address);
  const logged = at(net, 'c').told.filter(
    (effect) => effect.kind === 'log' && /orders from outside/.test(effect.message),
  );
  t.is(logged.length, 1);
  t.is(refusalOf(net, one, first), 'taken');
  t.is(refusalOf(net, other, second), 'another order came first');
});

test('an order holds only for the incarnation of the node that it names', (t) => {
  const net = survivor();
  const target = planned(net, operatorOf(net));
  const orderTo = (destination: number): Uint8Array => {
    const w = new Writer();
    writeHeader(w, { domain: tagOf('d'), source: 9, destination, lineage: 0, number: 0 });
    const section = beginSection(w, Section.instruction);
    instruction.write(w, { name: 'op', metadata: '', proof: 0, order: target });
    endSection(w, section);
    return w.take();
  };
  for (const incarnation of [0, incarnationOf(target.id) - 1]) inject(net, at(net, 'c'), orderTo(incarnation), address);
  t.false(isForced(net, 'c'));
  inject(net, at(net, 'c'), orderTo(incarnationOf(target.id)), address);
  t.true(isForced(net, 'c'));
});

test('a node takes no order from an operator whom authorize refuses', (t) => {
  let isAllowed = true;
  const net = survivor({ authorize: (claim) => ('force' in claim && !isAllowed ? 'not you' : null) });
  const operator = operatorOf(net);
  const order = orderOf(net, operator, planned(net, operator));
  isAllowed = false;
  inject(net, at(net, 'c'), order, address);
  t.false(isForced(net, 'c'));
  t.throws(() => planned(net, operator), { message: /authorize refuses this command: not you/ });
});

test('where addresses can be forged, an order counts only from the address that was proven', (t) => {
  let number = 4711;
  const net = survivor({ challenge: () => number++ });
  const operator = operatorOf(net);
  const target = planned(net, operator);
  inject(net, at(net, 'c'), orderOf(net, operator, target), 'at-elsewhere');
  t.false(isForced(net, 'c'));
  giveOrder(operator, target, net.now);
  talk(net, operator, 1000);
  t.true(isForced(net, 'c'));
});
