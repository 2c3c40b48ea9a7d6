/** The sends from a copy's backup run once and in order, and new deadlines do not wait (rule P20). */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { pendingLines } from '../../../../actors/operations/cli/disk-effects.js';
import { packInquiry } from '../../../../actors/storage/codec/precedents.js';
import { memberOf } from '../../../../actors/groups/host/registry.js';
import { SystemState } from '../../../../actors/groups/host/replica/system-state.js';
import { read, spawnReplicated } from '../../../../actors/index.js';
import { answerInquiry } from '../../../../actors/groups/messages/batch-admission.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { SendLog } from '../../../../actors/groups/queues/send-log.js';
import { type TestDomain, testDomain } from '../../../../actors/testkit/index.js';
import { epochsKept } from '../../../../lib/limits.js';
import { secondTier } from '../../../harness/tiers.js';
import { askingAt } from '../../groups/admin/asking.js';
import { lastBackup, startRestored } from './office.js';
import { release, stagedFrom } from './staging.js';

const props = { durable: true, snapshotEvery: 2 };

/** Without `done`, the sends hang at their target. */
function spawnPair(system: Ref<never>, done?: string[]) {
  const box = defineObject({
    state: () => 0,
    methods: { take: (_, what: string) => (done ? void done.push(what) : new Promise<void>(() => undefined)) },
  });
  const target = spawnObjects(system, box, 'boxes', { ...props, shards: 1 }).of('k');
  return spawnReplicated(
    system,
    (count: number, what: string, ctx) => {
      ctx.send(target, ['take', what]);
      return count + 1;
    },
    'source',
    { ...props, initialState: 0 },
  );
}

async function restart(domain: TestDomain<unknown>): Promise<void> {
  domain.crash('a');
  domain.start('a');
  await domain.advance(2000);
}

/** The target has the first send, which its source does not know yet. The second has not left. */
async function copyInFlight(t: ExecutionContext) {
  const live = await testDomain({ nodes: 1, groups: { directory: 'data' }, spawn: (system) => spawnPair(system) });
  await live.expectConverged();
  const source = live.node('a').actors;
  const { replica } = memberOf(source);
  // the pause before the marker with the confirmation lasts until the backup
  dispatch(source, 'first');
  while (!replica.composing.relay) await live.advance(1);
  replica.composing.relay.isDelaying = true;
  await live.advance(500);
  replica.composing.relay.marker = Infinity;
  dispatch(source, 'second');
  await live.advance(100);
  t.is(replica.systemState?.unconfirmed, 2);
  const done: string[] = [];
  const directory = await stagedFrom(t, await lastBackup(t, live));
  const copy = await startRestored(t, [directory], (system) => spawnPair(system, done));
  await copy.expectConverged();
  return { copy, done };
}

test.serial('released sends wait for the release of their target, and keep their order', async (t) => {
  const { copy, done } = await copyInFlight(t);
  await askingAt(copy, 'a')('source', 'hold.release', null);
  for (const what of ['third', 'fourth']) dispatch(copy.node('a').actors, what);
  await copy.advance(1000);
  await restart(copy);
  await copy.advance(1000);
  t.deepEqual(done, []);
  await release(copy);
  await copy.advance(3000);
  t.deepEqual(done, ['first', 'second', 'third', 'fourth']);
});

test.serial('sends keep their order if all is released at once', async (t) => {
  const { copy, done } = await copyInFlight(t);
  const { replica, codec } = memberOf(copy.node('a').actors);
  t.is([...pendingLines(replica, codec)].length, 2);
  await release(copy);
  await copy.advance(3000);
  t.deepEqual(done, ['first', 'second']);
});

secondTier.serial('a send that was under way runs once after many restarts of the copy', async (t) => {
  const { copy, done } = await copyInFlight(t);
  await askingAt(copy, 'a')('boxes+0of1', 'hold.release', null);
  await copy.advance(2000);
  const fresh = Array.from({ length: epochsKept + 1 }, (_, n) => `new ${n}`);
  for (const what of fresh) {
    await restart(copy);
    dispatch(copy.node('a').actors, what);
    await copy.advance(500);
  }
  await release(copy);
  await copy.advance(1000);
  t.deepEqual(done, ['first', ...fresh, 'second']);
});

test.serial('only the sends that are made during the hold pass those from the backup', async (t) => {
  const { copy, done } = await copyInFlight(t);
  dispatch(copy.node('a').actors, 'during');
  await copy.expectConverged();
  await askingAt(copy, 'a')('source', 'hold.release', null);
  dispatch(copy.node('a').actors, 'after');
  await copy.advance(1000);
  t.deepEqual(done, ['during']);
  await release(copy);
  await copy.advance(3000);
  await copy.expectConverged();
  t.deepEqual(done, ['during', 'first', 'second', 'after']);
});

test('a group that was split off waits for the held sends of its ancestor', (t) => {
  const ancestor = new SystemState({ domain: 'd', groupId: 1, id: 1 });
  ancestor.held = new Map([['target', [new SendLog('old', 0)]]]);
  const inquiry = packInquiry({ part: 1, precedents: [['target', 'ancestor', 'old', 1]] });
  t.is(answerInquiry(ancestor, inquiry), '0');
});

test.serial('a deadline waits only if the state in the backup has one', async (t) => {
  let at = Infinity;
  const spawn = (system: Ref<never>) =>
    ['idle', 'armed'].map((name) =>
      spawnReplicated(system, (_: string, next: string) => next, name, {
        ...props,
        initialState: '',
        deadline: (state) => (state === 'set' ? { at, message: 'rung' } : undefined),
      }),
    );
  const live = await testDomain({ nodes: 1, groups: { directory: 'data' }, spawn });
  dispatch(live.node('a').actors[0]!, 'off');
  dispatch(live.node('a').actors[1]!, 'set');
  await live.expectConverged();
  const directory = await stagedFrom(t, await lastBackup(t, live));
  at = 0;
  const copy = await startRestored(t, [directory], spawn);
  for (let round = 0; round < 3; round++) {
    dispatch(copy.node('a').actors[0]!, 'set');
    await copy.expectConverged();
    await copy.advance(1000);
    t.deepEqual(await copy.until(Promise.all(copy.node('a').actors.map((ref) => read(ref, String)))), ['rung', 'set']);
    await restart(copy);
  }
});
