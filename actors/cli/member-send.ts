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
class Send {
  count = NaN;
  /** Bytes of each message. */
  size = 100;
  uniform = false;
  /** Messages a second; undefined means as fast as possible. */
  rate: number | undefined;
  /** With a rate: so many messages go at a time. */
  batch = 1;

  constructor(
    readonly until: Confirmation,
    public order: Order = until === 'durable' ? 'total' : 'fifo',
  ) {}
}

const orders = ['fifo', 'causal', 'total', 'barrier'] as const;
/** Messages between two waits for flow control when no rate is given. */
const burst = 64;
/** A `send` at a low rate notices `stop` within this time. */
const pauseMillisMax = 250;

/** Reads `N [--size B] [--order O] [--uniform] [--rate R [--batch K]]`. Throws if it is something else. */
export function parseSend(words: readonly string[], until: Confirmation): Send {
  const usage = 'send N [--size B] [--order fifo|causal|total|barrier] [--uniform] [--rate R [--batch K]]';
  const refuse = (why: string): never => {
    throw new Error(`${why}: ${usage}`);
  };
  const numberOf = (what: string, word?: string, value = Number(word)): number =>
    Number.isFinite(value) && value >= 0 ? value : refuse(`${what} needs a number, not '${word ?? ''}'`);
  const orderOf = (word = ''): Order => orders.find((each) => each === word) ?? refuse(`unknown order '${word}'`);
  const send = new Send(until);
  for (let i = 0; i < words.length; i++) {
    const word = words[i] as string;
    if (word === '--uniform') send.uniform = true;
    else if (word === '--size') send.size = numberOf(word, words[++i]);
    else if (word === '--rate') send.rate = numberOf(word, words[++i]);
    else if (word === '--batch') send.batch = numberOf(word, words[++i]);
    else if (word === '--order') send.order = orderOf(words[++i]);
    else if (Number.isNaN(send.count) && !word.startsWith('--')) send.count = numberOf('send', word);
    else refuse(`unexpected '${word}'`);
  }
  if (Number.isNaN(send.count)) refuse('the number of messages is missing');
  if (send.rate === 0) refuse('--rate must be above 0');
  if (!Number.isInteger(send.batch) || send.batch === 0) refuse('--batch must be a whole number above 0');
  if (send.batch > 1 && send.rate === undefined) refuse('--batch needs --rate');
  return send;
}

/** Sends until all is sent or the signal aborts. Resolves with the `done` line once no message is open. */
export async function runSend(ref: GroupRef<MemberMessage>, send: Send, signal: AbortSignal): Promise<object> {
  const { count, size, order, uniform, rate, batch, until } = send;
  let sent = 0;
  let stable = 0;
  let failed = 0;
  let allSettled: (() => void) | undefined;
  const noting = (ok: boolean) => () => {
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
          last[until].then(noting(true), noting(false));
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
