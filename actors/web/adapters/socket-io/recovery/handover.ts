/**
 * How sessions move between servers. One server owns a session at a time, and gives it out once.
 *
 * - The server to which a client comes back *claims* the session from all others.
 * - A server that closes asks the youngest other one to *adopt* its sessions. That successor fetches them.
 * - A server that has lost clients asks another one to *back up* their sessions. That one fetches copies. A copy counts
 *   only if its owner has died, and every claim ends it.
 *
 * A claim never misses a session that is moving between two servers. If the successor gets it before it fetches, then
 * so does the owner, in causal order. Otherwise the successor answers when it has fetched.
 */
import { randomInt, randomUUID } from 'node:crypto';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { withoutContents } from '../../../../../lib/contents.js';
import type { RecoveryRpc } from '../commands.js';
import { bytesOf, owned, type PackedCommand } from '../format.js';
import type { Answering } from '../servers.js';
import type { Archive, SessionBackup, RecoveredSession, Piece } from './archive.js';
import type { JournalSwitch, SeenCommands } from './journal.js';

/** A session, and where its history goes on in this server's journal. */
export interface Claimed extends RecoveredSession {
  readonly journalSwitch: JournalSwitch;
}

/** A server's answer to `roll-call`, the RPC that lists the other servers. */
interface HandoverPeer {
  readonly id: string;
  readonly process: string;
  readonly startedAt: number;
}

type SessionClaim = Extract<RecoveryRpc, { kind: 'claim' }>;
type HandoverHead = Omit<RecoveredSession, 'missed'> & { readonly seen: SeenCommands };

/** Sends an RPC to the other servers, and passes each result to `take`. Resolves when all are there. */
export type RunRpc = (rpc: RecoveryRpc, take: (result: unknown) => void) => Promise<void>;

/** A long list travels in parts. Its head comes last, so a list without its head is not complete. */
interface ListPart<Item, Head> {
  readonly from: string;
  readonly items: Item[];
  readonly head?: Head;
}

/** The size of one part. Packing it takes a few milliseconds. */
const partBytes = 256 * 1024;
const thisProcess = randomUUID();
/** The pause between two backups, so that one serves many clients. */
const backupMillis = 200;

/** One server's part in the protocol. */
export class Handover {
  readonly #me: HandoverPeer;
  readonly #fetches = new Set<Promise<unknown>>();
  /** The private ids of the sessions that wait for a backup. */
  readonly #uncopied = new Set<string>();
  /** This server's own claims. The others have had them, so a copy made now would outlast its session. */
  readonly #claims = new Set<SessionClaim>();
  /** The server that has taken the last backup. */
  #keeper: string | undefined;
  #isBackingUp = false;
  #isClosing = false;
  #isFailing = false;

  /** `drop` ends the connection of a client that has come back before this server has noticed its loss. */
  constructor(
    private readonly archive: Archive,
    private readonly run: RunRpc,
    private readonly drop: (within: string, pid: string) => void,
  ) {
    this.#me = { id: archive.own.id, process: thisProcess, startedAt: Date.now() };
  }

  /**
   * Finds a session at any server. Also for a session of its own it asks the others: only their answers show that this
   * server has every broadcast. Rejects if they do not answer.
   */
  claim(within: string, pid: string, offset: string): Promise<Claimed | undefined> {
    const rpc = { kind: 'claim', within, pid, offset } as const;
    this.#claims.add(rpc);
    return this.#claim(rpc).finally(() => this.#claims.delete(rpc));
  }

