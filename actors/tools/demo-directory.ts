/** The temporary directory of a demo that was given none. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

/** Makes a directory that is removed when this process ends, also by a signal. `release` ends all that write to it. */
export function temporaryDirectory(release: () => void): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'nact-groups-demo-'));
  const remove = (): void => {
    release();
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  };
  process.once('exit', remove);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      remove();
      if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
    });
  }
  // a command that handles signals also has to end by itself when the reader of its output has gone
  for (const stream of [process.stdout, process.stderr]) stream.once('error', () => process.exit(1));
  return directory;
}
