/** The messages between a process and a shard's coordinator, and their cells. */
import type { Packed } from '../../storage/codec/packed.js';
import type { Cells } from '../../sharding/layer.js';
import type { Answer } from '../model/answer.js';
import { assertNever } from '../model/assert.js';
import type { Verdict } from '../replica/records/journals.js';
import { decodeFromFeed, decodeToFeed, type FromFeed, type ToFeed } from './event-wire.js';
import type { Cursor } from './progress-cursor.js';
import type { IndexMessage } from './query-wire.js';

/**
 * As `lowest` of an answer in a commit, it tells the caller to wait for the reply, which comes behind the call's progress.
 * Calls are numbered from 1, so the replicas forget no answer for it.
 */
export const notToOverhear = 0;

/** A call on its way. */
export interface CallMessage {
  readonly kind: 'call';
  readonly number: number;
  /** Its caller waits for no number below `lowest`, and has `had` so many answers over this connection. */
  readonly lowest: number;
  readonly had: number;
  readonly key: string;
  readonly call: Packed;
  readonly timeout: number;
  readonly timesSent: number;
  /** True if its caller takes the answers from the commits that its own replica applies. */
  readonly overhears: boolean;
  /** Only a call of a method or of `callAs` has this. */
  readonly origin: Packed | undefined;
  readonly trace: Uint8Array | undefined;
  /** The caller's cursor, or ''. Without it, as from a method, the caller gets no progress. */
  readonly progressAfter: string | undefined;
  /** Only for an inner call that may be refused: the milliseconds that are left of its caller's time limit. */
  readonly timeLeft?: number | undefined;
}

/** The answer to a `roll-call`: of the numbers below this one, just these have no answer. */
export interface Awaiting {
  readonly kind: 'awaiting';
  readonly below: number;
  readonly open: readonly number[];
}

/** A message of replica/records/transactions.ts for a key. `transacted` is its reply. */
export interface TransactMessage {
  readonly kind: 'transact';
  readonly number: number;
  readonly key: string;
  readonly data: Packed;
}

/**
 * What a process says. With `release`, nobody can repeat an inner call any more. With `lift`, no method waits for one
 * any more, so it must not be refused. With `rest`, the process has paused.
 */
export type ToCoordinator =
  | CallMessage
  | Awaiting
  | IndexMessage
  | TransactMessage
  | { readonly kind: 'release'; readonly id: string; readonly ticket: number | undefined }
  | { readonly kind: 'lift'; readonly number: number }
  | { readonly kind: 'rest'; readonly lowest: number; readonly had: number };

/** The outcome of a call. Only a method's call learns more than the answer. */
export interface Reply {
  readonly answer: Answer;
  readonly verdict?: Verdict | undefined;
  /** Set if the call has not run, and needs a ticket above this one. */
  readonly fence?: number | undefined;
  /** True if a retry would fail in the same way. */
  readonly isFinal?: boolean | undefined;
  /** The cursor of the end if the run has streamed. '' for the answer of an earlier run of which nothing else is left. */
  readonly progressEnd?: string | undefined;
}

/** What a coordinator says. */
export type ToClient =
  | { readonly kind: 'reply'; readonly number: number; readonly reply: Reply }
  | { readonly kind: 'progress'; readonly number: number; readonly cursor: Cursor; readonly value: Packed | undefined }
  | { readonly kind: 'transacted'; readonly number: number; readonly data: Packed }
  | IndexMessage
  | { readonly kind: 'roll-call' }
  | { readonly kind: 'full' | 'free'; readonly key: string };

/** The cells of a message. */
export function encode(message: ToCoordinator | ToClient): Cells {
  switch (message.kind) {
    case 'call': {
      const { number, lowest, had, key, call, timeout, timesSent, overhears, origin, trace } = message;
      const cells = [
        number,
        lowest,
        had,
        key,
        call,
        timeout,
        timesSent,
        Number(overhears),
        origin,
        trace,
        message.progressAfter,
      ];
      return message.timeLeft === undefined ? cells : [...cells, message.timeLeft];
    }
    case 'reply': {
      const { answer, verdict, fence, isFinal = false, progressEnd } = message.reply;
      const cells = [answer[0], message.number, answer[1]];
      if (!verdict && progressEnd === undefined) return cells;
      return [...cells, verdict, fence, Number(isFinal), progressEnd];
    }
    case 'progress':
      return [message.kind, message.number, message.cursor.run, message.cursor.count, message.value];
    case 'transact':
      return [message.kind, message.number, message.key, message.data];
    case 'index':
    case 'transacted':
      return [message.kind, message.number, message.data];
    case 'release':
      return [message.kind, message.id, message.ticket];
    case 'lift':
      return [message.kind, message.number];
    case 'rest':
      return [message.kind, message.lowest, message.had];
    case 'roll-call':
      return [message.kind];
    case 'awaiting':
      return [message.kind, message.below, ...message.open];
    case 'full':
    case 'free':
      return [message.kind, message.key];
    default:
      return assertNever(message);
  }
}

/** The message of a process. */
export function decodeToCoordinator(cells: Cells): ToCoordinator | ToFeed {
  const kind = cells[0];
  if (kind === 'index') return { kind, number: cells[1] as number, data: cells[2] };
  if (kind === 'release') return { kind, id: cells[1] as string, ticket: cells[2] as number | undefined };
  if (kind === 'lift') return { kind, number: cells[1] as number };
  if (kind === 'rest') return { kind, lowest: cells[1] as number, had: cells[2] as number };
  if (kind === 'awaiting') return { kind, below: cells[1] as number, open: cells.slice(2) as number[] };
  if (kind === 'transact')
    return { kind, number: cells[1] as number, key: cells[2] as string, data: cells[3] as Packed };
  if (typeof kind !== 'number') return decodeToFeed(cells);
  return {
    kind: 'call',
    number: kind,
    lowest: cells[1] as number,
    had: cells[2] as number,
    key: cells[3] as string,
    call: cells[4] as Packed,
    timeout: cells[5] as number,
    timesSent: cells[6] as number,
    overhears: cells[7] === 1,
    origin: cells[8],
    trace: cells[9] as Uint8Array | undefined,
    progressAfter: cells[10] as string | undefined,
    timeLeft: cells[11] as number | undefined,
  };
}

/** The message of a coordinator. */
export function decodeToClient(cells: Cells): ToClient | FromFeed {
  const kind = cells[0];
  if (kind === 'index') return { kind, number: cells[1] as number, data: cells[2] };
  if (kind === 'full' || kind === 'free') return { kind, key: cells[1] as string };
  if (kind === 'roll-call') return { kind };
  if (kind === 'transacted') return { kind, number: cells[1] as number, data: cells[2] as Packed };
  if (kind === 'progress') {
    const cursor = { run: cells[2] as string, count: cells[3] as number };
    return { kind, number: cells[1] as number, cursor, value: cells[4] };
  }
  if (kind !== 'result' && kind !== 'error') return decodeFromFeed(cells);
  const reply: Reply = {
    answer: [kind, cells[2] as Packed],
    verdict: (cells[3] as Verdict | undefined) ?? 'none',
    fence: cells[4] as number | undefined,
    isFinal: cells[5] === 1,
    progressEnd: cells[6] as string | undefined,
  };
  return { kind: 'reply', number: cells[1] as number, reply };
}