  async #claim(rpc: SessionClaim): Promise<Claimed | undefined> {
    const { own } = this.archive;
    const position = own.next;
    const lists = await this.#fetchLists<PackedCommand, HandoverHead>(rpc);
    const all = lists.map(({ items, head: { seen, ...head } }): Claimed => {
      return { ...head, missed: items, journalSwitch: { journal: own.id, position, seen } };
    });
    await Promise.all(this.#fetches);
    const here = this.#take(rpc);
    if (here) all.push({ ...here, journalSwitch: { journal: own.id, position: own.next, seen: [] } });
    const best = all.find(({ owner }) => owner === undefined) ?? all[0];
    if (best?.owner === undefined) return best;
    return [this.#me, ...(await this.#peers())].some(({ id }) => id === best.owner) ? undefined : best;
  }

  /** Has another server keep a copy of a session, soon. */
  backUp(pid: string): void {
    this.#uncopied.add(pid);
    if (!this.#isBackingUp) void this.#backUpAll();
  }

  /** Has another server adopt the sessions. Rejects if the others do not answer. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await Promise.all(this.#fetches);
    if (!this.archive.hasSessions) return;
    // a deploy stops the youngest last
    for (const { id } of (await this.#peers()).sort((one, other) => other.startedAt - one.startedAt)) {
      await this.run({ kind: 'adopt', heir: id, owner: this.#me.id }, () => undefined);
      if (!this.archive.hasSessions) return;
    }
  }

  /** Answers the RPC of another server. */
  serve(rpc: RecoveryRpc, answering: Answering): void {
    const { id } = this.#me;
    switch (rpc.kind) {
      case 'claim':
        if (this.#fetches.size === 0) return this.#giveSession(rpc, answering);
        return void Promise.all(this.#fetches).then(() => this.#giveSession(rpc, answering));
      case 'roll-call':
        answering.give(this.#me);
        return answering.count(1);
      case 'adopt':
      case 'back-up':
        if (rpc.kind === 'adopt') void Promise.all(this.#fetches).then(() => this.archive.dropCopies(rpc.owner));
        if (rpc.heir !== id || this.#isClosing) break;
        return this.#fetch(rpc.kind, rpc.owner, answering);
      case 'hand-over':
      case 'copy': {
        if (rpc.owner !== id) break;
        const items: (Piece | SessionBackup)[] = rpc.kind === 'copy' ? this.#copies() : this.archive.handOff();
        return void this.#giveList(items, this.archive.seen, answering);
      }
    }
    answering.count(0);
  }

  async #peers(): Promise<HandoverPeer[]> {
    const peers: HandoverPeer[] = [];
    await this.run({ kind: 'roll-call' }, (peer) => peers.push(peer as HandoverPeer));
    return peers;
  }

  #take({ within, pid, offset }: SessionClaim): RecoveredSession | undefined {
    this.drop(within, pid);
    const copy = this.archive.takeCopy(within, pid, offset);
    return this.archive.take(within, pid, offset) ?? copy;
  }

  #giveSession(rpc: SessionClaim, answering: Answering): void {
    const found = this.#take(rpc);
    if (!found?.data) return answering.count(0);
    const { sid, rooms, data, owner, age, missed } = found;
    const head: HandoverHead = { sid, rooms, data, owner, age, seen: this.archive.seen };
    void this.#giveList(missed, head, answering);
  }

  /** Fetches sessions or copies. Those of an owner that fails meanwhile are lost. */
  #fetch(kind: 'adopt' | 'back-up', owner: string, answering: Answering): void {
    const { id: journal, next: position } = this.archive.own;
    const at = performance.now();
    const rpc = { kind: kind === 'adopt' ? 'hand-over' : 'copy', owner } as const;
    const fetch = this.#fetchLists<unknown, SeenCommands>(rpc)
      .then((lists) => {
        for (const { items, head: seen } of lists) {
          if (kind === 'adopt') this.archive.inherit(items as Piece[], { journal, position, seen }, at);
          else this.archive.keepCopies(owner, items as SessionBackup[], { journal, position, seen }, at);
        }
      })
      .catch((error: unknown) => this.#warn(error))
      .then(() => {
        this.#fetches.delete(fetch);
        answering.give(true);
        answering.count(1);
      });
    this.#fetches.add(fetch);
  }

  /** Answers with a list. The event loop turns between the parts, so that the node keeps its heartbeat. */
  async #giveList(list: unknown[], head: object, { give, count }: Answering): Promise<void> {
    const from = this.#me.id;
    let [items, bytes, parts]: [unknown[], number, number] = [[], 0, 1];
    for (const item of list) {
      const size = bytesOf(item);
      if (items.length > 0 && bytes + size > partBytes) {
        give({ from, items } satisfies ListPart<unknown, object>);
        [items, bytes, parts] = [[], 0, parts + 1];
        await setImmediate();
      }
      items.push(item);
      bytes += size;
    }
    give({ from, items, head } satisfies ListPart<unknown, object>);
    count(parts);
  }

  /** Runs an RPC, and resolves with the complete lists. */
  async #fetchLists<Item, Head>(rpc: RecoveryRpc) {
    const begun = new Map<string, Item[][]>();
    const lists: { items: Item[]; head: Head }[] = [];
    await this.run(rpc, (result) => {
      const { from, items = [], head } = owned(result) as ListPart<Item, Head>;
      const parts = [...(begun.get(from) ?? []), items];
      begun.set(from, parts);
      if (head !== undefined) lists.push({ items: parts.flat(), head });
    });
    return lists;
  }

  #copies(): SessionBackup[] {
    for (const { pid } of this.#claims) this.#uncopied.delete(pid);
    const pids = [...this.#uncopied];
    this.#uncopied.clear();
    return pids.flatMap((pid) => this.archive.copy(pid) ?? []);
  }

  async #backUpAll(): Promise<void> {
    this.#isBackingUp = true;
    // a server that closes loses all its clients in one turn, and needs no backup
    await sleep(0, undefined, { ref: false });
    while (this.#uncopied.size > 0 && !this.#isClosing) {
      const hadKeeper = this.#keeper !== undefined;
      this.#keeper = await this.#backUpAt(this.#keeper).catch((error: unknown) => this.#warn(error));
      if (this.#keeper !== undefined) this.#isFailing = false;
      if (this.#keeper === undefined && hadKeeper) continue;
      // nobody takes copies: these sessions end if this process dies
      if (this.#keeper === undefined) this.#uncopied.clear();
      await sleep(backupMillis, undefined, { ref: false });
    }
    this.#isBackingUp = false;
  }

  /** Prints the first failure of a series, which the next backup ends. */
  #warn(error: unknown): undefined {
    if (!this.#isFailing && !this.#isClosing)
      process.emitWarning(`Socket.IO has failed to copy sessions between servers: ${withoutContents(String(error))}`);
    this.#isFailing = true;
  }

  /** Makes one backup, at this server or at any. Resolves with the server that has taken it. */
  async #backUpAt(keeper: string | undefined): Promise<string | undefined> {
    const successor = keeper ?? anyOf(await this.#peers());
    let taker: string | undefined;
    if (successor !== undefined)
      await this.run({ kind: 'back-up', heir: successor, owner: this.#me.id }, () => (taker = successor));
    return taker;
  }
}

/** Picks a server, if possible of another process. */
function anyOf(peers: readonly HandoverPeer[]): string | undefined {
  const distant = peers.filter(({ process }) => process !== thisProcess);
  const choice = distant.length > 0 ? distant : peers;
  return choice[randomInt(Math.max(choice.length, 1))]?.id;
}
