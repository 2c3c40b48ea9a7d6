/** Unique values through crashes and backups. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { secondTier } from '../../../harness/tiers.js';
import { lastBackup, restoreAnew, startRestored } from '../../operations/backup/office.js';
import { nodes } from '../scripted.js';
import { lockOf, program, started, usual, verdictOf } from './kit.js';
import { race } from './races.js';

secondTier.serial('one claimant wins, whenever a holder crashes', (t) => race(t, 2, 3, 'crash'));

test.serial('a backup has no value of a removed object, and a restore keeps all others', async (t) => {
  const { domain, of, set, ways, verdicts } = await started(t, { durable: true }, { nodes: 1 });
  await set('ann', 'public');
  await verdicts(...ways.map((way, at) => way(`private key ${at}`, `private ${at}`)));
  await verdicts(...ways.map((_, at) => of(`private key ${at}`).remove()));
  const folder = await lastBackup(t, domain);
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  const text = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')).join();
  t.deepEqual(
    ['public', 'private', '\0unique'].map((word) => text.includes(word)),
    [true, false, false],
  );
  const { directory } = await restoreAnew(t, folder);
  const next = await startRestored(t, [directory], (system) => program(usual, { durable: true })(system, 'a'));
  const claims = ['public', 'private 0'].map((email) => verdictOf(next.node('a').actors.of('bob').set(email)));
  t.deepEqual(await next.until(Promise.all(claims)), ['taken', 'ok']);
});

test.serial('a claim goes by a decision that the other object has not heard yet', async (t) => {
  const { domain, atomic, of, set, verdicts, split, findAt } = await started(
    t,
    { replicas: 1, rebalanceAfter: 100 },
    { nodes },
  );
  await split();
  await domain.advance(2000);
  const [root, first, second, email] = [
    await findAt('a'),
    await findAt('b'),
    await findAt('c'),
    await findAt('c', lockOf),
  ];
  let isCut = false;
  domain.simulation.network.rules.add(({ from, to }) =>
    isCut && from.endsWith(':a') && to.endsWith(':b') ? { kind: 'drop' } : undefined,
  );
  await set(second, 'another');
  for (const value of [email, undefined]) {
    await domain.until(
      atomic(root, (_, here) =>
        here
          .of(first)
          .set(value)
          .then(() => (isCut = true)),
      ),
    );
    const call = of(second).set(email);
    call.catch(String);
    await domain.advance(60);
    isCut = false;
    t.is(await verdicts(call), value ? 'taken' : 'ok');
  }
});

secondTier.serial('a claim waits for no intent of an unrelated object', async (t) => {
  const { domain, atomic, of, set, split, findAt } = await started(t, { replicas: 1, rebalanceAfter: 100 }, { nodes });
  await split();
  await domain.advance(2000);
  const [far, holder, claimant, email] = [
    await findAt('a'),
    await findAt('b'),
    await findAt('c'),
    await findAt('c', lockOf),
  ];
  const sibling = async (node: string) => `${await findAt(node, (key) => `${key}!`)}!`;
  const [other, near] = [await sibling('b'), await sibling('c')];
  await set(holder, email);
  await set(claimant, 'another');
  const change = (root: string, key: string) =>
    atomic(root, (_, here) =>
      here
        .of(key)
        .set()
        .then(() => here.sleep(500)),
    );
  const open = Promise.all([change(far, other), change(near, holder)]);
  await domain.advance(50);
  let isCut = true;
  domain.simulation.network.rules.add(({ from, to }) =>
    isCut && from.endsWith(':a') && to.endsWith(':b') ? { kind: 'drop' } : undefined,
  );
  const verdict = verdictOf(of(claimant).set(email)).then((word) => isCut && word);
  await domain.advance(60);
  isCut = false;
  t.is(await domain.until(verdict), 'taken');
  await domain.until(open);
});

secondTier.serial('no value changes hands while a backup holds the node of its holder', async (t) => {
  const props = { durable: true, replicas: 1, rebalanceAfter: 100 };
  const { domain, of, set, split, findAt } = await started(t, props, { nodes });
  await split();
  await domain.advance(2000);
  const [key, email, holder] = [await findAt('a'), await findAt('b', lockOf), await findAt('c')];
  await set(holder, email);
  await set(key, 'another');
  const release = hostOf(domain.node('c').system).members.relayPauses.begin();
  const drop = of(holder).set();
  await domain.advance(100);
  let isDone = false;
  const call = Promise.all([drop, verdictOf(of(key).set(email)).then(() => (isDone = true))]);
  await domain.advance(500);
  t.false(isDone);
  release();
  await domain.until(call);
});

test.serial('a claim that cannot get its lock in time commits nothing', async (t) => {
  const { domain, plain, set, listed, expectRest } = await started(t, { timeLimit: 1000, timeout: 2500 });
  const blockers = [1, 2].map(() => plain(lockOf('x'), (_, { sleep }) => sleep(950)));
  await domain.advance(50);
  t.like(await t.throwsAsync(set('ann', 'x')), { code: 'busy', mayHaveTakenEffect: false });
  await domain.until(Promise.all(blockers));
  await expectRest();
  t.is(await listed(), '');
});
