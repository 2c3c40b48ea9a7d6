/** How the rows of stored objects reach a host that is new, has restarted, or gets a group from a split. */
import test from 'ava';
import { must } from '../../../../../lib/assert.js';
import type { NodeId } from '../../../../../lib/ids.js';
import { beginRefetch } from '../../../../../actors/groups/member/lifecycle/lifecycle.js';
import { send } from '../../../../../actors/groups/messages/sending.js';
import { Copy } from '../../../../../actors/sharding/fetching/copy.js';
import { emptyTablet } from '../../../../../actors/storage/store/tablets/tablets.js';
import { Asker, type Batch, type Offer } from '../../../../../actors/sharding/fetching/questions.js';
import type { Volume } from '../../../../../actors/storage/store/volume.js';
import { docBytes, docCount, filled, group } from './kit.js';
import { secondTier, sweep } from '../../../../harness/tiers.js';

const allBytes = docBytes * docCount;

function volumeAt({ host, tablets }: Awaited<ReturnType<typeof filled>>, name: string): Volume {
  return host(name).shards.tablets.volume(must(tablets(name)[0]?.base, 'a base'));
}

for (const [withoutEngine, title] of sweep([
  ['', 'a new host fetches the rows before it joins, while writes go on'],
  ['d', 'so does one without the engine'],
  ['abc', 'so does one whose donors lack the engine'],
] as const)) {
  secondTier(title, async (t) => {
    const { domain, tap, write, tablets, expectWhole } = await filled(t, { withoutEngine });
    await domain.leave('c');
    tap.delay = ({ batch, isJoining }) => (batch && !isJoining ? 300 : 0);
    domain.start('d');
    await domain.until(() => tap.before + tap.joining > 0);
    await domain.until(
      write(5).then(() => write(2, 'drop')),
      250,
    );
    await expectWhole();
    t.true(tap.before > allBytes && tap.before < 1.1 * allBytes, String(tap.before));
    t.true(tap.joining < 5 * docBytes);
    t.is(
      tablets('d').every(({ base }) => base),
      withoutEngine !== 'd',
    );
    for (const name of 'abd') domain.losePower(name);
    for (const name of 'abd') domain.start(name);
    await expectWhole();
  });
}

secondTier('a restarted host fetches only what it has missed, flushed or not', async (t) => {
  const { domain, tap, write, expectWhole } = await filled(t);
  domain.crash('c');
  await domain.until(write(30).then(() => write(10, 'drop')));
  await domain.advance(31_000);
  await domain.until(write(2));
  domain.start('c');
  await expectWhole();
  t.true(tap.before > 22 * docBytes && tap.before + tap.joining < 24 * docBytes, JSON.stringify(tap));
});

for (const staysUp of sweep([true, false])) {
  secondTier(
    `a join needs summaries only if the donor of its prefetch has gone: ${staysUp ? 'it stays' : 'it goes'}`,
    async (t) => {
      const { domain, tap, host, write, expectWhole } = await filled(t);
      domain.crash('c');
      await domain.until(write(1));
      const ends: unknown[] = [];
      let donor = '';
      tap.delay = ({ from, batch, isJoining }) => {
        if (batch && isJoining) ends.push(batch.summary);
        else if (batch) donor = from;
        return batch ? 100 : 0;
      };
      domain.start('c');
      await domain.until(() => donor !== '');
      await domain.until(write(1));
      await domain.until(() => host('c').members.has(group));
      if (!staysUp) domain.crash(donor);
      await domain.until(() => host('c').members.get(group)?.phase.kind === 'active');
      t.deepEqual(new Set(ends.map((end) => end === 'needless')), new Set([staysUp]));
      t.regex(domain.log.join(), /before it joined, and \d{4} since/);
      if (!staysUp) domain.start(donor);
      await expectWhole();
    },
  );
}

secondTier('after all were killed, one log resumes and the others fetch little', async (t) => {
  const { domain, tap, write, expectWhole } = await filled(t);
  await domain.until(write(3));
  domain.losePower(...'abcz');
  for (const name of 'abcz') domain.start(name);
  await expectWhole();
  t.true(tap.before + tap.joining < 8 * docBytes, JSON.stringify(tap));
});

secondTier('a split moves no rows, and each host keeps its volumes', async (t) => {
  const { domain, tap, docs, write, tablets, expectWhole } = await filled(t);
  const volumes = () => [...'abc'].map((name) => tablets(name).map(({ base }) => base?.volume));
  const before = volumes();
  tap.delay = ({ batch }) => void t.is(batch, undefined);
  await domain.until(Promise.all([write(8), docs().split(0)]));
  await domain.until(write(docCount));
  await expectWhole();
  t.deepEqual(volumes(), before);
});

