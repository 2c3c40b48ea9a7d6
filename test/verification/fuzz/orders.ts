/** What an operator and a node say to each other. */
import { strictEqual } from 'node:assert/strict';
import { planText } from '../../../actors/operations/cli/force-text.js';
import { overhearPacket, Observer } from '../../../lib/inspection/observer.js';
import { planOf } from '../../../lib/inspection/operator.js';
import { instruction } from '../../../lib/inspection/force-orders.js';
import { answer } from '../../../lib/inspection/node-reports.js';
import { situationOf } from '../../../lib/inspection/situation.js';
import { Writer } from '../../../lib/wire/bytes.js';
import { Section, beginSection, endSection, tagOf, writeHeader } from '../../../lib/wire/packet.js';
import type { WireCodec } from '../../../lib/wire/schema.js';
import { type Network, at, grouped, inject, run } from '../../lib/network.js';
import type { Target } from './fuzz.js';

let running: Network | undefined;

function bytesOf<T>(codec: WireCodec<T>, value: T): Uint8Array {
  const w = new Writer();
  codec.write(w, value);
  return w.take();
}

function packetOf(kind: number, body: Uint8Array, destination: number): Uint8Array {
  const w = new Writer();
  writeHeader(w, { domain: tagOf('d'), source: 9, destination, lineage: 0, number: 0 });
  const section = beginSection(w, kind);
  w.raw(body);
  endSection(w, section);
  return w.take();
}

/** The input is an instruction to a node with a quorum, and an answer to an operator. */
export const orders: Target = {
  name: 'orders',
  shows: "an operator's orders to a node with a quorum, which force nothing, and the answers that an operator gets",
  bytesMax: 1024,
  words: [],
  seeds() {
    const situation = situationOf(at(grouped(['a']), 'a').node);
    const { id } = situation;
    const waits = [{ what: 'a quorum', who: [id], millis: 1000, groups: ['g'] }];
    return [
      bytesOf(instruction, { name: 'op', metadata: '{}', proof: 0, order: situation }),
      bytesOf(answer, { ...situation, kind: 'situation', place: 'logs', missing: [id], lost: ['g'], waits }),
    ];
  },
  run(input) {
    const net = (running ??= grouped(['a']));
    const a = at(net, 'a');
    run(net, 1);
    inject(net, a, packetOf(Section.instruction, input, a.node.options.incarnation));
    strictEqual(a.told.splice(0).filter(({ kind }) => kind === 'restart').length, 0);
    const options = { domain: 'd', name: 'op', incarnation: 7, metadata: '', isOperator: true };
    const operator = new Observer(options, 0);
    overhearPacket(operator, packetOf(Section.shown, input, 7), 'anywhere', 0);
    const plan = planOf(operator, [], 0);
    if (plan.ok) planText(plan.target);
  },
};
