/**
 * How sessions move between servers. One server has a session at a time, and gives it out once.
 *
 * - The server to which a client comes back *claims* the session from all others.
 * - A server that closes asks the youngest other one to *adopt* its sessions. That heir fetches them.
 *
 * A claim never falls between the two. If the heir gets it before it fetches, then so does the owner, in causal order.
 * Otherwise the heir answers when it has the sessions.
 */
import { setImmediate } from 'node:timers/promises';
import type { Errand } from '../commands.js';
import { bytesOf, owned, type Parcel } from '../format.js';
import type { Answering } from '../servers.js';
import type { Archive, Found, Piece } from './archive.js';
import type { Cut, Seen } from './journal.js';

/** Sends an errand to the other servers, and passes each result to `take`. Resolves when all are there. */
export type Run = (errand: Errand, take: (result: unknown) => void) => Promise<void>;

/** A session, and where its history goes on in this server's journal. */
export interface Claimed extends Found {
  readonly cut: Cut;
}

/** A long list travels in parts, and its head comes last. So a list without its head is not complete. */
type Part<Item, Head> = { readonly items: Item[] } | { readonly head: Head };

/** The size of one part. Packing it takes a few milliseconds. */
const partBytes = 256 * 1024;

/** One server's side of the protocol. */
export class Handover {
  readonly #archive: Archive;
  readonly #run: Run;
  readonly #drop: (within: string, pid: string) => void;
  readonly #adoptions = new Set<Promise<unknown>>();
  readonly #startedAt = Date.now();
  #isClosing = false;

  /** `drop` ends the connection of a client that has come back before this server has noticed its loss. */
  constructor(archive: Archive, run: Run, drop: (within: string, pid: string) => void) {
    this.#archive = archive;
    this.#run = run;
    this.#drop = drop;
  }

  /**
   * Finds a session at any server. Also for a session of its own it asks the others: only their answers show that this
   * server has every broadcast. Rejects if they do not answer.
   */
  async claim(within: string, pid: string, offset: string): Promise<Claimed | undefined> {
    const { own } = this.#archive;
    const position = own.next;
    const errand = { kind: 'claim', within, pid, offset } as const;
    const { items, head } = await this.#fetch<Parcel, Omit<Found, 'missed'> & { seen: Seen }>(errand);
    if (head) return { ...head, missed: items, cut: { journal: own.id, position, seen: head.seen } };
    await Promise.all(this.#adoptions);
    const found = this.#take(errand);
    return found && { ...found, cut: { journal: own.id, position: own.next, seen: [] } };
  }

  /** Has another server adopt the sessions. Rejects if the others do not answer. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await Promise.all(this.#adoptions);
    if (!this.#archive.hasSessions) return;
    const heirs: [startedAt: number, id: string][] = [];
    await this.#run({ kind: 'find-heirs' }, (heir) => heirs.push(heir as [number, string]));
    // a deploy stops the youngest last
    for (const [, heir] of heirs.sort(([one], [other]) => other - one)) {
      await this.#run({ kind: 'adopt', heir, owner: this.#archive.own.id }, () => undefined);
      if (!this.#archive.hasSessions) return;
    }
  }

  /** Answers the errand of another server. */
  serve(errand: Errand, answering: Answering): void {
    const { id } = this.#archive.own;
    if (errand.kind === 'claim') {
      if (this.#adoptions.size === 0) this.#giveSession(errand, answering);
      else void Promise.all(this.#adoptions).then(() => this.#giveSession(errand, answering));
    } else if (errand.kind === 'find-heirs' && !this.#isClosing) {
      answering.give([this.#startedAt, id]);
      answering.count(1);
    } else if (errand.kind === 'adopt' && errand.heir === id && !this.#isClosing) {
      // the sessions of an owner that fails meanwhile are lost
      const adoption = this.#adopt(errand.owner).catch(() => undefined);
      this.#adoptions.add(adoption);
      void adoption.then(() => {
        this.#adoptions.delete(adoption);
        answering.count(0);
      });
    } else if (errand.kind === 'hand-over' && errand.owner === id) {
      void giveInParts(this.#archive.bequeath(), this.#archive.seen, answering);
    } else answering.count(0);
  }

  #take({ within, pid, offset }: Errand & { kind: 'claim' }): Found | undefined {
    this.#drop(within, pid);
    return this.#archive.take(within, pid, offset);
  }

  #giveSession(errand: Errand & { kind: 'claim' }, answering: Answering): void {
    const found = this.#take(errand);
    if (!found?.data) return answering.count(0);
    const { sid, rooms, data, missed } = found;
    void giveInParts(missed, { sid, rooms, data, seen: this.#archive.seen }, answering);
  }

  async #adopt(owner: string): Promise<void> {
    const { id: journal, next: position } = this.#archive.own;
    const at = performance.now();
    const { items, head: seen } = await this.#fetch<Piece, Seen>({ kind: 'hand-over', owner });
    if (seen) this.#archive.inherit(items, { journal, position, seen }, at);
  }

  async #fetch<Item, Head>(errand: Errand): Promise<{ items: Item[]; head?: Head }> {
    const fetched: { items: Item[]; head?: Head } = { items: [] };
    await this.#run(errand, (result) => {
      const part = owned(result) as Part<Item, Head>;
      if ('head' in part) fetched.head = part.head;
      else for (const item of part.items) fetched.items.push(item);
    });
    return fetched;
  }
}

/** Lets the event loop turn between the parts, so that the node keeps its heartbeat. */
async function giveInParts<Item, Head>(all: readonly Item[], head: Head, { give, count }: Answering): Promise<void> {
  let [items, bytes, parts]: [Item[], number, number] = [[], 0, 0];
  for (const item of all) {
    const size = bytesOf(item);
    if (items.length > 0 && bytes + size > partBytes) {
      give({ items } satisfies Part<Item, Head>);
      [items, bytes, parts] = [[], 0, parts + 1];
      await setImmediate();
    }
    items.push(item);
    bytes += size;
  }
  give({ items } satisfies Part<Item, Head>);
  give({ head } satisfies Part<Item, Head>);
  count(parts + 2);
}
