/** An existing log in a node's folder: it can be read, continued, removed or set aside. */
import { basename } from 'node:path';
import { failure, ifPossible } from './failures.js';
import { readLog, type LogExtent, type LogIdentity } from './log-reader.js';
import { LogWriter, type Home } from './log-writer.js';
import { asidePath } from './names.js';
import { headOf } from './directory.js';

/** The log that one incarnation of a node has kept of one group. */
export class LogFile {
  /** The incarnation that the log belongs to, from the file's name. */
  readonly incarnation: number;
  #extent: LogExtent | undefined;

  constructor(
    private readonly home: Home,
    readonly path: string,
    private readonly identity: LogIdentity,
  ) {
    this.incarnation = identity.incarnation;
  }

  /**
   * Reads all records in order, a batch at a time. The caller may keep and change their bytes. A torn tail ends the
   * records. Damage to anything that was synced throws, with its offset. Changes nothing.
   */
  async *read(): AsyncIterable<readonly Uint8Array[]> {
    const { home, path } = this;
    const tailOf = async (key: string) => home.shared?.tailOf(path, key);
    this.#extent = yield* readLog(home.files, path, { ...this.identity, tailOf });
  }

  /**
   * Appends behind the last record that a complete `read` has found. `publish` makes it the log of this incarnation.
   */
  continueAs(next: number): LogWriter {
    const { path, incarnation } = this;
    if (!this.#extent) throw new Error(`the log '${path}' must be read to its end before it goes on`);
    return new LogWriter(this.home, { ...this.identity, incarnation: next }, { ...this.#extent, path, incarnation });
  }

  remove(): Promise<void> {
    const { files } = this.home;
    // while the file is open, unlink returns without freeing its blocks, which is slow
    const file = ifPossible(() => files.open(this.path, 'read'));
    const remove = (): void => (files.exists(this.path) ? files.remove(this.path) : undefined);
    return this.#changeFolder(remove).finally(() => file?.close());
  }

  /** Moves the file to where no node reads or removes it, and returns its new path. */
  async setAside(): Promise<string> {
    const { home, path } = this;
    if (this.#extent ? this.#extent.lacking : ifPossible(() => headOf(home.files, path))?.isAttached) await this.redo();
    return this.#changeFolder(() => {
      const aside = asidePath(home.files, home.path, basename(path));
      home.files.rename(path, aside);
      return aside;
    });
  }

  /** Makes the log whole without any shared log. Never rejects. */
  async redo(): Promise<void> {
    try {
      for await (const _ of this.read());
      await this.continueAs(this.incarnation).close();
    } catch {
      // the log stays attached, and so its shared log stays too
    }
  }

  async #changeFolder<T>(change: () => T): Promise<T> {
    try {
      this.home.checkHeld();
      const result = change();
      await this.home.files.syncDirectory(this.home.path);
      this.home.onRemoval?.(this.identity.group);
      return result;
    } catch (error) {
      throw failure(this.path, error);
    }
  }
}
