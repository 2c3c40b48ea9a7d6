/** Rows stream in bounded memory, however slow the joiner's disk or link is. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import type { Database } from '../../../../../actors/storage/disk/engine.js';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { answerAt, Asker } from '../../../../../actors/sharding/fetching/questions.js';
import { throttle } from '../../../../harness/throttle.js';
import { all, started } from '../keeping/kit.js';
import { noteKeys, spawnNotes } from '../keeping/notes.js';
import { phrases } from '../../../../harness/phrases.js';
import { secondTier, sweep } from '../../../../harness/tiers.js';

const noteBytes = 100_000;
const cacheBytesMax = 1e6;
/** Two fills with a page and a batch each; or the room for changes, and a batch and two pages for each of four shards. */
const heldBytesMax = { rows: 4e6, changes: 11e6 };
/** 1 Mbit/s in bytes a millisecond. */
const megabitRate = 125;
const hourMillis = 3_600_000;

/** Counts the bytes of notes from the giver's engine to the joiner's. So it misses no queue between them. */
class Meter {
  read = 0;
  written = 0;
  heldMax = 0;

  /** Only loans read from snapshots. */
  watchGiver(database: Database): Database {
    const count = (values: readonly (string | undefined)[]): void => {
      this.read += bytesOf(values);
      this.heldMax = Math.max(this.heldMax, this.read - this.written);
    };
    const snapshot: Database['snapshot'] = () => {
      const reader = database.snapshot();
      return {
        close: () => reader.close(),
        async get(...args) {
          const values = await reader.get(...args);
          count(values);
          return values;
        },
        async scan(...args) {
          const pages = await reader.scan(...args);
          count(pages.flatMap(({ values }) => values));
          return pages;
        },
      };
    };
    return { ...database, snapshot };
  }

  watchJoiner(database: Database, wait: () => Promise<void>): Database {
    const write: Database['write'] = async (batch) => {
      await wait();
      await database.write(batch);
      this.written += bytesOf(batch.values);
    };
    return { ...database, write };
  }
}

function bytesOf(values: readonly (string | null | undefined)[]): number {
  return noteBytes * values.filter((value) => value && value.length >= noteBytes).length;
}

/** The node a has so many large notes. The node b is away, and has never been there or knows only small ones. */
async function behind(t: ExecutionContext, lacks: 'rows' | 'changes', count: number, shards: number, writeMillis = 0) {
  const meter = new Meter();
  const spawn = (system: Ref<never>, name: string) => {
    const { files } = hostOf(system).runtime;
    const engine = files.engine!;
    const open = engine.open.bind(engine);
    engine.open = async (...args) => {
      const database = await open(...args);
      return name === 'a' ? meter.watchGiver(database) : meter.watchJoiner(database, () => files.sleep(writeMillis));
    };
    return spawnNotes(system, { shards });
  };
  const kit = await started(t, { nodes: lacks === 'rows' ? 1 : 2, spawn, groups: { limits: { cacheBytesMax } } });
  const { domain } = kit;
  const keys = noteKeys(count);
  await domain.expectConverged();
  await kit.edit(keys, 10_000);
  // a group pulls eight shards at a time
  if (shards > 8) await domain.until(kit.notes().split(0));
  await domain.advance(10_000);
  if (lacks === 'changes') await domain.leave('b');
  for (let i = 0; i < count; i += 20) await kit.edit(keys.slice(i, i + 20), noteBytes);
  await domain.advance(3000);
  const join = async (): Promise<void> => {
    domain.start('b');
    await domain.until(() => kit.said(/have not come/).length > 0 || kit.tablets('b').length === shards, hourMillis);
    t.deepEqual(kit.said(phrases('have not come')), []);
    t.true(meter.read >= count * noteBytes, 'the meter has seen all notes');
    await domain.leave('a');
    t.deepEqual(await kit.edits(keys), all(2, keys));
  };
  return { domain, meter, join };
}

for (const lacks of sweep(['rows', 'changes'] as const)) {
  secondTier.serial(`few of the ${lacks} that a slow disk waits for are in memory`, async (t) => {
    const { meter, join } = await behind(t, lacks, 200, 4, 100);
    await join();
    t.true(meter.heldMax < heldBytesMax[lacks], `${meter.heldMax} bytes`);
  });
}

secondTier.serial('few of the rows that a slow link waits for are in memory', async (t) => {
  const { domain, meter, join } = await behind(t, 'rows', 120, 4);
  throttle(domain, megabitRate);
  await join();
  t.true(meter.heldMax < heldBytesMax.rows, `${meter.heldMax} bytes`);
});

secondTier.serial('answers that queue on a slow link do not time out, also behind those of other groups', async (t) => {
  const { domain, join } = await behind(t, 'changes', 120, 16);
  throttle(domain, megabitRate / 2);
  await join();
});

test.serial('a lost question fails after 30 s, and answers to much later ones do not delay that', async (t) => {
  const { domain, host } = await started(t, { nodes: 3 });
  await domain.expectConverged();
  const askerOf = (donor: string) => new Asker(host('a'), host(donor).incarnation.id);
  const since = domain.simulation.now;
  const seconds = (): number => Math.round((domain.simulation.now - since) / 1000);
  const lost = ['b', 'c'].map((donor) => askerOf(donor).ask('nobody', '').catch(seconds));
  answerAt(host('c'), 'somebody', () => null);
  while (seconds() < 100) {
    await domain.advance(20_000);
    await domain.until(askerOf('c').ask('somebody', ''));
  }
  t.deepEqual(await domain.until(Promise.all(lost)), [30, 50]);
  t.is(host('a').shards.tablets.fetchRoom.waits.size, 0);
});
