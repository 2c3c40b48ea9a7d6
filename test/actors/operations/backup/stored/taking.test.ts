/** What a backup of stored objects holds, and what it does when a holder fails. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { areas, homeAt, isDeadItem } from '../../../../../actors/objects/replica/rows/areas.js';
import { callAs } from '../../../../../actors/objects/index.js';
import { prefixes } from '../../../../../actors/objects/replica/stored/layout.js';
import { filesIn, readManifest } from '../../../../../actors/operations/backup/manifest.js';
import { decodeRows, encodeRows } from '../../../../../actors/groups/admin/backup/row-pages.js';
import { countQuestions, livingKeys, nextErasing } from '../../../../../actors/storage/store/keeping/leftovers.js';
import { emptyTablet, Tablets } from '../../../../../actors/storage/store/tablets/tablets.js';
import type { Page, Row } from '../../../../../actors/storage/store/volume.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { DiskFailed } from '../../../../../actors/storage/disk/disk-failed.js';
import { secondTier, sweep } from '../../../../harness/tiers.js';
import { lastBackup } from '../office.js';
import { type Chat, chat, filesBelow, keys, lineCount, printedRooms, roomsIn } from './kit.js';

for (const place of sweep(['volumes', 'snapshots'])) {
  for (const lines of [3, 40_000]) {
    secondTier.serial(`a removed room of ${lines} lines in ${place} is in no file of the next backup`, async (t) => {
      const small = { nodes: 1, groups: { directory: 'data' } };
      const domain = await (place === 'volumes'
        ? chat(t)
        : testDomain({ ...small, spawn: (system) => roomsIn(system) }));
      const rooms = domain.node('a').actors;
      await domain.until(rooms.of('other').say('a public line', 1));
      const room = rooms.of('a private key');
      for (let left = lines; left > 0; left -= 5000)
        await domain.until(room.say('a private line', Math.min(left, 5000)));
      await domain.until(callAs(room, { idempotencyKey: 'once' }).say('a private result', 1));
      if (place === 'volumes') await domain.advance(35_000);
      await domain.until(room.say('a private answer', 1));
      await domain.until(room.erase());
      const folder = await lastBackup(t, domain);
      const text = filesBelow(folder)
        .map((path) => readFileSync(path, 'latin1'))
        .join();
      t.is(readManifest(folder).logs[0]?.volumes?.length, place === 'volumes' ? 2 : undefined);
      t.deepEqual([...new Set(text.match(/a (public|private) (line|key|result|answer)/g))], ['a public line']);
    });
  }
}

/** Passes the pages that a backup reads of each node's second volume through a function. */
function tapPages(domain: Chat, change: (page: Page<Row>, node: string) => Page<Row>): void {
  for (const { system, name } of domain.nodes) {
    const { stores } = hostOf(system).disk!;
    const freeze = stores.freeze.bind(stores);
    stores.freeze = (names) =>
      freeze(names).map((volume, i) =>
        i === 0 ? volume : { ...volume, rows: async (range) => change(await volume.rows(range, 100), name) },
      );
  }
}

const withoutRow = (page: Page<Row>): Page<Row> => ({ ...page, items: page.items.slice(1) });

for (const fault of sweep(['hides a row', 'cannot read', 'dies'])) {
  secondTier.serial(`another holder serves if one ${fault}`, async (t) => {
    const domain = await chat(t, 3);
    const asked = new Set<string>();
    tapPages(domain, (page, node) => {
      if (asked.add(node).size > 1) return page;
      if (fault === 'hides a row') return withoutRow(page);
      if (fault === 'dies') domain.crash(node);
      throw new Error('a bad sector');
    });
    // the operator's own node must live, so it pins nothing
    if (fault === 'dies')
      hostOf(domain.node('a').system).disk!.stores.freeze = () => {
        throw new DiskFailed('data', 'it is full');
      };
    let left = NaN;
    const folder = await lastBackup(t, domain, {
      onProgress: ({ phase, bytes, total }) => void (phase === 'copying' && (left = total - bytes)),
    });
    t.deepEqual([asked.size, left], [2, 0]);
    t.is(filesBelow(folder).length, 1 + filesIn(readManifest(folder)).length);
    t.is((await printedRooms(t, folder)).length, keys.length * (1 + lineCount));
  });
}

secondTier.serial('it fails if all holders have damaged rows', async (t) => {
  const domain = await chat(t);
  tapPages(domain, withoutRow);
  await t.throwsAsync(lastBackup(t, domain), { message: /sends damaged rows of 'rooms\+0of2'/ });
});

test('backups and objects agree on what a removal leaves', async (t) => {
  const items = [areas.dead + homeAt(1), `${areas.head}x`, ...[0, 1, 36].map((home) => `${homeAt(home)}a.b`)];
  const isLiving = livingKeys();
  for (const key of items) t.is(isLiving(prefixes.items + key), !isDeadItem(key, (mark) => items.includes(mark)));
  for (const key of [...items, `${areas.dead + areas.lead}x`, `${areas.question}x`]) {
    const tablet = new Tablets().open(emptyTablet());
    tablet.put(prefixes.items + key, 0);
    t.is((await nextErasing(tablet)) !== undefined, key.startsWith(areas.dead + areas.lead), key);
    t.is(await countQuestions(tablet), Number(key.startsWith(areas.question)), key);
  }
});

test('a page keeps every key and value', (t) => {
  const values = [-0, NaN, 1.5, '', '\0ÿ', '\ud800€', Uint8Array.of(0, 255), new Uint8Array()];
  const rows = values.map((value): Row => [String(value), value]);
  t.deepEqual(decodeRows(encodeRows(rows)), rows);
  t.throws(() => decodeRows(encodeRows(rows).subarray(0, -1)), { message: /cut off/ });
});
