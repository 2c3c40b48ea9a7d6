/** Keeps what was read until all of it is checked: in memory, and beyond a limit in a temporary file without a name. */
import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

/** Blocks of bytes, which come out in the order in which they went in. */
export class Spool {
  readonly #inMemory: Uint8Array[] = [];
  /** The lengths of the further blocks, which the file has. */
  readonly #inFile: number[] = [];
  #bytes = 0;
  #file: FileHandle | undefined;

  constructor(private readonly memoryBytesMax = 64 * 1024 * 1024) {}

  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  async add(block: Uint8Array): Promise<void> {
    this.#bytes += block.length;
    if (this.#bytes <= this.memoryBytesMax) return void this.#inMemory.push(block);
    if (!this.#file) {
      const name = path.join(tmpdir(), `nact-groups-import-${randomUUID()}`);
      this.#file = await open(name, 'ax+', 0o600);
      await unlink(name);
    }
    await this.#file.appendFile(block);
    this.#inFile.push(block.length);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    yield* this.#inMemory;
    let at = 0;
    for (const length of this.#inFile) {
      const { buffer, bytesRead } = await (this.#file as FileHandle).read(Buffer.alloc(length), 0, length, at);
      at += length;
      yield buffer.subarray(0, bytesRead);
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}
