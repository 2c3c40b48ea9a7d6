/** What calls do not wait for while rows travel. */
import test from 'ava';
import { restartAfterBug } from '../../../../../actors/groups/node/restart.js';
import type { ShardState } from '../../../../../actors/sharding/shard/state.js';
import { must } from '../../../../../lib/assert.js';
import { secondTier } from '../../../../harness/tiers.js';
import { filled, group } from './kit.js';

secondTier.serial('a child of two holders opens before a third host has its rows', async (t) => {
  const { domain, tap, docs, write, expectWhole } = await filled(t);
  await domain.leave('c');
  tap.delay = ({ batch }) => (batch ? 3000 : 0);
  domain.start('d');
  await domain.until(() => tap.before > 0);
  const split = docs().split(0);
  await domain.advance(20);
  await domain.until(write(16), 1000);
  await domain.until(split);
  await expectWhole();
});

secondTier.serial('a prefetch rests while a child gathers, but not for long', async (t) => {
  const { domain, tap, docs, expectWhole } = await filled(t);
  await domain.leave('c');
  // the child's joiner is slow to return its loan
  tap.delay = ({ to, from, batch }) => (to !== 'd' && from !== 'd' ? 5000 : batch ? 200 : 0);
  domain.start('d');
  await domain.until(() => tap.before > 0);
  const split = docs().split(0);
  await domain.advance(150);
  const { before } = tap;
  await domain.advance(900);
  t.is(tap.before, before);
  await domain.until(() => tap.before > before, 500);
  await domain.until(split);
  await expectWhole();
});

secondTier.serial('a joiner without the state changes no coordinator', async (t) => {
  const { domain, docs, host, tap, expectWhole } = await filled(t);
  for (const shard of [0, 0, 2]) await domain.until(docs().split(shard));
  await domain.leave('c');
  await expectWhole();
  const groups = [0, 1, 2, 3].map((shard) => `docs+${shard}of4`);
  const termOf = (name: string) => (must(host('a').members.get(name), 'a member').replica.state as ShardState).term?.id;
  const before = groups.map(termOf);
  const whileJoining = new Map<string, number | undefined>();
  tap.delay = () => 100;
  domain.start('d');
  const phaseOf = (name: string) => host('d').members.get(name)?.phase.kind;
  await domain.until(() => {
    for (const name of groups) if (phaseOf(name) === 'transferring') whileJoining.set(name, termOf(name));
    return groups.every((name) => phaseOf(name) === 'active');
  });
  t.deepEqual(
    groups.map((name) => whileJoining.get(name)),
    before,
  );
});

test.serial('a host that starts anew after a bug closes its log, and fetches little', async (t) => {
  const { domain, host, tap, write, expectWhole } = await filled(t);
  const journal = must(host('c').disk?.wals.get(group), 'a journal');
  restartAfterBug(host('c'), new Error('on purpose'));
  t.true(journal.isOver);
  await domain.until(write(2));
  await expectWhole();
  t.true(tap.before + tap.joining < 20_000, JSON.stringify(tap));
});
