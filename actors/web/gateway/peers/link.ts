/**
 * What one gateway tells another: notes, each once and in order. One batch is under way at a time, so what a slow
 * gateway has not taken waits here, where a newer note can replace it.
 */
import type { Environment } from '../../../groups/api/index.js';

/** One piece of news. Each listener picks its own kinds. */
export type Note =
  | readonly [kind: 'entry', topic: string, id: string, version: number, json: string, isHeld: boolean]
  | readonly [kind: 'told-all']
  | readonly [kind: 'ping']
  | readonly [kind: 'echo']
  | readonly [kind: 'tag', tag: string]
  | readonly [kind: 'open', sink: number, address: string, ride: string, isPresent: boolean]
  | readonly [kind: 'text', sink: number, text: string]
  | readonly [kind: 'done', sink: number]
  | readonly [kind: 'credit', sink: number, size: number]
  | readonly [kind: 'closed', sink: number, isRenewed?: boolean]
  | readonly [kind: 'end', address: string, ride: string];

/** The number of the last batch that its sender has taken, and perhaps a batch: its number, and its notes as JSON. */
export type Packet = readonly [taken: number, number?: number, notes?: string];

/** A gateway to which this one can send. */
export interface Peer {
  /** While it is true, send no note that clients can cause without limit. */
  readonly isCrowded: boolean;
  /** A note with a key takes the place of a waiting one with that key. */
  send(note: Note, key?: string): void;
}

/** A batch ends with the note that passes so many characters. So it has less than the 256 KiB that any node takes. */
const batchLength = 48 * 1024;
const crowdedNotes = 16_384;
/** An overloaded node drops direct messages, so a batch is repeated after this time. */
const repeatMillis = 5000;

/** The link to one member of the view. It calls `wake` when it may have a packet. */
export class Link implements Peer {
  readonly #waiting = new Map<string | Note, Note>();
  #sent = 0;
  #taken = 0;
  #owesAnswer = false;
  #unconfirmed: string | undefined;
  #cancelRepeat: (() => void) | undefined;

  constructor(
    private readonly env: Pick<Environment, 'after'>,
    private readonly wake: () => void,
    private readonly post: (packet: Packet) => void,
  ) {}

  get isCrowded(): boolean {
    return this.#waiting.size >= crowdedNotes;
  }

  send(note: Note, key?: string): void {
    this.#waiting.set(key ?? note, note);
    if (this.#unconfirmed === undefined) this.wake();
  }

  /** Returns the notes that are new. */
  receive([taken, number, notes]: Packet): readonly Note[] {
    if (taken === this.#sent) this.forgetBatch();
    this.#owesAnswer ||= notes !== undefined;
    this.wake();
    if (notes === undefined || number !== this.#taken + 1) return [];
    this.#taken = number;
    return JSON.parse(notes) as Note[];
  }

  /** Posts what is due. */
  flush(): void {
    this.#unconfirmed ??= this.#nextBatch();
    if (this.#unconfirmed !== undefined && !this.#cancelRepeat) {
      this.#cancelRepeat = this.env.after(repeatMillis, () => {
        this.#cancelRepeat = undefined;
        this.wake();
      });
      this.post([this.#taken, this.#sent, this.#unconfirmed]);
    } else if (this.#owesAnswer) this.post([this.#taken]);
    this.#owesAnswer = false;
  }

  /** Waits no longer for the batch that is under way. */
  forgetBatch(): void {
    this.#cancelRepeat?.();
    this.#cancelRepeat = undefined;
    this.#unconfirmed = undefined;
  }

  #nextBatch(): string | undefined {
    if (this.#waiting.size === 0) return undefined;
    let notes = '';
    for (const [key, note] of this.#waiting) {
      this.#waiting.delete(key);
      notes += `${notes && ','}${JSON.stringify(note)}`;
      if (notes.length >= batchLength) break;
    }
    this.#sent += 1;
    return `[${notes}]`;
  }
}
