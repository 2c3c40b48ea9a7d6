/** A server that fails to copy its sessions says so. */
import test from 'ava';
import type { Archive } from '../../../../actors/web/adapters/socket-io/recovery/archive.js';
import { Handover } from '../../../../actors/web/adapters/socket-io/recovery/handover.js';
import { eventually } from '../../../harness/waiting.js';

test.serial('backups of sessions that keep failing give one warning', async (t) => {
  const warnings: string[] = [];
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = (text) => void warnings.push(String(text));
  t.teardown(() => void (process.emitWarning = emitWarning));
  let tries = 0;
  const run = (): Promise<void> => {
    if (++tries < 2) setImmediate(() => handover.backUp('second'));
    return Promise.reject(new Error('no answer'));
  };
  const handover: Handover = new Handover({ own: { id: 'a' } } as Archive, run, () => undefined);
  handover.backUp('first');
  await eventually(() => tries === 2, 'two backups');
  t.deepEqual(warnings, ['Socket.IO has failed to copy sessions between servers: Error: no answer']);
});
