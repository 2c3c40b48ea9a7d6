/** A group whose name only looks like a shard's is a group like any other (rule Z1). */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref, spawnStateless } from 'nact';
import { deleteGroup } from '../../../actors/operations/cli/group-commands.js';
import type { CommandContext } from '../../../actors/operations/cli/operating.js';
import { tell } from '../../../actors/groups/host/host.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import {
  type AuthorizeRequest,
  groupRef,
  leave,
  multicast,
  read,
  readiness,
  spawnMember,
  spawnReplicated,
} from '../../../actors/index.js';
import { operatorWithin } from '../../../actors/groups/admin/admin-endpoint.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';
import { askingAt } from '../groups/admin/asking.js';

const name = 'x+1of4';
const counter = (system: Ref<never>, group = name, durable = false) =>
  spawnReplicated(system, (sum: number, n: number) => sum + n, group, { initialState: 0, durable });
const onlyX = ({ node, ...request }: AuthorizeRequest) =>
  !('group' in request) || node.name === 'a' || request.group === 'x' || 'only x';

async function started(t: ExecutionContext, options: Omit<TestDomainOptions<undefined>, 'spawn'>) {
  const domain = await testDomain({ ...options, spawn: () => undefined });
  t.teardown(() => domain.stop());
  const [a, b] = [domain.node('a').system, domain.node('b').system];
  return { domain, a, b };
}

test('a message to an actor does not overtake the multicasts before it', async (t) => {
  const { domain, a, b } = await started(t, { network: { loss: 0.2, delay: [1, 9] } });
  let [last, inbox]: [number, Ref<number>?] = [0];
  const early: number[] = [];
  const sender = spawnMember(a, (_, message: number | Ref<number>) => void (inbox ??= message as Ref<number>), name);
  const receiver = spawnMember(
    b,
    (_, message: number | Ref<number>) => void (typeof message === 'number' && (last = message)),
    name,
  );
  await domain.until(Promise.all([read(sender, String), read(receiver, String)]));
  let arrived = 0;
  dispatch(
    receiver,
    spawnStateless(b, (n: number) => void ((arrived = n) > last && early.push(n)), 'inbox'),
  );
  await domain.until(() => inbox !== undefined);
  for (let n = 1; n <= 50; n++) {
    await domain.until(multicast(sender, n, { order: 'causal' }).delivered);
    dispatch(inbox!, n);
    await domain.until(() => arrived === n);
  }
  t.deepEqual(early, []);
  t.notThrows(() => domain.check());
});

test('who may enter x may not enter it, call it or delete it', async (t) => {
  const { domain, a, b } = await started(t, { groups: { authorize: onlyX } });
  await domain.until(read(counter(a), String));
  const refusal = { message: /only x/ };
  await t.throwsAsync(domain.until(multicast(groupRef(b, name), 1).delivered), refusal);
  await t.throwsAsync(askingAt(domain, 'b')(name, 'group.delete', null), refusal);
  await t.throwsAsync(domain.until(read(counter(b), String)), refusal);
});

test('the option groups must list it', async (t) => {
  const { a } = await started(t, { groups: { groups: ['x'] } });
  t.throws(() => counter(a), { message: /add 'x\+1of4'/ });
});

test('a durable one leaves the name x free, and outlasts the deletion of x', async (t) => {
  const { domain, a } = await started(t, { groups: { directory: '/data' } });
  const kept = counter(a, name, true);
  await domain.until(multicast(kept, 7).durable);
  await domain.until(read(counter(a, 'x'), String));
  const operator = operatorWithin(hostOf(a));
  const remove = async () => {
    const context = { operator, config: await operator.domain(), ask: operator.ask.bind(operator) };
    await deleteGroup(
      { ...context, flags: { wait: 5, yes: true }, say: async () => undefined } as unknown as CommandContext,
      'x',
    );
  };
  await domain.until(remove());
  await t.throwsAsync(domain.until(remove()), { message: /has no group 'x'/ });
  t.is(await domain.until(read(kept, Number, { linearizable: true })), 7);
});

test('a real shard that asks before its placement waits, and then goes by the name of its actors', async (t) => {
  const { domain, b } = await started(t, { groups: { authorize: onlyX } });
  const host = hostOf(b);
  const settings = { kind: 'replicated', order: 'total', codec: 'any' } as const;
  const isIn = () => host.domain.value?.groups.has(name) === true;
  tell(host, { kind: 'join-group', group: name, settings, isShard: true });
  await domain.advance(1000);
  t.false(isIn());
  tell(host, { kind: 'join-group', group: 'x', settings: { ...settings, mode: 'sharded' } });
  await domain.until(isIn);
});

const sharded = (system: Ref<never>, shards = 4, durable = false) =>
  spawnSharded(system, (sum: number, n: number) => sum + n, 'x', { initialState: 0, shards, durable });
const clash = { message: /'x\+1of4' .*sharded actors 'x'.*another name/ };

test('in one process the later of a group and sharded actors with its name throws, until the other has left', async (t) => {
  const { domain, a } = await started(t, {});
  const actors = sharded(a);
  t.throws(() => counter(a), clash);
  await domain.until(actors.ready());
  await domain.until(leave(actors));
  await domain.advance(1000);
  const group = counter(a);
  t.throws(() => sharded(a), clash);
  await domain.until(multicast(groupRef(domain.node('b').system, name), 7).delivered);
  t.is(await domain.until(read(group, Number)), 7);
});

for (const durable of [false, true]) {
  test(`a group cannot join the shard of another process, with durable: ${durable}`, async (t) => {
    const { domain, a, b } = await started(t, { groups: { directory: '/data' } });
    await domain.until(sharded(a).ready());
    const group = counter(b, name, durable);
    await t.throwsAsync(domain.until(read(group, String)), clash);
    t.regex(readiness(b).reasons.join(), clash.message);
  });

  for (const shards of [4, 2]) {
    test(`${shards} shards cannot begin beside the group of another process, with durable: ${durable}`, async (t) => {
      const { domain, a, b } = await started(t, { groups: { directory: '/data' } });
      const group = counter(a, name, durable);
      await domain.until(multicast(group, 7).delivered);
      await t.throwsAsync(domain.until(sharded(b, shards, durable).ready()), clash);
      await domain.advance(3000);
      t.regex(readiness(b).reasons.join(), clash.message);
      t.is(await domain.until(read(group, Number)), 7);
    });
  }
}
