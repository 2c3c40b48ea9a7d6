/**
 * Splits the groups that have outgrown one process. A group's oldest holder estimates the sizes of its changed shards, a
 * few at a time. Its coordinator adds up the time in users' code. Without messages this runs no timer.
 */
import { timersMax } from '../../../lib/limits.js';
import { sizeOf } from '../../storage/codec/snapshot.js';
import { isBacklogged } from '../../groups/host/replica/system-state.js';
import { isStored, servedTablets, totalOf } from '../../storage/store/keeping/stored-state.js';
import { activeHosts, incomingOf, type Slot } from '../placement/state.js';
import { nextOf } from '../placement/table.js';
import type { LocalShard } from './local-shard.js';
import { currentPlacement, historyOf, partOf, type Sharding } from './sharding.js';
import { splitGroup } from './splits.js';

/** A group of this size takes about a second to reach a new holder. */
const groupBytesMax = 32 * 1024 * 1024;
/**
 * Rows on disk are transferred in the background, and few groups are quicker than many. So they split a group at the
 * lower limit only while that spreads them over more hosts.
 */
const storedBytesMax = { spreading: 64 * 1024 * 1024, otherwise: 4 * 1024 * 1024 * 1024 };
/** Below so many bytes on disk, a new replica is so cheap that the placement does not wait for a host to restart. */
const bulkBytesMin = 4 * 1024 * 1024;
/** The time between two reviews in milliseconds, and about how many bytes each may measure. */
const reviewMillis = 1000;
const reviewBytes = 4 * 1024 * 1024;
/** A group is busy if users' code takes this share of the time, in so many reviews in a row. */
const busy = { share: 1 / 4, reviews: 4 };
/** No split helps if one shard takes this share of a group's time. */
const hotShare = 3 / 4;
/** So many groups for each host spread the work evenly enough. */
const groupsPerHost = 2;

/** Monitors the size and the load of the groups at one node. */
export class Growth {
  /** By shard: its last measured size, and its milliseconds since the last review. */
  readonly #bytes: number[] = [];
  #spent: number[] = [];
  /** The queue of shards to measure. */
  readonly #changed = new Set<number>();
  /** A token bucket of bytes to measure. A large shard makes it negative. */
  #credit = 0;
  /** The reviews in a row in which each group was busy. */
  #streaks = new Map<LocalShard, number>();
  readonly #splitting = new Set<LocalShard>();
  #isDue = false;

  constructor(private readonly sharding: Sharding) {}

