/** A node dies before each change of its disk in turn: in checkpoints, in the migration and in a takeover. */
import test, { type ExecutionContext } from 'ava';
import { needing } from '../../../../system/processes/release.js';
import { all, editedUnswitched, keys, type Kit, restMillis, resumed, started } from './kit.js';

type Fault = 'a kill' | 'a power cut';

/** Runs the work until the node has made so many changes, and ends the node there. False if it makes fewer. */
async function dieAt(kit: Kit, node: string, step: number, fault: Fault, work: () => Promise<unknown>) {
  const mount = kit.mount(node);
  let left = step;
  let endsAt = Infinity;
  mount.beforeChange = () => {
    if (left-- === 0) mount.kill();
  };
  void work().then(() => (endsAt = kit.domain.now + 100), String);
  await kit.domain.until(() => left < 0 || kit.domain.now > endsAt);
  if (fault === 'a power cut') kit.domain.losePower(node);
  else if (kit.domain.nodes.length > 0) kit.domain.crash(node);
  return left < 0;
}

/** Calls `run` with each step until it gives false. */
async function atEachStep(t: ExecutionContext, stride: number, run: (step: number) => Promise<boolean>): Promise<void> {
  let step = 0;
  while (await run(step)) step += stride;
  t.true(step > 20, `only ${step} steps`);
}

async function expectTidy(t: ExecutionContext, kit: Kit, node = 'a'): Promise<void> {
  await kit.edit();
  await kit.domain.advance(500);
  t.is(kit.stores(node).length, 1, `seed ${kit.domain.seed}: ${kit.disk(node).files().join()}`);
  t.deepEqual(kit.filesLike(/aside|Parcel|DAMAGED/, node), []);
  kit.domain.stop();
}

/** Declares the tests. They try one of so many steps. */
export function testCrashes(fault: Fault, stride: number): void {
  test.serial(`${fault} at any step of the first checkpoints loses no confirmed edit`, (t) =>
    atEachStep(t, stride, async (step) => {
      const kit = await started(t, { seed: step + 1 });
      const confirmed = await kit.edits();
      const notes = kit.notes();
      const hasDied = await dieAt(kit, 'a', step, fault, async () => {
        for (let round = 0; round < 2; round++) {
          await Promise.all(keys.map(async (key, i) => (confirmed[i] = await notes.of(key).edit(2500))));
          await kit.mount().sleep(50);
        }
      });
      kit.domain.start('a');
      const ahead = (await kit.edits()).map((edits, i) => edits - confirmed[i]!);
      t.true(
        ahead.every((each) => each === 0 || each === 1),
        `step ${step}: ${ahead.join()}`,
      );
      await expectTidy(t, kit);
      return hasDied;
    }),
  );

  needing(test.serial, '0.5.0')(`${fault} at any step of the migration loses nothing`, async (t) => {
    const stopped = await editedUnswitched(keys, { shards: 1 });
    await atEachStep(t, stride, async (step) => {
      const kit = await resumed(t, stopped, { shards: 1 }, step + 1);
      const migrate = async (): Promise<void> => {
        while (!kit.tablets()[0]?.base) await kit.mount().sleep(10);
      };
      t.deepEqual(kit.tablets(), []);
      const hasDied = await dieAt(kit, 'a', step, fault, migrate);
      kit.domain.start('a');
      t.deepEqual(await kit.edits(), all(1), `step ${step}`);
      await kit.domain.until(migrate(), restMillis);
      t.deepEqual(await kit.edits(), all(1), `step ${step}`);
      await expectTidy(t, kit);
      return hasDied;
    });
  });

  test.serial(`${fault} at any step of a takeover leaves each log beside its store`, (t) =>
    atEachStep(t, stride, async (step) => {
      const kit = await started(t, { seed: step + 1, machine: () => 'one' });
      for (let round = 0; round < 2; round++) await kit.edit().then(() => kit.domain.advance(100));
      kit.domain.crash('a');
      const { actors } = kit.domain.start('b');
      const hasDied = await dieAt(kit, 'b', step, fault, () => actors.count());
      // with both names running, neither can mend the other's folder
      for (const node of step % 3 === 0 ? ['c'] : ['a', 'b']) kit.domain.start(node);
      t.deepEqual(await kit.edits(), all(2), `step ${step}`);
      t.deepEqual(kit.filesLike(/aside|Parcel|DAMAGED/), []);
      kit.domain.stop();
      return hasDied;
    }),
  );
}
