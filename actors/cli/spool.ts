/** Keeps what was read until all of it is checked: in memory, and beyond a limit in a temporary file without a name. */
import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

/** Blocks of bytes, which come out in the order in which they went in. */
export class Spool {
  /** Each block, or its length if the file has it. */
  readonly #blocks: (Uint8Array | number)[] = [];
  #bytes = 0;
  #file: FileHandle | undefined;

  constructor(private readonly memoryBytesMax = 64 * 1024 * 1024) {}

  async add(block: Uint8Array): Promise<void> {
    this.#bytes += block.length;
    if (this.#bytes <= this.memoryBytesMax) return void this.#blocks.push(block);
    if (!this.#file) {
      const name = path.join(tmpdir(), `nact-groups-import-${randomUUID()}`);
      this.#file = await open(name, 'ax+', 0o600);
      await unlink(name);
    }
    await this.#file.appendFile(block);
    this.#blocks.push(block.length);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    let at = 0;
    for (const block of this.#blocks) {
      if (typeof block !== 'number') {
        yield block;
        continue;
      }
      const { buffer, bytesRead } = await (this.#file as FileHandle).read(Buffer.alloc(block), 0, block, at);
      at += block;
      yield buffer.subarray(0, bytesRead);
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}
