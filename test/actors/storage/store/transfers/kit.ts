/** Durable objects with more rows than their cache holds, and a tap on the messages by which rows travel. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import type { Host } from '../../../../../actors/groups/host/host.js';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { checkpointNow } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import type { Batch } from '../../../../../actors/sharding/fetching/questions.js';
import { servedTablets } from '../../../../../actors/storage/store/keeping/stored-state.js';
import type { TabletData } from '../../../../../actors/storage/store/tablet-types.js';
import { rowSize } from '../../../../../actors/storage/store/tablets/weights.js';
import type { SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import { testDomain, type TestDomainOptions } from '../../../../../actors/testkit/index.js';
import { must } from '../../../../../lib/assert.js';
import { placementOf } from '../../../sharding/kit.js';

/** An object that is one text. */
export const doc = defineObject({
  state: () => '',
  methods: {
    put: (ctx, text: string) => void (ctx.state = text),
    get: (ctx) => ctx.state,
    drop: (ctx) => ctx.remove(),
  },
});

/** The size of an object, their number, and their first group. */
export const docBytes = 4000;
export const docCount = 160;
export const group = 'docs+0of4';

/** A question or an answer as it arrives. */
export interface Arrival {
  readonly to: string;
  readonly from: string;
  readonly batch: Batch | undefined;
  /** True if the first group waits for the receiver. */
  readonly isJoining: boolean;
}

type Options = Pick<TestDomainOptions<unknown>, 'seed' | 'groups'> & { withoutEngine?: string };

/** The hosts a, b and c with all objects, and the caller z. */
export async function filled(t: ExecutionContext, { seed, groups, withoutEngine = '' }: Options = {}) {
  /** The bytes of rows that have arrived before and during joins. `delay` gives milliseconds. */
  const tap = { before: 0, joining: 0, delay: (_: Arrival): number | void => 0 };
  const listen = (host: Host, to: string): void => {
    const receive = host.shards.layers.receive.bind(host.shards.layers);
    host.shards.layers.receive = (name, from, frame) => {
      if (!name.startsWith('\0')) return receive(name, from, frame);
      const [answer] = frame as [Batch | undefined];
      const batch = answer?.changes && answer;
      const isJoining = host.members.get(group)?.phase.kind === 'transferring';
      for (const [key, [value]] of batch?.changes ?? []) tap[isJoining ? 'joining' : 'before'] += rowSize(key, value);
      host.runtime.after(tap.delay({ to, from: from.charAt(0), batch, isJoining }) ?? 0, () =>
        receive(name, from, frame),
      );
    };
  };
  const spawn = (system: Ref<never>, name: string) => {
    listen(hostOf(system), name);
    return spawnObjects(system, doc, 'docs', { durable: true, shards: 4, replica: name !== 'z' });
  };
  const limits = { cacheBytesMax: 400_000, messageBytesMax: 300_000 };
  const domain = await testDomain({
    nodes: [...'abcz'],
    seed,
    spawn,
    groups: { directory: '/data', limits, ...groups },
  });
  t.teardown(() => domain.stop());
  for (const name of withoutEngine) (domain.disk(name) as SimulatedDisk).hasEngine = false;
  const model = new Map<string, string>();
  const docs = () => domain.node('z').actors;
  const host = (name: string): Host => hostOf(domain.node(name).system);
  const tablets = (name: string): TabletData[] =>
    [...host(name).members.keys()].sort().flatMap((each) => servedTablets(host(name).members.get(each)?.replica.state));
  let writes = 0;
  /** Replaces the first objects, or removes them. */
  const write = async (count: number, how: 'put' | 'drop' = 'put'): Promise<void> => {
    const calls = Array.from({ length: count }, (_, i) => {
      const text = how === 'put' ? String(++writes).padEnd(docBytes, '.') : '';
      model.set(`k${i}`, text);
      return how === 'put' ? docs().of(`k${i}`).put(text) : docs().of(`k${i}`).drop();
    });
    await Promise.all(calls);
  };
  const settled = async (): Promise<void> => {
    const isHeld = ({ name }: { name: string }): boolean => name === 'z' || tablets(name).length === 4;
    await domain.until(() => placementOf(docs())?.isSettled === true && domain.nodes.every(isHeld));
    await domain.expectConverged();
  };
  const rowsAt = (name: string): Promise<unknown> => {
    const frozen = tablets(name).map((data) => host(name).shards.tablets.open(data).freeze());
    return Promise.all(frozen.map((each) => each.rows({ from: '' }, 1e4).finally(() => each.close())));
  };
  /** All hosts have the same rows, the objects are right, and nothing is held any more. */
  const expectWhole = async (): Promise<void> => {
    await settled();
    const hosts = domain.nodes.map(({ name }) => name).filter((name) => name !== 'z');
    const rows = await domain.until(Promise.all(hosts.map(rowsAt)));
    t.is(new Set(rows.map((each) => JSON.stringify(each))).size, 1);
    const texts = await domain.until(Promise.all([...model.keys()].map((key) => docs().of(key).get())));
    t.true(texts.join() === [...model.values()].join());
    t.deepEqual(
      hosts.flatMap((name) => host(name).disk?.stores.held),
      [],
    );
  };
  await domain.until(write(docCount));
  await settled();
  await domain.advance(1200);
  for (const name of 'abc') await domain.until(checkpointNow(must(host(name).members.get(group), 'a member')));
  await domain.advance(100);
  return { domain, tap, docs, host, tablets, write, settled, expectWhole };
}
