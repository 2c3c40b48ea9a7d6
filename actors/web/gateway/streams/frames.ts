/** Views as server-sent events: whole, or as the difference to the view that a client has. */
import { createHash } from 'node:crypto';
import type { Share } from '../budget.js';
import { deltaOf } from '../delta.js';

/** A view with fewer characters always travels whole. */
const deltaLengthMin = 512;

/** So many bytes of a text's hash, in a form that fits into ids and URLs. */
export function digestOf(text: string, bytes: number): string {
  return createHash('sha256').update(text).digest().toString('base64url', 0, bytes);
}

/** One view of one path, for all watchers that see it. Its id depends on these two alone. */
export class Frame {
  readonly id: string;
  readonly data: string;
  #whole: Uint8Array | undefined;
  #deltas: Map<Base, Uint8Array> | undefined;

  constructor(
    private readonly path: string,
    json: string,
  ) {
    this.data = `{"watch":${JSON.stringify(path)},"value":${json}}`;
    this.id = digestOf(this.data, 12);
  }

  /** The event for a client that has this base, or none. */
  bytesAfter(base?: Base): Uint8Array {
    if (!base) return (this.#whole ??= Buffer.from(`id: ${this.id}\ndata: ${this.data}\n\n`));
    this.#deltas ??= new Map();
    const bytes = this.#deltas.get(base) ?? this.#deltaAfter(base);
    this.#deltas.set(base, bytes);
    return bytes;
  }

  #deltaAfter(base: Base): Uint8Array {
    const delta = JSON.stringify({ watch: this.path, pieces: deltaOf(base.data, this.data) });
    if (delta.length > this.data.length / 2) return this.bytesAfter();
    return Buffer.from(`event: delta\nid: ${this.id}\ndata: ${delta}\n\n`);
  }
}

/** The data of a frame that some clients have. */
export interface Base {
  readonly id: string;
  readonly data: string;
  holders: number;
}

/** Keeps each base once, and all within the share of one client. */
export class Bases {
  readonly #all = new Map<string, Base>();

  constructor(private readonly share: Share) {}

  /** Undefined if the frame is small, or there is no room. The next view then travels whole. */
  hold({ id, data }: Frame): Base | undefined {
    if (data.length < deltaLengthMin) return undefined;
    const base = this.#all.get(id) ?? { id, data, holders: 0 };
    if (base.holders === 0 && !this.share.tryTake('bytes', 2 * data.length)) return undefined;
    base.holders += 1;
    this.#all.set(id, base);
    return base;
  }

  release(base: Base): void {
    base.holders -= 1;
    if (base.holders > 0) return;
    this.#all.delete(base.id);
    this.share.take('bytes', -2 * base.data.length);
  }
}
