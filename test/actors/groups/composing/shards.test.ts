/** Rules M13 and M14, one at a time. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { internal, kindClose, kindOpen, kindSent } from '../../../../actors/storage/codec/internal.js';
import { packInquiry } from '../../../../actors/storage/codec/precedents.js';
import { packBatch, packHeader } from '../../../../actors/storage/codec/send-batch.js';
import { encodeValue } from '../../../../actors/storage/codec/values.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { chainOf } from '../../../../actors/groups/host/replica/system-state.js';
import { groupRef, GroupFull, multicast, read } from '../../../../actors/index.js';
import { sendsOf } from '../../../../actors/groups/member/composing/describing.js';
import { relayRequest } from '../../../../actors/groups/member/composing/transmitting.js';
import { isCongested } from '../../../../actors/groups/messages/backpressure.js';
import { answerInquiry } from '../../../../actors/groups/messages/batch-admission.js';
import { send, sendInMembership } from '../../../../actors/groups/messages/sending.js';
import { type KeyedContext, type ShardedProps, spawnSharded } from '../../../../actors/sharding/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { keysUpTo } from '../../sharding/kit.js';
import { messagesOf, recorder, started, upTo } from './kit.js';

/** An actor keeps a number. For a list it sends these numbers to keys or groups. */
type Message = number | 'flood' | 'heavy' | Uint8Array | readonly (readonly [to: string, number: number])[];

/** Three such sends make callers wait. */
const heavyBytes = 3_000_000;
/** So many are a backlog for a group of four shards. */
const heavyCount = 12;

function spawnType(system: Ref<never>, props: ShardedProps<number[]>) {
  const f = (got: number[], message: Message, ctx: KeyedContext<Message>): number[] => {
    if (typeof message === 'number') return [...got, message];
    if (message instanceof Uint8Array) return [...got, message.length];
    if (message === 'heavy') {
      for (let i = 0; i < heavyCount; i++) ctx.send(type.of(ctx.key), new Uint8Array(heavyBytes));
      return got;
    }
    if (message === 'flood') for (;;) ctx.send(groupRef(system, 'absent'), new Uint8Array(4_000_000));
    for (const [to, number] of message) ctx.send(to.startsWith('k') ? type.of(to) : groupRef(system, to), number);
    return got;
  };
  const type = spawnSharded(system, f, 'it', {
    initialState: [],
    shards: 4,
    packed: true,
    immutable: true,
    compare: false,
    durable: false,
    ...props,
  });
  return type;
}

async function opened(t: ExecutionContext, props: ShardedProps<number[]> = {}, nodes = 1) {
  const spawn = (system: Ref<never>, node: string) => spawnType(system, { replica: node !== 'c', ...props });
  const domain = await started(t, { nodes, spawn, groups: { directory: '/data' } });
  const type = () => domain.nodes.at(-1)!.actors;
  await domain.until(type().ready());
  const key = (shard: number) => keysUpTo(99).find((each) => type().shardOf(each) === shard)!;
  return {
    domain,
    type,
    key,
    member: (first: number) =>
      domain.nodes.flatMap(({ system }) => hostOf(system).members.get(`it+${first}of4`) ?? [])[0]!,
    tell: (shard: number, message: Message) => domain.until(multicast(type().of(key(shard)), message).delivered),
    got: (shard: number) => domain.until(read(type().of(key(shard)), (all) => all)),
    split: (shard: number) => domain.until(type().split(shard)),
  };
}

const header = { source: 'test', epoch: 'e', isDurable: false, floor: 0, first: 1, count: 2 };

