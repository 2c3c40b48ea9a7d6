/** Transactions on real processes that get `SIGKILL` or `SIGSTOP` around their commits. */
import test from 'ava';
import { AtomicTrial } from './trial.js';

for (const isDurable of [false, true]) {
  const where = isDurable ? 'on disk' : 'in memory';

  test.serial(`${where}: kills of roots and participants leave no anomaly`, async (t) => {
    const trial = await AtomicTrial.start(t, isDurable);
    await trial.killAs('root');
    await trial.split();
    for (const role of ['participant', 'root', 'participant', 'root'] as const) await trial.killAs(role);
    if (isDurable) await trial.killAs('root', 'all');
    await trial.conclude();
  });

  test.serial(`${where}: a root and a participant that wake up deposed leave no anomaly`, async (t) => {
    const trial = await AtomicTrial.start(t, isDurable);
    await trial.stall('stall as a root');
    await trial.split();
    await trial.stall('stall as a participant');
    await trial.conclude();
  });
}