  /** Call it at a group's oldest holder for each message of a shard. */
  noteChange(shard: number): void {
    this.#changed.add(shard);
    if (!this.#isDue) this.#reviewLater();
  }

  /** Adds to the time that users' code has spent in a shard. */
  spend(shard: number, millis: number): void {
    this.#spent[shard] = (this.#spent[shard] ?? 0) + millis;
    if (!this.#isDue) this.#reviewLater();
  }

  #reviewLater(): void {
    const { runtime } = this.sharding.host;
    const since = runtime.now();
    this.#isDue = true;
    runtime.after(reviewMillis, () => this.#review(runtime.now() - since), 'background');
  }

  #review(millis: number): void {
    const { sharding } = this;
    const state = currentPlacement(sharding);
    const spent = this.#spent;
    const streaks = this.#streaks;
    this.#spent = [];
    this.#streaks = new Map();
    this.#isDue = false;
    if (!state || sharding.end || sharding.isLeaving) return;
    const hosts = activeHosts(state).length;
    this.#weigh(state.slots);
    if (!state.isBulky && hasBulk(sharding)) sharding.wake();
    for (const head of sharding.heads.filter(({ member }) => member)) {
      const { number: first } = head;
      const next = nextOf(state.slots, first);
      if (next === first + 1) continue;
      const canSpread = hosts > 1 && (next - first) * groupsPerHost * hosts > sharding.shards.length;
      const streak = canSpread && isBusy(spent.slice(first, next), millis) ? (streaks.get(head) ?? 0) + 1 : 0;
      if (streak > 0) this.#streaks.set(head, streak);
      const hasRoom = canSpread && hosts > (state.terms?.replicas ?? Infinity);
      const why = streak >= busy.reviews ? 'its methods keep a process busy' : this.#whyLarge(head, next, hasRoom);
      if (why === undefined) continue;
      // each half may still be too large
      this.#changed.add(first);
      // the child's empty outbox would let more sends in, which only wait behind the parent's
      if (isBacklogged(head.member?.replica.systemState)) continue;
      if (hosts === state.hosts.size && isStill(state.slots[first] as Slot)) this.#split(head, why);
    }
    if (this.#changed.size + this.#streaks.size > 0) this.#reviewLater();
  }

  #weigh(slots: readonly Slot[]): void {
    this.#credit = Math.min(reviewBytes, this.#credit + reviewBytes);
    for (const number of this.#changed) {
      if (this.#credit <= 0) return;
      this.#changed.delete(number);
      const shard = this.sharding.shards[number] as LocalShard;
      const part = shard.head !== shard || slots[number + 1]?.phase === 'inside' ? partOf(shard) : undefined;
      const bytes = sizeOf(part && [part.actors, part.timers, residentOf(part.shared)], groupBytesMax);
      this.#bytes[number] = bytes;
      this.#credit -= Math.min(bytes, groupBytesMax);
    }
  }

  #whyLarge({ member, number: first }: LocalShard, next: number, hasRoom: boolean): string | undefined {
    if (member?.replica.view?.rank !== 0) return undefined;
    for (let shard = first; shard < next; shard++) if (this.#bytes[shard] === undefined) this.#changed.add(shard);
    if (4 * (member.replica.systemState?.timers.size ?? 0) > timersMax) return 'it has many timers';
    const most = storedBytesMax[hasRoom ? 'spreading' : 'otherwise'];
    // without the engine they are all in memory
    if (storedBytesOf(member) > (member.host.disk?.stores.lacksEngine ? groupBytesMax : most))
      return 'it stores many rows';
    return sumOf(this.#bytes.slice(first, next)) > groupBytesMax ? 'it has grown large' : undefined;
  }

  #split(head: LocalShard, why: string): void {
    const { log } = this.sharding.placement;
    if (this.#splitting.has(head)) return;
    this.#splitting.add(head);
    this.#streaks.delete(head);
    log.info(`'${head.group}' splits, since ${why}`);
    void splitGroup(this.sharding, head.number)
      .catch((error: unknown) => {
        const text = `the split of '${head.group}' has not ended here: ${String(error)}`;
        if (this.sharding.end) log.debug(text);
        else this.sharding.host.notes.note('warn', `split ${this.sharding.settings.name}`, text, { group: head.group });
      })
      .then(() => this.#splitting.delete(head));
  }
}

/**
 * True if this node stores so many rows that the placement should wait for a restarting host, rather than copy its
 * shards.
 */
export function hasBulk({ heads }: Sharding): boolean {
  return sumOf(heads.filter(historyOf).map(({ member }) => storedBytesOf(member))) >= bulkBytesMin;
}

function storedBytesOf(member: LocalShard['member']): number {
  return member ? totalOf(member.host.shards.tablets, servedTablets(member.replica.state), 'bytes') : 0;
}

function residentOf(shared: unknown): unknown {
  return isStored({ shared }) ? { ...(shared as object), $tablet: undefined } : shared;
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}

function isBusy(spent: readonly number[], millis: number): boolean {
  const sum = sumOf(spent);
  return sum >= busy.share * millis && spent.every((each) => each < hotShare * sum);
}

/** True if a group works, and neither moves nor splits. */
function isStill(slot: Slot): boolean {
  return slot.holders.length > 0 && incomingOf(slot).length === 0 && !slot.isGathering && !slot.recorded?.isParting;
}