test.serial('M13: a split cuts a batch, and the new group counts on from there', async (t) => {
  const { domain, member, key, got } = await opened(t);
  const pass = (first: number, between?: () => unknown): void => {
    sendInMembership(member(first), internal(kindOpen, packHeader({ ...header, part: 3 - first })));
    sendInMembership(member(first), internal(kindSent, encodeValue([key(3), 1])));
    between?.();
    sendInMembership(member(first), internal(kindSent, encodeValue([key(3), 2])));
    sendInMembership(member(first), internal(kindClose, new Uint8Array(0)));
  };
  const kept = () => [member(0).replica.systemState?.cursors.size, member(0).replica.systemState?.counters.size];
  pass(0, () => send(member(0), [null, 'split', 2], 'total', true));
  await domain.advance(1000);
  t.deepEqual([await got(3), kept()], [[1], [0, 0]]);
  pass(0);
  pass(2);
  await domain.advance(100);
  t.deepEqual(
    [await got(3), kept()],
    [
      [1, 2],
      [0, 0],
    ],
  );
});

test.serial('M13: a group gives no number for a shard that has left, or that it never had', async (t) => {
  for (const packed of [true, false]) {
    const { domain, member } = await opened(t, { packed }, 2);
    await domain.untilAtRest();
    const empty = packBatch({ ...header, count: 0, part: 3, origin: 'f' });
    const reply = new Promise((resolve) =>
      relayRequest(member(0), 'it+0of4', empty, ({ outcome }, [taken]) => resolve([outcome, taken])),
    );
    send(member(0), [null, 'split', 2], 'total', true);
    t.deepEqual(await domain.until(reply), [packed ? 'ok' : 'refused', undefined]);
  }
});

test.serial('M13: the shards of a group share a batch, and a full one holds up no other', async (t) => {
  const { domain, member, key, tell, got } = await opened(t);
  const shards = [0, 1, 2, 3];
  const toAll = async (number: number) => {
    await tell(
      0,
      shards.map((shard) => [key(shard), number]),
    );
    await domain.advance(1000);
  };
  await toAll(1);
  t.is([...member(0).replica.systemState!.cursors.values()].flatMap(chainOf).length, 4);
  let full = '';
  const accept = ({ message: [to, given] }: { message: unknown[] }): true => {
    if (to === full && typeof given === 'number') throw new GroupFull('it', 0, 0);
    return true;
  };
  Object.assign(member(0).behavior, { accept });
  for (const blocked of [0, 1]) {
    full = key(blocked);
    await toAll(2 + blocked);
    for (const shard of shards) t.deepEqual(await got(shard), upTo(blocked + (shard === blocked ? 1 : 2)));
  }
  full = '';
  await domain.expectConverged();
  t.deepEqual(await got(1), upTo(3));
});

test.serial('M13: a contact with a short queue passes a shared batch on in parts', async (t) => {
  const { domain, member, key, tell, got } = await opened(t);
  Object.assign(member(0).props, { queueLengthMax: 16 });
  await tell(
    0,
    upTo(20).flatMap((number) => [0, 1, 2, 3].map((shard) => [key(shard), number] as const)),
  );
  await domain.expectConverged();
  for (const shard of [0, 1, 2, 3]) t.deepEqual(await got(shard), upTo(20));
});

secondTier.serial('M13: a failed message follows its key', async (t) => {
  const { member, tell, split } = await opened(t);
  for (const shard of [1, 2, 3]) await tell(shard, 'flood');
  await split(0);
  t.deepEqual(
    [0, 2].map((first) => member(first).replica.failed?.messages.size),
    [1, 2],
  );
});

for (const snapshotEvery of [1, 1e6])
  test.serial(
    `M14: sends wait for two ancestors through a restart, with a snapshot every ${snapshotEvery}`,
    async (t) => {
      const { domain, member, key, tell, got, split } = await opened(t, { durable: true, snapshotEvery });
      for (const number of upTo(3)) {
        await tell(3, [
          ['late', number],
          [key(1), number],
        ]);
        if (number < 3) await split(3);
      }
      await domain.expectConverged();
      t.deepEqual(await got(1), upTo(3), 'an absent target holds up no other');
      domain.crash('a');
      const { system } = await domain.join('a');
      let isFull = true;
      const accept = ({ message }: { message: unknown }): true => {
        if (isFull && message === 1) throw new GroupFull('late', 0, 0);
        return true;
      };
      const late = recorder(system, 'late', undefined, { accept });
      await domain.advance(3000);
      t.deepEqual(await messagesOf(domain, late), []);
      t.like(sendsOf(member(3)), [{ why: "they follow the sends that 'it+0of4' made before it split" }]);
      isFull = false;
      await tell(3, [[key(1), 4]]);
      await domain.expectConverged();
      t.deepEqual([await messagesOf(domain, late), await got(1)], [upTo(3), upTo(4)]);
      t.is(member(3).replica.systemState?.precedents.size, 0);
    },
  );

