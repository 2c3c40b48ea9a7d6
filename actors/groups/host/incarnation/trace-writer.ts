/**
 * Writes the protocol trace to disk, as JSON lines in one file for each incarnation of the node.
 *
 * The node writes the trace of a batch of effects with one synchronous write, before it carries out any of them. So the trace is complete
 * even if somebody kills the process.
 *
 * If a write fails, for example because the disk is full, the trace ends there, and the node goes on without it.
 */
import { closeSync, openSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Traced, TraceRecord } from '../../../../lib/trace/format.js';
import { messageOf } from '../../../../transport/errors.js';
import type { ResolvedOptions } from '../options/options.js';
import type { Runtime } from '../runtime/runtime.js';

export class TraceWriter {
  /** The name of the file; undefined if the records go to a function. */
  readonly file: string | undefined;
  /** The last number in the name of a system state in this trace: see `TracedCopy` in replica/system-state.ts. */
  copiesNamed = 0;
  readonly #descriptor: number | undefined;
  #lines = '';
  #isOver = false;

  /** `traced` adds the time and the node's id to a record. `ended` is called at the first failure. */
  constructor(
    private readonly target: string | ((record: Traced) => void),
    private readonly traced: (record: TraceRecord) => Traced,
    private readonly ended: (why: string) => void,
  ) {
    if (typeof target === 'string') [this.file, this.#descriptor] = openNew(target);
  }

  /** Adds a record. The caller must not act on the recorded event before it has called {@link flush}. */
  record(record: TraceRecord): void {
    const { target } = this;
    if (typeof target === 'string') this.#lines += `${JSON.stringify(this.traced(record))}\n`;
    else this.#attempt(() => target(this.traced(record)));
  }

  /** Writes the records that were added. */
  flush(): void {
    if (this.#lines !== '') this.#attempt(() => writeFileSync(this.#descriptor as number, this.#lines));
    this.#lines = '';
  }

  close(): void {
    this.flush();
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
  }

  #attempt(write: () => void): void {
    try {
      if (!this.#isOver) write();
    } catch (error) {
      this.#isOver = true;
      this.ended(this.file === undefined ? messageOf(error) : `${this.file}: ${messageOf(error)}`);
    }
  }
}

/**
 * Starts the trace of one incarnation; undefined if the user wants none. Never writes to an existing file, but puts the next free number
 * into the name.
 *
 * Throws if it cannot open the file of a node's first incarnation. A later incarnation goes on without a trace.
 */
export function openTrace(
  { trace: target, domain, logger }: Pick<ResolvedOptions, 'trace' | 'domain' | 'logger'>,
  p: string,
  { nanos }: Pick<Runtime, 'nanos'>,
  isFirst: boolean,
): TraceWriter | undefined {
  if (target === undefined) return undefined;
  // monotonic nanoseconds, the same for all processes of a machine
  const traced = (record: TraceRecord): Traced => ({ t: nanos(), p, ...record });
  const ended = (why: string): void => void logger.error(`the trace ends here: ${why}`, { domain, node: p });
  try {
    const trace = new TraceWriter(target, traced, ended);
    if (trace.file && trace.file !== target) logger.info(`the trace of ${p} goes to ${trace.file}`);
    return trace;
  } catch (error) {
    if (isFirst) throw error;
    ended(messageOf(error));
    return undefined;
  }
}

/** Creates the file `name.jsonl`, or the first of `name.2.jsonl`, `name.3.jsonl` and so on that does not exist. */
function openNew(target: string): [file: string, descriptor: number] {
  const { dir, name, ext } = path.parse(target);
  for (let number = 1; ; number++) {
    const file = number === 1 ? target : path.join(dir, `${name}.${number}${ext}`);
    try {
      return [file, openSync(file, 'wx', 0o600)];
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}
