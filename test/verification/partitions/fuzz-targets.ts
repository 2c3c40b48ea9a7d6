/** The fuzz targets of partitions: the packets of components, and the states that a member brings back. */
import assert from 'node:assert/strict';
import { contains } from '../../../actors/groups/member/merging/contents.js';
import { packCarried, unpackCarried } from '../../../actors/groups/member/merging/carried.js';
import { NotDecodable } from '../../../actors/groups/errors/errors.js';
import { whose } from '../../../lib/wire/packet.js';
import type { Target } from '../fuzz/fuzz.js';
import { type Moment, momentOf, takeInAt } from '../fuzz/moments.js';
import { at, grouped, multicast, replicated, run } from '../../lib/network.js';

/** A partition into ab and cd, and its end. Has a moment for each kind of packet of the component, inside and outside of it. */
function recordPartition(): Moment[] {
  const net = grouped(['a', 'b', 'c', 'd'], {}, { ...replicated, mode: 'partitionable' });
  const minority = ['c', 'd'].map((name) => at(net, name).address);
  const found = new Map<string, Moment>();
  const healsAt = net.now + 2500;
  net.rule = (sent) => {
    if (net.now < healsAt && minority.includes(sent.from) !== minority.includes(sent.to)) return 'drop';
    const victim = [...net.members.values()].find(({ address }) => address === sent.to);
    if (!victim || whose(sent.bytes, victim.node.partition.tag) !== 'ours') return 'pass';
    for (const kind of sent.holds) {
      const key = `${kind} ${victim.node.partition.component === null}`;
      if (!found.has(key)) found.set(key, momentOf(kind, net, victim, sent));
    }
    return 'pass';
  };
  multicast(net, 'd', 'tea');
  run(net, 3000);
  assert(found.has('part true') && found.has('closing false'), [...found.keys()].join());
  return [...found.values()];
}

let moments: Moment[] | undefined;

const components: Target = {
  name: 'sides',
  shows: 'packets of a side, to a node that is about to part, is in the side, ends it, or has a quorum',
  bytesMax: 2048,
  words: [],
  seeds: () => (moments ??= recordPartition()).map(({ items }, i) => Uint8Array.of(i, ...items)),
  run(input) {
    moments ??= recordPartition();
    takeInAt(moments[(input[0] ?? 0) % moments.length]!, input.subarray(1));
  },
};

const state = { id: 'd#4 #17 9', members: ['c', 'd'], contents: new Map([['key', 3]]), chunks: [Uint8Array.of(1, 2)] };

const carried: Target = {
  name: 'carried',
  shows: 'the states of a side with their ancestry: refused, or fit for use',
  bytesMax: 1024,
  words: [],
  seeds: () => [packCarried([state]), packCarried([state, state])],
  run(input) {
    try {
      for (const { contents, members, chunks } of unpackCarried(input)) {
        assert(contains(contents, contents) && [...contents.values()].every(Number.isSafeInteger));
        assert([...members].every((name) => typeof name === 'string'));
        assert([...chunks].every((chunk) => chunk instanceof Uint8Array));
      }
    } catch (error) {
      if (!(error instanceof NotDecodable)) throw error;
    }
  },
};

/** Both targets. */
export const partitionTargets: readonly Target[] = [components, carried];
