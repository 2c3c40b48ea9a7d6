/** The calls of a process to one group, from the user's call to the result. They leave in batches, within a window. */
import { ignore, type Settler } from '../base/waiting.js';
import type { Operation } from './machine.js';

/** While the process is cut off, a call fails or waits. A `patient` one waits only for a process that stands still. */
export type Mode = 'refuse' | 'patient' | 'queue';

/** One operation and whoever waits for its result. */
export interface Call {
  readonly op: Operation | null;
  /** The encoded operation has no more bytes than this. */
  readonly bytes: number;
  /** A `session` call waits during a cut, and ends with its session. */
  readonly mode: Mode | 'session';
  settler: Settler<unknown> | undefined;
  stage: 'queued' | 'sent' | 'withdrawn';
}

const batchCalls = 256;
/** Limits of what is sent and has no result yet. */
const windowBatches = 64;
const windowBytes = 16 * 1024 * 1024;
/** The most that may wait to be sent. */
const queueBytesMax = 256 * 1024 * 1024;

/** Calls in the order in which they were made. */
export class Calls {
  #queued: Call[] = [];
  /** The calls before this place in `#queued` have left. */
  #next = 0;
  #withdrawn = 0;
  #sent: Call[][] = [];
  /** So many calls of the oldest sent batch have their results. */
  #answered = 0;
  #sentBytes = 0;
  queuedBytes = 0;

  constructor(private readonly batchBytes: number) {}

  get queued(): number {
    return this.#queued.length - this.#next;
  }

  get isEmpty(): boolean {
    return this.queued === 0 && this.#sent.length === 0;
  }

  get isFull(): boolean {
    return this.queuedBytes > queueBytesMax;
  }

  get isWindowOpen(): boolean {
    return this.#sent.length < windowBatches && this.#sentBytes < windowBytes;
  }

  /** The calls that are sent and have no result yet. */
  get #unanswered(): Call[] {
    return this.#sent.flat().slice(this.#answered);
  }

  add(call: Call): void {
    this.#queued.push(call);
    this.queuedBytes += call.bytes;
  }

  /** Keeps a call from being sent. Returns false if it is too late. */
  withdraw(call: Call): boolean {
    if (call.stage === 'sent') return false;
    call.stage = 'withdrawn';
    if (2 * ++this.#withdrawn > this.queued) this.takeQueued(() => false);
    return true;
  }

  /** Removes the chosen calls from those that wait to be sent, and returns them. */
  takeQueued(isChosen: (call: Call) => boolean): Call[] {
    const all = this.#queued.slice(this.#next).filter(({ stage }) => stage === 'queued');
    this.#queued = [];
    this.#next = this.queuedBytes = this.#withdrawn = 0;
    for (const call of all) if (!isChosen(call)) this.add(call);
    return all.filter(isChosen);
  }

  /** Fails the calls that were sent, since nobody knows what became of them. Those that only wait are sent again. */
  endSession(uncertain: Error): void {
    for (const call of this.#unanswered) {
      if (call.op === null && call.mode === 'queue') this.add(Object.assign(call, { stage: 'queued' }));
      else reject([call], uncertain);
    }
    this.#sent = [];
    this.#answered = this.#sentBytes = 0;
    this.takeQueued(({ mode }) => mode === 'session');
  }

  /** Puts the sent calls back at the head of the queue. Their session has ended, and none of them has taken effect. */
  sendAgain(): void {
    const calls = [...this.#unanswered, ...this.takeQueued(() => true)];
    this.#sent = [];
    this.#answered = this.#sentBytes = 0;
    for (const call of calls) if (call.mode !== 'session') this.add(Object.assign(call, { stage: 'queued' }));
  }

  /** Fails the calls that may not wait while the process is cut off. */
  refuse(unsent: Error, uncertain: Error, mayWait: (mode: Call['mode']) => boolean): void {
    const isRefused = ({ mode }: Call) => !mayWait(mode);
    reject(this.takeQueued(isRefused), unsent);
    reject(this.#unanswered.filter(isRefused), uncertain);
  }

  /** Fails the calls that wait to be sent: all, or all but the operations that may wait. */
  fail(why: Error, isAll: boolean): void {
    for (const { settler } of this.takeQueued(({ mode, op }) => isAll || mode !== 'queue' || op === null))
      settler?.reject(why);
  }

  /** Sends an empty operation ahead of the queue. */
  sendProbe(send: (ops: null[]) => void, resolve: () => void): void {
    send([null]);
    this.#sent.push([{ op: null, bytes: 0, mode: 'session', stage: 'sent', settler: { resolve, reject: ignore } }]);
  }

  /** Gives the next batch to `send`. If that throws, the calls stay in the queue. */
  sendBatch(send: (ops: (Operation | null)[]) => void): void {
    const batch: Call[] = [];
    let bytes = 0;
    let end = this.#next;
    for (; end < this.#queued.length && batch.length < batchCalls; end++) {
      const call = this.#queued[end] as Call;
      if (bytes > 0 && bytes + call.bytes > this.batchBytes) break;
      bytes += call.bytes;
      if (call.stage === 'queued') batch.push(call);
    }
    if (batch.length > 0) {
      send(batch.map(({ op }) => op));
      this.#sent.push(batch);
    }
    for (const call of batch) {
      call.stage = 'sent';
      this.#sentBytes += call.bytes;
    }
    this.queuedBytes -= bytes;
    this.#next = end;
    if (2 * end < this.#queued.length) return;
    this.#queued = this.#queued.slice(end);
    this.#next = 0;
  }

  /** Gives the oldest sent call its result. */
  answer(result: unknown): void {
    const batch = this.#sent[0] as Call[];
    const call = batch[this.#answered++] as Call;
    this.#sentBytes -= call.bytes;
    if (this.#answered === batch.length) {
      this.#sent.shift();
      this.#answered = 0;
    }
    call.settler?.resolve(result);
  }
}

function reject(calls: readonly Call[], why: Error): void {
  for (const call of calls) {
    call.settler?.reject(why);
    call.settler = undefined;
  }
}
