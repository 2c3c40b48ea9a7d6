/** The commands `send` and `ask` of `nact-groups member`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ask, AskFailed, AskTimedOut, GroupFull, multicast } from '../../groups/api/index.js';
import type { AskOptions, GroupRef, Order, Receipt, Reply, Unanswered } from '../../groups/api/index.js';
import type { MemberMessage } from './member-state.js';

const orders = ['fifo', 'causal', 'total', 'barrier'] as const;
/** Messages between two waits for flow control when no rate is given. */
const burst = 64;
/** A `send` at a low rate notices `stop` within this time. */
const pauseMillisMax = 250;

/** Reads `N [--size B] [--order O] [--uniform] [--rate R [--batch K]]`. Throws if it is something else. */
export function parseSend(words: readonly string[], until: 'stable' | 'durable') {
  const usage = 'send N [--size B] [--order fifo|causal|total|barrier] [--uniform] [--rate R [--batch K]]';
  const refuse = (why: string): never => {
    throw new Error(`${why}: ${usage}`);
  };
  const numberOf = (what: string, word?: string, value = Number(word)): number =>
    Number.isFinite(value) && value >= 0 ? value : refuse(`${what} needs a number, not '${word ?? ''}'`);
  const orderOf = (word = ''): Order => orders.find((each) => each === word) ?? refuse(`unknown order '${word}'`);
  const send = {
    count: NaN,
    /** Bytes of each message. */
    size: 100,
    order: orderOf(until === 'durable' ? 'total' : 'fifo'),
    uniform: false,
    /** Messages a second; undefined means as fast as possible. */
    rate: undefined as number | undefined,
    /** With a rate: so many messages go at a time. */
    batch: 1,
    /** The promise of a receipt for which the command waits. */
    until,
  };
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

type Send = ReturnType<typeof parseSend>;

/**
 * Multicasts at a given rate, or as fast as flow control allows, until all is sent or the signal aborts. Resolves once
 * no message is open, with a `done` line that counts what is stable, or durable in a durable group.
 */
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

/** Reads `all|majority|one|N TEXT`. Throws if it is something else. */
export function parseAsk([who = '']: string[], rest: string): Pick<AskOptions, 'replies'> & { text: string } {
  const text = rest.slice(who.length).trim();
  const count = /^[1-9]\d*$/.test(who) ? Number(who) : undefined;
  const replies = who === 'all' || who === 'majority' || who === 'one' ? who : count;
  const usage = 'ask all|majority|one|N TEXT';
  if (replies === undefined) throw new Error(`'${who}' is not a number of members: ${usage}`);
  if (text === '') throw new Error(`the text is missing: ${usage}`);
  return { replies, text };
}

/** Asks the members; each replies with its name and the text. Returns the fields of the command's `done` line. */
export async function runAsk(ref: GroupRef<MemberMessage>, words: string[], rest: string): Promise<object> {
  const { replies, text } = parseAsk(words, rest);
  const from = performance.now();
  const resultOf = (came: readonly Reply[], missing: readonly Unanswered[]) => ({
    replies: came.map(({ member, value }) => ({ member: member.name, value })),
    missing: missing.map(({ member, why }) => ({ member: member.name, why })),
    ms: Math.round(1000 * (performance.now() - from)) / 1000,
  });
  try {
    const came = await ask(ref, { type: 'ask', text }, { replies, order: 'total' });
    return { ok: true, ...resultOf(came, came.missing) };
  } catch (error) {
    if (!(error instanceof AskTimedOut) && !(error instanceof AskFailed)) throw error;
    return { ok: false, error: error.message, ...resultOf(error.replies, error.missing) };
  }
}
