/** What a coordinator keeps of a run's progress, so that a caller who comes back can go on. No replica has any of it. */
import { randomBytes } from 'node:crypto';
import type { Environment } from '../../groups/api/index.js';
import type { Packed } from '../../storage/codec/packed.js';
import { RecentValues } from '../client/recent-values.js';

/** About 25,000 words. */
const bytesMax = 1024 * 1024;
/** A client needs a few seconds to find another gateway. The bytes are for all shards of a type in one process. */
const afterEnd = { millis: 10_000, bytesMax: 32 * 1024 * 1024, overheadBytes: 1024 };

/** The latest values of one run. */
export class Transcript {
  /** Names the run among all runs of its call, at any coordinator. */
  readonly run = randomBytes(9).toString('base64url');
  readonly values = new RecentValues(bytesMax);
  readonly listeners = new Set<() => void>();

  /** Undefined stands for a gap. */
  add(value: Packed | undefined): void {
    this.values.push(value);
    for (const listener of this.listeners) listener();
  }
}

/** The transcripts of the runs that have just returned in one term, by the ids of their calls. An id includes its user. */
export class RecentTranscripts {
  readonly #kept = new Map<string, Transcript>();

  constructor(private readonly runtime: { readonly env: Pick<Environment, 'after'>; transcriptBytes: number }) {}

  /** Without room, a caller who comes back gets a gap. */
  keep(id: string, transcript: Transcript): void {
    const { runtime } = this;
    const bytes = afterEnd.overheadBytes + transcript.values.bytes;
    if (runtime.transcriptBytes + bytes > afterEnd.bytesMax) return;
    runtime.transcriptBytes += bytes;
    this.#kept.set(id, transcript);
    runtime.env.after(afterEnd.millis, () => {
      runtime.transcriptBytes -= bytes;
      if (this.#kept.get(id) === transcript) this.#kept.delete(id);
    });
  }

  get(id: string): Transcript | undefined {
    return this.#kept.get(id);
  }

  /** Call it when a call runs again: its answer will be that of the new run. */
  drop(id: string): void {
    if (this.#kept.size > 0) this.#kept.delete(id);
  }
}