test.serial('M14: only a replica that has applied the split answers', async (t) => {
  const { member, split } = await opened(t);
  const inquiry = packInquiry({ part: 2, precedents: [['late', 'it+0of4', 'e', 1]] });
  t.regex(answerInquiry(member(0).replica.systemState, inquiry), /has not applied the split/);
  await split(0);
  t.is(answerInquiry(member(0).replica.systemState, inquiry), '1');
});

test.serial('M14: a lost ancestor holds sends up until it is given up', async (t) => {
  const { domain, type, member, tell, split } = await opened(t, { replicas: 1, waitForHolders: true }, 3);
  await tell(3, [['late', 1]]);
  await split(0);
  await domain.until(() => member(0).host !== member(2).host);
  await domain.untilAtRest();
  await tell(3, [['late', 2]]);
  domain.crash(domain.nodes.find(({ system }) => hostOf(system) === member(0).host)!);
  const late = recorder(domain.node('c').system, 'late');
  await domain.advance(15_000);
  t.deepEqual(await messagesOf(domain, late), []);
  t.regex(sendsOf(member(2))[0]?.why ?? '', /that group is lost/);
  await domain.until(type().giveUp(0));
  await domain.expectConverged();
  t.deepEqual(await messagesOf(domain, late), [2]);
});

test.serial(
  'M13: a source without the type finds its shards in a split, and passes all on before it leaves',
  async (t) => {
    const spawn = (system: Ref<never>, node: string) => (node === 'c' ? undefined : spawnType(system, {}));
    const domain = await started(t, { nodes: 3, spawn });
    const type = domain.node('a').actors!;
    const pass = (refs: Ref<number>[], ctx: KeyedContext<unknown>) => {
      for (const number of upTo(3)) for (const ref of refs) ctx.send(ref, number);
    };
    await messagesOf(domain, recorder(domain.node('c').system, 'source', pass as never));
    await domain.untilAtRest();
    const refs = keysUpTo(12).map((key) => type.of(key));
    const split = type.split(0);
    await domain.until(multicast(groupRef(domain.node('a').system, 'source'), refs).delivered);
    await domain.leave('c');
    await domain.until(split);
    for (const ref of refs) t.deepEqual(await domain.until(read(ref, (all) => all)), upTo(3));
  },
);

secondTier.serial('M11: a backlog for its own shards holds back the callers of a group, and then clears', async (t) => {
  const { domain, member, tell, got } = await opened(t);
  let isFull = true;
  const accept = ({ message: [, given] }: { message: unknown[] }): true => {
    if (isFull && given instanceof Uint8Array) throw new GroupFull('it', 0, 0);
    return true;
  };
  Object.assign(member(0).behavior, { accept });
  await tell(3, 'heavy');
  await domain.until(() => isCongested(member(0)));
  isFull = false;
  await tell(2, 1);
  await domain.expectConverged();
  t.deepEqual([await got(2), await got(3)], [[1], Array.from({ length: heavyCount }, () => heavyBytes)]);
});

secondTier.serial('M13: a new group that is given up takes the sends from there on', async (t) => {
  const { domain, type, member, key, tell, got, split } = await opened(t, { replicas: 1, waitForHolders: true }, 3);
  await tell(0, [[key(3), 1]]);
  await domain.untilAtRest();
  await split(0);
  await domain.until(() => member(0).host !== member(2).host);
  await domain.untilAtRest();
  domain.crash(domain.nodes.find(({ system }) => hostOf(system) === member(2).host)!);
  await domain.advance(15_000);
  await tell(0, [[key(3), 2]]);
  await domain.until(type().giveUp(3));
  await domain.expectConverged();
  t.deepEqual(await got(3), [2]);
});
