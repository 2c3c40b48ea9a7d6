/** Transactions on real processes, while an operator deploys, splits and takes backups. */
import test from 'ava';
import { runCli } from '../../harness/commands.js';
import { AtomicTrial, type Backup } from './trial.js';

/** Takes backups until one has caught a transaction at this stage. About one in thirty catches a decision. */
async function backUpWith(trial: AtomicTrial, stage: 'intent' | 'decision'): Promise<Backup> {
  for (let left = 300; left > 0; left--) {
    const backup = await trial.backUp();
    const { code, stdout, stderr } = await runCli('disk', backup.folder, '--group', 'x', '--objects');
    trial.t.is(code, 0, stderr);
    if (stdout.includes(`"${stage}"`)) return backup;
  }
  throw new Error(`no backup has an open ${stage}`);
}

for (const isDurable of [false, true]) {
  test.serial(
    `${isDurable ? 'on disk' : 'in memory'}: a deploy of an index and a shape leaves no anomaly`,
    async (t) => {
      const trial = await AtomicTrial.start(t, isDurable);
      await trial.split();
      await trial.deploy(2);
      await trial.conclude();
    },
  );
}

test.serial('a backup under load has each confirmed transaction, and all or none of any other', async (t) => {
  const trial = await AtomicTrial.start(t, true, 30);
  const [inSplit] = await Promise.all([trial.backUp(), trial.split()]);
  const backups = [inSplit, await backUpWith(trial, 'intent'), await backUpWith(trial, 'decision')];
  await trial.conclude();
  for (const backup of backups) await trial.expectRestored(backup);
});
