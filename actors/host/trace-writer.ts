/**
 * Writes the protocol trace to disk, as JSON lines in one file for each incarnation of the node.
 *
 * The node writes the trace of a batch of effects with one synchronous write, before it carries out any of them. So the trace is complete
 * even if somebody kills the process.
 *
 * If a write fails, for example because the disk is full, the trace ends there, and the node goes on without it.
 */
import { closeSync, openSync, writeSync } from 'node:fs';
import path from 'node:path';
import type { Traced, TraceRecord } from '../../lib/trace/format.js';
import { messageOf } from '../../transport/errors.js';
import type { ResolvedOptions } from './options.js';
import type { Runtime } from './runtime.js';

/** The trace of one incarnation of a node. */
export interface TraceWriter {
  /** The name of the file; undefined if the records go to a function. */
  readonly file: string | undefined;
  /** Adds a record. The caller must not act on the recorded event before it has called {@link flush}. */
  record(record: TraceRecord): void;
  /** Writes the records that were added. */
  flush(): void;
  close(): void;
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
  const traced = (record: TraceRecord): Traced => ({ t: nanos(), p, ...record });
  const ended = (why: string): void => void logger.error(`the trace ends here: ${why}`, { domain, node: p });
  if (typeof target !== 'string') return functionTrace(target, traced, ended);
  try {
    const trace = fileTrace(target, traced, ended);
    if (trace.file !== target) logger.info(`the trace of ${p} goes to ${trace.file}`);
    return trace;
  } catch (error) {
    if (isFirst) throw error;
    ended(messageOf(error));
    return undefined;
  }
}

/** Adds the time and the node's id to a record. The time is in monotonic nanoseconds, the same for all processes of a machine. */
type StampRecord = (record: TraceRecord) => Traced;

/** Returns a function that calls `act` until it throws for the first time. Then it calls `failed` once, and does nothing more. */
function untilFailure<Value>(act: (value: Value) => void, failed: (why: string) => void): (value: Value) => void {
  let isOver = false;
  return (value) => {
    if (isOver) return;
    try {
      act(value);
    } catch (error) {
      isOver = true;
      failed(messageOf(error));
    }
  };
}

function fileTrace(target: string, traced: StampRecord, ended: (why: string) => void): TraceWriter & { file: string } {
  const { file, descriptor } = openNew(target);
  const write = untilFailure(
    (bytes: Uint8Array) => {
      for (let at = 0; at < bytes.length;) at += writeSync(descriptor, bytes, at);
    },
    (why) => ended(`${file}: ${why}`),
  );
  let lines = '';
  return {
    file,
    record(record) {
      lines += `${JSON.stringify(traced(record))}\n`;
    },
    flush() {
      if (lines === '') return;
      const bytes = Buffer.from(lines);
      lines = '';
      write(bytes);
    },
    close() {
      this.flush();
      closeSync(descriptor);
    },
  };
}

/** Creates the file `name.jsonl`, or the first of `name.2.jsonl`, `name.3.jsonl` and so on that does not exist. */
function openNew(target: string): { file: string; descriptor: number } {
  const { dir, name, ext } = path.parse(target);
  for (let number = 1; ; number++) {
    const file = number === 1 ? target : path.join(dir, `${name}.${number}${ext}`);
    try {
      return { file, descriptor: openSync(file, 'wx') };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}

function functionTrace(
  target: (record: Traced) => void,
  traced: StampRecord,
  ended: (why: string) => void,
): TraceWriter {
  return {
    file: undefined,
    record: untilFailure((record: TraceRecord) => target(traced(record)), ended),
    flush: () => undefined,
    close: () => undefined,
  };
}
