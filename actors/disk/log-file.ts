/** An existing log in a node's folder: it can be read, continued, removed or set aside. */
import { basename } from 'node:path';
import { failure, ifPossible } from './failures.js';
import { readLog, type LogExtent, type LogIdentity } from './log-reader.js';
import { LogFileWriter, type Home } from './log-writer.js';
import { asidePath } from './names.js';
import type { LogFile } from './store.js';

/** The log at this path of the folder. */
export function logFile(home: Home, path: string, identity: LogIdentity): LogFile {
  const { files } = home;
  let extent: LogExtent | undefined;

  async function changeFolder<T>(change: () => T): Promise<T> {
    try {
      home.checkHeld();
      const result = change();
      await files.syncDirectory(home.path);
      return result;
    } catch (error) {
      throw failure(path, error);
    }
  }

  return {
    path,
    incarnation: identity.incarnation,
    async *read() {
      extent = yield* readLog(files, path, { ...identity, tailOf: async (key) => home.shared?.tailOf(path, key) });
    },
    continueAs(incarnation) {
      if (!extent) throw new Error(`the log '${path}' must be read to its end before it goes on`);
      return new LogFileWriter(
        home,
        { ...identity, incarnation },
        { ...extent, path, incarnation: identity.incarnation },
      );
    },
    remove() {
      // while the file is open, unlink returns without freeing its blocks, which is slow
      const file = ifPossible(() => files.open(path, 'read'));
      return changeFolder(() => (files.exists(path) ? files.remove(path) : undefined)).finally(() => file?.close());
    },
    async setAside() {
      if (extent?.lacking) await redo(this);
      return changeFolder(() => {
        const aside = asidePath(files, home.path, basename(path));
        files.rename(path, aside);
        return aside;
      });
    },
  };
}

/** Makes a log whole without any shared log. Never rejects. */
export async function redo(file: LogFile): Promise<void> {
  try {
    for await (const _ of file.read());
    await file.continueAs(file.incarnation).close();
  } catch {
    // the log stays attached, and so its shared log stays too
  }
}