secondTier('a host that has missed a split takes the rows of both groups from its old log', async (t) => {
  const { domain, tap, docs, write, expectWhole } = await filled(t);
  domain.crash('c');
  await domain.until(write(4).then(() => docs().split(0)));
  domain.start('c');
  await expectWhole();
  t.true(tap.before + tap.joining < 6 * docBytes, JSON.stringify(tap));
});

test('a copy with other rows gives way to all rows of the donor', async (t) => {
  const kit = await filled(t);
  const { domain, tap, host, expectWhole } = kit;
  await domain.until(volumeAt(kit, 'c').fill([['stray', 1]]));
  beginRefetch(must(host('c').members.get(group), 'a member'));
  await domain.advance(1000);
  await expectWhole();
  t.true(tap.before > allBytes / 8 && tap.before < allBytes / 2 && tap.joining === 0, JSON.stringify(tap));
});

secondTier('a donor that hides a row gives its store up, and the joiner gets the row from another', async (t) => {
  const kit = await filled(t);
  const { domain, tap, expectWhole } = kit;
  await domain.leave('c');
  tap.delay = ({ to }) => {
    const volume = volumeAt(kit, to);
    const freeze = volume.freeze.bind(volume);
    volume.freeze = () => {
      const frozen = freeze();
      const rows = frozen.rows.bind(frozen);
      frozen.rows = (...asked) => rows(...asked).then((page) => ({ ...page, items: page.items.slice(1) }));
      return frozen;
    };
    tap.delay = () => 0;
  };
  domain.start('d');
  await domain.until(() => domain.log.some((line) => /gives up its log.*do not have their sum/.test(line)));
  await domain.advance(1000);
  await expectWhole();
});

test("changes beyond the bound go into a copy's own volume, and never into that of a log", async (t) => {
  const { domain, host, tablets } = await filled(t);
  const room = Object.assign(host('a').shards.tablets.fetchRoom, { bytesMax: 1000 });
  const owner = { group, isUrgent: true, advance: () => undefined, inTurn: <T>(job: () => Promise<T>) => job() };
  const logged = must(tablets('a')[0], 'a tablet');
  const head = { shard: 0, version: logged.version + 2, bytes: 1e6 };
  async function* pull(since: number | null): AsyncIterable<Batch> {
    if (since !== null) yield { changes: [['large', ['x'.repeat(40_000), head.version - 1]]] };
    yield { changes: [['small', [1, head.version]]], summary: 'needless' };
  }
  const borrowed = new Copy(host('a'), owner, logged);
  t.true(await domain.until(borrowed.follow(head, pull)));
  const [old, clone] = [logged, borrowed.data].map(({ base }) => host('a').shards.tablets.volume(must(base, 'a base')));
  t.deepEqual([old?.versionMax, clone?.summary.rows], [logged.base?.version, Number(old?.summary.rows) + 2]);
  borrowed.close();
  const own = new Copy(host('a'), owner, emptyTablet());
  await domain.until(own.fill({ ...head, version: 1 }, pull));
  t.true(await domain.until(own.follow(head, pull)));
  t.deepEqual([own.data.base?.version, own.data.changes.size, room.bytes], [head.version, 0, 0]);
});

secondTier('rows reach a joiner whose own multicasts wait for them', async (t) => {
  const { domain, host, expectWhole } = await filled(t);
  const member = must(host('c').members.get(group), 'a member');
  beginRefetch(member);
  send(member, [null, 'count'], 'total', true);
  await domain.until(() => member.phase.kind === 'active', 2000);
  await expectWhole();
});

test('a node gets no rows that authorize keeps from it, or that are lent to another', async (t) => {
  let barred = '';
  const { domain, host } = await filled(t, { groups: { authorize: ({ node }) => node.name !== barred } });
  const asker = (name: string): Asker => new Asker(host(name), domain.node('a').id as NodeId);
  barred = 'z';
  t.is(await domain.until(asker('z').ask('docs', group)), null);
  const { ticket } = await domain.until(asker('b').ask<Offer>('docs', group));
  const pulled = asker('z').ask(ticket, { kind: 'begin', shard: 0, since: null });
  await t.throwsAsync(domain.until(pulled), { message: /lent to another node/ });
});

secondTier('replicas that have waited for rows still apply commits without an async context', async (t) => {
  const { host } = await filled(t);
  for (const name of 'abc') t.true(must(host(name).members.get(group), 'a member').calls.isTrusted);
});
