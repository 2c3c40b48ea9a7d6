/**
 * The command `send` of `nact-groups member`: multicasts at a given rate, or as fast as flow control allows, and counts
 * what becomes stable, or durable in a durable group.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { GroupFull, multicast, type GroupRef, type Order, type Receipt } from '../index.js';
import type { MemberMessage } from './member-state.js';

/** The promise of a receipt for which commands wait. */
export type Confirmation = 'stable' | 'durable';

/** The arguments of `send`. */
export interface Send {
  readonly count: number;
  /** Bytes of each message. */
  readonly size: number;
  readonly order: Order;
  readonly uniform: boolean;
  /** Messages a second; undefined means as fast as possible. */
  readonly rate: number | undefined;
  /** With a rate: so many messages go at a time. */
  readonly batch: number;
  readonly until: Confirmation;
}

/** The fields of the command's `done` line. */
export interface SendResult {
  readonly ok: boolean;
  readonly sent: number;
  readonly stable: number;
  readonly failed: number;
  /** From the first multicast until the last is confirmed, in milliseconds. */
  readonly ms: number;
}

/** Messages between two waits for flow control when no rate is given. */
const burst = 64;
const sizeDefault = 100;
/** A `send` at a low rate notices `stop` within this time. */
const pauseMillisMax = 250;

/** Reads `N [--size B] [--order O] [--uniform] [--rate R [--batch K]]`. Throws if it is something else. */
export function parseSend(words: readonly string[], until: Confirmation): Send {
  const usage = 'send N [--size B] [--order fifo|causal|total|barrier] [--uniform] [--rate R [--batch K]]';
  let count: number | undefined;
  let size = sizeDefault;
  let order: Order = until === 'durable' ? 'total' : 'fifo';
  let uniform = false;
  let rate: number | undefined;
  let batch = 1;
  const numberOf = (word: string | undefined, what: string): number => {
    const value = Number(word);
    if (word === undefined || !Number.isFinite(value) || value < 0)
      throw new Error(`${what} needs a number, not '${word ?? ''}': ${usage}`);
    return value;
  };
  for (let i = 0; i < words.length; i++) {
    const word = words[i] as string;
    if (word === '--uniform') uniform = true;
    else if (word === '--size') size = numberOf(words[++i], word);
    else if (word === '--rate') rate = numberOf(words[++i], word);
    else if (word === '--batch') batch = numberOf(words[++i], word);
    else if (word === '--order') {
      const value = words[++i];
      const known = (['fifo', 'causal', 'total', 'barrier'] as const).find((each) => each === value);
      if (known === undefined) throw new Error(`unknown order '${value ?? ''}': ${usage}`);
      order = known;
    } else if (count === undefined && !word.startsWith('--')) count = numberOf(word, 'send');
    else throw new Error(`unexpected '${word}': ${usage}`);
  }
  if (count === undefined) throw new Error(`the number of messages is missing: ${usage}`);
  if (rate === 0) throw new Error(`--rate must be above 0: ${usage}`);
  if (!Number.isInteger(batch) || batch === 0) throw new Error(`--batch must be a whole number above 0: ${usage}`);
  if (batch > 1 && rate === undefined) throw new Error(`--batch needs --rate: ${usage}`);
  return { count, size, order, uniform, rate, batch, until };
}

/** Sends until all is sent or the signal aborts. Resolves when every message is confirmed or has failed. */
export async function runSend(ref: GroupRef<MemberMessage>, send: Send, signal: AbortSignal): Promise<SendResult> {
  const { count, size, order, uniform, rate, batch, until } = send;
  let sent = 0;
  let stable = 0;
  let failed = 0;
  let allSettled: (() => void) | undefined;
  const note = (ok: boolean) => {
    if (ok) stable += 1;
    else failed += 1;
    if (stable + failed === sent) allSettled?.();
  };
  const from = performance.now();
  let last: Receipt | undefined;
  try {
    while (sent < count && !signal.aborted) {
      const due =
        rate === undefined
          ? sent + burst
          : batch * (Math.floor(((performance.now() - from) * rate) / (1000 * batch)) + 1);
      try {
        for (; sent < Math.min(count, due); sent++) {
          last = multicast(ref, load(size, sent), { order, uniform });
          last[until].then(
            () => note(true),
            () => note(false),
          );
        }
      } catch (failure) {
        if (!(failure instanceof GroupFull)) throw failure;
      }
      if (rate === undefined) await last?.accepted;
      else if (sent < count) await sleep(pauseUntil(from + (1000 * due) / rate));
    }
  } catch (failure) {
    if (sent === 0) throw failure;
  }
  const isDone = sent === count || signal.aborted;
  if (stable + failed < sent) await new Promise<void>((resolve) => (allSettled = resolve));
  return { ok: failed === 0 && isDone, sent, stable, failed, ms: Math.round(performance.now() - from) };
}

/** How long to sleep for a message that is due at this time. */
function pauseUntil(time: number): number {
  return Math.max(1, Math.min(pauseMillisMax, Math.ceil(time - performance.now())));
}

/** A message of `size` bytes that begins with its number. */
function load(size: number, number: number): Uint8Array {
  const bytes = new Uint8Array(size);
  for (let i = 0, rest = number; i < Math.min(8, size); i++, rest = Math.floor(rest / 256)) bytes[i] = rest % 256;
  return bytes;
}
