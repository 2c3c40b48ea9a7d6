/** A joiner stops no calls to objects in memory. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { captureMap } from '../../../actors/storage/codec/captured-map.js';
import { stateEncoder } from '../../../actors/storage/codec/snapshot.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import { SnapshotWriter } from '../../../actors/storage/codec/snapshot-writer.js';
import type { LocalMember } from '../../../actors/groups/host/local-member.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { read } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { emptyShared } from '../../../actors/objects/replica/records/shard.js';
import { snapshotOfShared } from '../../../actors/objects/replica/rows/memory-snapshot.js';
import { MemoryRows } from '../../../actors/objects/replica/rows/memory.js';
import { deferred } from '../../../actors/groups/queues/deferred.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sweep } from '../../harness/tiers.js';
import { placementOf } from '../sharding/kit.js';

const textBytes = 50_000;
const keys = Array.from({ length: 16 }, (_, i) => `k${i}`);

const counter = defineObject({
  state: () => ({ count: 0, text: 'x'.repeat(textBytes) }),
  emits: 0,
  methods: {
    add(ctx): number {
      ctx.emit(ctx.state.count);
      ctx.after(3_600_000, this).add();
      return ++ctx.state.count;
    },
  },
});

/** Lets a donor take its snapshots, but send nothing until `released`. */
function holdTransfers({ transfers: { outgoing } }: LocalMember, released: Promise<void>): void {
  const set = outgoing.set.bind(outgoing);
  outgoing.set = (key, transfer) => {
    if (!transfer) return set(key, transfer);
    const next = transfer.encoder.next.bind(transfer.encoder);
    transfer.encoder.next = () => released.then(next);
    return set(key, transfer);
  };
}

/** Encoding takes no virtual time, so only its bytes show whether an actor has waited for it. */
function countEncoded(t: ExecutionContext): { bytes: number } {
  const { prototype } = SnapshotWriter;
  const take = Reflect.get(prototype, 'take');
  const encoded = { bytes: 0 };
  prototype.take = function () {
    const chunk = take.call(this);
    encoded.bytes += chunk.length;
    return chunk;
  };
  t.teardown(() => void (prototype.take = take));
  return encoded;
}

// the joiner's name decides which groups it will order and coordinate
for (const [hosts, joiner] of sweep([
  ['b', 'a'],
  ['ab', 'c'],
  ['bc', 'a'],
  ['abc', 'd'],
] as const)) {
  test.serial(`calls go on while ${joiner} waits for the objects of ${hosts}`, async (t) => {
    const spawn = (system: Ref<never>) => spawnObjects(system, counter, 'counters', { shards: 8 });
    const domain = await testDomain({ nodes: [...hosts], spawn });
    t.teardown(() => domain.stop());
    const { actors } = domain.node('b');
    const membersAt = (name: string): LocalMember[] =>
      [...hostOf(domain.node(name).system).members.values()].filter(({ group }) => group.startsWith('counters+'));
    const isWaiting = (): boolean => membersAt(joiner).some(({ phase }) => phase.kind === 'transferring');
    let count = 0;
    const callAll = async (): Promise<void> => {
      for (const node of domain.nodes) {
        const refs = keys.map((key) => node.actors.of(key));
        const from = domain.now;
        const answers = await domain.until(Promise.all(refs.map((ref) => ref.add())));
        const states = await domain.until(Promise.all(refs.map((ref) => read(ref, (state) => state.count))));
        t.deepEqual(new Set([...answers, ...states]), new Set([++count]));
        t.true(domain.now - from < 500, `${node.name} has waited ${domain.now - from} ms`);
      }
    };
    for (const shard of [0, 0, 4]) await domain.until(actors.split(shard));
    await callAll();

    const release = deferred<void>();
    const encoded = countEncoded(t);
    for (const member of [...hosts].flatMap(membersAt)) holdTransfers(member, release.promise);
    domain.start(joiner);
    await domain.until(isWaiting);
    await callAll();
    t.true(isWaiting());
    t.true(encoded.bytes < textBytes, `${encoded.bytes} bytes were encoded ahead`);

    release.resolve();
    await callAll();
    await domain.until(() => placementOf(actors)?.isSettled === true);
    t.true(encoded.bytes > textBytes);
    await domain.expectConverged();
  });
}

function bytesOf(state: unknown): string {
  const encoder = stateEncoder(state, noRefs);
  const chunks = [encoder.next()];
  while (!chunks.at(-1)?.last) chunks.push(encoder.next());
  return Buffer.concat(chunks.map(({ chunk }) => chunk)).toString('latin1');
}

test('a captured map has the bytes of a map, so older releases read it', (t) => {
  for (const length of [0, 3, 30_000]) {
    const map = new Map(Array.from({ length }, (_, n) => [`key-${n}`, { n }]));
    t.true(bytesOf(captureMap(map)) === bytesOf(map));
  }
});

test('no write to any table changes a snapshot', (t) => {
  const shared = emptyShared();
  const rows = new MemoryRows(shared);
  const tables = Object.values(rows) as { put?(...args: unknown[]): void }[];
  const write = (id: string): void => {
    rows.counters.eventCount += 1;
    rows.counters.receiptBytes += 1;
    for (const table of tables) {
      if (table === rows.events) table.put?.(rows.counters.eventCount, {});
      else if ('owners' in table) table.put?.('first', id, {});
      else table.put?.(id, {});
    }
  };
  for (const id of ['first', 'second']) {
    const before = bytesOf(shared);
    const snapshot = snapshotOfShared(shared, captureMap);
    write(id);
    t.is(bytesOf(snapshot), before);
    t.not(bytesOf(shared), before);
  }
});
