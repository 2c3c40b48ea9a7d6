/** What calls need to know of a shard: whether it is lost, and where to read. See groups/host/node-parts/shard-route.ts. */
import { outside } from '../../groups/host/nact/nact-internals.js';
import { onAllDisks } from '../../../lib/durable/confirming.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import type { LayerBacklog, ShardRoute } from '../../groups/host/node-parts/shard-route.js';
import { flush, readMember } from '../../groups/api/members.js';
import { ask, askToRead } from '../../groups/messages/asking.js';
import { outsideOf, refToGroup } from '../../groups/messages/references.js';
import { send } from '../../groups/messages/sending.js';
import { GroupRefused, GroupWedged, NotAMember, ShardLost } from '../../groups/errors/errors.js';
import type { ReadContext, ReadOptions } from '../../groups/types/reading.js';
import { isInEpoch } from '../history.js';
import { namesOf } from '../placement/describing.js';
import { isLost } from '../placement/state.js';
import { nextOf, parentOf } from '../placement/table.js';
import { initialOf, type Lagging, type ReadReply } from '../shard/shard.js';
import { partAt, type ShardCommand, type ShardState } from '../shard/state.js';
import { mayLag, statesIn, storeOf } from '../shard/store.js';
import { backlogOf } from './layer-backlog.js';
import type { LocalShard } from './local-shard.js';
import { historyOf, isOnDisk, knownPlacement, labelOf, type Sharding } from './sharding.js';
import { whyLate } from './slow-keys.js';
import { lackOf, upgraded } from '../../groups/host/callbacks/versioning.js';
import { filter, firstValueFrom, map, merge, Observable } from 'rxjs';
import { decodeValue } from '../../storage/codec/values.js';
import type { Services } from '../serving/services.js';
import { must } from '../../../lib/assert.js';
import { isOfOtherKind, otherKind } from '../shard/kinds.js';
import { whyClosed } from '../placement/closing.js';
import { ofClosedShard } from '../../groups/errors/closed-shards.js';

type Reader = (state: unknown, at: ReadContext) => unknown;

/** The result of looking a key up in its shard. */
interface Found {
  readonly hasBegun: boolean;
  readonly state: unknown;
  readonly version: number | undefined;
}

type Finder = (found: Found, at: ReadContext) => unknown;

/** The result of a read as plain data, which a layer may store and replay. */
type Reading = Omit<ReadContext, 'view'> & { readonly found: Found };

/** The reading of a state that a layer has found itself. It has no position. */
function readingOf(state: unknown, hasBegun: boolean): Reading {
  return {
    found: { hasBegun, state, version: undefined },
    wedged: false,
    status: 'active',
    position: 0,
  };
}

/** Sends a command to a shard, and resolves with the first reply. It waits as long as a multicast would. */
export async function command(
  { host }: Sharding,
  { group }: LocalShard,
  message: ShardCommand,
  put: typeof askToRead = ask,
): Promise<unknown> {
  const ref = refToGroup(host, group);
  const [reply] = await put(outside<ShardCommand>(ref), message, { replies: 'one', timeout: outsideOf(ref)?.timeout });
  return reply?.value;
}

/**
 * As {@link command}, for a read. If the shard may lack a transaction that another shard has committed, this waits until
 * it has caught up, and asks again.
 */
export async function query(
  sharding: Sharding,
  shard: LocalShard,
  message: ShardCommand,
  isCaughtUp = false,
): Promise<unknown> {
  const reply = await command(sharding, shard, message, askToRead);
  const { lagging } = (reply ?? {}) as Partial<Lagging>;
  if (lagging === undefined || isCaughtUp) return lagging ?? reply;
  await sharding.settings.layer?.catchUp?.(shard.number, message[1] === 'read' ? message[2] : undefined);
  return query(sharding, shard, message, true);
}

/**
 * True if this node's replica may serve calls. Its epoch must be the one that the placement has recorded, or it could be
 * empty or stale. And the group must neither await members after a split, nor overlap the next group.
 */
function isOpen(sharding: Sharding, head: LocalShard): boolean {
  const { slots, name } = knownPlacement(sharding) ?? {};
  const slot = slots?.[head.number];
  if (!slot || !isInEpoch(historyOf(head), slot.recorded) || slot.isGathering || slot.overreaches) return false;
  if (name === undefined || slot.recorded?.width !== undefined) return true;
  // an empty group of one shard may be a leftover within the first group's range, so it waits until that is known
  const { isWritten } = must(head.member, 'the member of a shard').replica.state as ShardState;
  return isWritten || slots?.[0]?.recorded !== undefined || sharding.shards[0]?.availability.isRefusing === true;
}

/**
 * Undefined if no crash can undo the member's present state. Otherwise flushes, and resolves with whether that has
 * worked.
 */
function untilSafe(member: LocalMember): Promise<boolean> | undefined {
  const { host, group, replica } = member;
  const durability = host.incarnation.core?.groups.get(group)?.durability;
  if (!member.isDurable || (durability && onAllDisks(durability) >= replica.position)) return undefined;
  return flush(outside(member.ref)).then(
    () => member.replica === replica,
    () => false,
  );
}

/** The route to one shard. */
export class Route implements ShardRoute {
  begun = 0;
  ended = 0;
  readonly address: ShardRoute['address'];

  constructor(
    private readonly sharding: Sharding,
    private readonly shard: LocalShard,
    private readonly services: () => Services,
  ) {
    this.address = { name: sharding.settings.name, shard: shard.number, shards: sharding.shards.length };
  }

  get rows(): ShardRoute['rows'] {
    return this.shard.rows;
  }

  get f(): unknown {
    return this.sharding.end && !this.shard.member ? undefined : this.sharding.f;
  }

  get refClass(): unknown {
    return this.sharding.refClass;
  }

  get group(): string | undefined {
    const { knowsTable, end } = this.sharding;
    return knowsTable && !end ? this.shard.head.group : undefined;
  }

  backlog(): LayerBacklog | undefined {
    return backlogOf(this.sharding, this.shard);
  }

  refusal(): Error | undefined {
    const { head } = this.shard;
    return head.availability.isRefusing ? this.failure(false) : head.failures.clash;
  }

  failure(maybeDone: boolean): Error | undefined {
    const { end, settings } = this.sharding;
    // `GroupRefused` promises that the call has had no effect
    if (end instanceof GroupRefused) return maybeDone ? undefined : end;
    const slot = knownPlacement(this.sharding)?.slots[this.shard.head.number];
    const why = end ? undefined : whyClosed(knownPlacement(this.sharding), this.shard.head.number);
    if (why !== undefined) return maybeDone ? undefined : ofClosedShard(new GroupRefused(settings.name, why));
    if (end || !slot || !isLost(slot)) return undefined;
    const first = this.shard.head.number;
    const range = { first, last: nextOf(knownPlacement(this.sharding)?.slots ?? [], first) - 1 };
    return new ShardLost(
      settings.name,
      this.shard.number,
      namesOf(slot.last),
      maybeDone,
      isOnDisk(this.sharding),
      range,
    );
  }

  objectionTo(state: unknown): string | undefined {
    const { host, settings } = this.sharding;
    return isOfOtherKind(host, settings, state as ShardState) ? otherKind(settings.layer !== undefined) : undefined;
  }

  purge(): boolean {
    const { member } = this.shard;
    if (!member) return false;
    try {
      send(member, [null, 'purge'] satisfies ShardCommand, 'total', true);
      return true;
    } catch {
      // it is wedged, full or leaving; the next transfer tries again
      return false;
    }
  }

  checkMessage(message: unknown): Error | undefined {
    return this.sharding.settings.layer?.checkMessage?.(message);
  }

  label(key: string): string {
    return labelOf(this.sharding, key);
  }

  whyLate(key: string | undefined, isDelivered: boolean): string | undefined {
    return whyLate(this.sharding, this.shard, key, isDelivered);
  }

  isRecorded(): boolean {
    return knownPlacement(this.sharding)?.slots[this.shard.number]?.recorded !== undefined;
  }

  isSplittingOff(): boolean {
    const slots = knownPlacement(this.sharding)?.slots ?? [];
    const { number } = this.shard.head;
    return slots[number]?.isGathering === true && Boolean(parentOf(slots, number)?.holders.length);
  }

  isOpen(): boolean {
    return isOpen(this.sharding, this.shard);
  }

  read(key: string, f: Reader, options?: ReadOptions): Promise<unknown> {
    const show: Finder = ({ hasBegun, state, version }, at) => f(this.#shown(key, hasBegun, state, version), at);
    return this.#find(key, show, options);
  }

  has(key: string): Promise<boolean> {
    return this.#find(key, ({ hasBegun }) => hasBegun, { linearizable: true }) as Promise<boolean>;
  }

  #find(key: string, show: Finder, options?: ReadOptions): Promise<unknown> {
    let view: ReadContext['view'] = null;
    const asData: Finder = (found, at): Reading => {
      view = at.view;
      return { found, wedged: at.wedged, status: at.status, position: at.position };
    };
    // a method's caller may be in the majority, so a read in a method waits for a quorum instead of failing
    const patiently = (): Promise<unknown> =>
      this.#read(key, asData, options).catch((error: unknown) => {
        if (!(error instanceof GroupWedged)) throw error;
        return this.#fetch(key, asData, false);
      });
    const intercepted = this.sharding.settings.layer?.intercept?.(key, patiently, readingOf);
    if (!intercepted) return this.#read(key, show, options);
    return (intercepted as Promise<Reading>).then(({ found, ...at }) => show(found, { ...at, view }));
  }

  /**
   * Reads the local replica if it can, and otherwise asks the group. A read must see this node's pending calls, so it
   * then goes through the group, behind them. A local read sees all that any node has applied, since calls are delivered
   * uniformly: this replica has received them too.
   */
  async #read(key: string, f: Finder, options?: ReadOptions, isCaughtUp = false): Promise<unknown> {
    const { head, number } = this.shard;
    const { member } = head;
    const hasCalls = this.begun > this.ended;
    const isWedged = this.sharding.host.incarnation.core?.quorate === false;
    if (!member || !isOpen(this.sharding, head) || (hasCalls && !isWedged)) return this.#fetch(key, f, isCaughtUp);
    const isPlain = !options?.lease && !options?.linearizable;
    let isRead = false;
    let lags = false;
    let isKept: Promise<boolean> | undefined;
    const own = (state: unknown, at: ReadContext): unknown => {
      // the member may have lost its state or the shard while the read waited
      const part = isOpen(this.sharding, head) && partAt(state as ShardState, number - head.number);
      if (!part) return undefined;
      // a lease can outlast the quorum, and the quorum can return while a plain read waits
      if (options?.lease || options?.linearizable ? hasCalls : isWedged && !at.wedged) return undefined;
      lags = !isCaughtUp && !(isPlain && at.wedged) && mayLag(this.sharding.settings, part, key);
      if (lags) return undefined;
      isRead = true;
      const { version } = member.replica;
      const store = storeOf(this.sharding.settings, part);
      // a layer's states are immutable bytes, so the reader can run later, once they are on all disks
      const isPacked = this.sharding.settings.layer?.present !== undefined;
      const safety = isPacked && !isPlain ? untilSafe(member) : undefined;
      // any other state may change in place, so the reader sees it now, and its result waits
      if (!isPacked && options?.lease) isKept = untilSafe(member);
      const find = (actors: typeof part.actors): unknown => {
        const found = { hasBegun: actors.has(key), state: actors.get(key), version };
        return safety?.then((isSafe) => (isSafe ? f(found, at) : this.#fetch(key, f, isCaughtUp))) ?? f(found, at);
      };
      return store ? statesIn(store, [key]).then(find) : find(part.actors);
    };
    try {
      const result = await readMember(member, own, options, !isWedged);
      if (isRead && (!isKept || (await isKept))) return result;
    } catch (error) {
      // the reader's error reveals the state too, so it waits for the disks as a result does
      if (isRead && (!isKept || (await isKept))) throw error;
      // the shard has moved away meanwhile
      if (!isRead && !(error instanceof NotAMember)) throw error;
    }
    if (!lags) return this.#fetch(key, f, isCaughtUp);
    return this.#read(key, f, options, await this.#catchUp(key, isPlain));
  }

  /** Waits for the key's open transaction. A plain read stops waiting, with false, if the node loses its quorum first. */
  #catchUp(key: string, isPlain: boolean): Promise<boolean> {
    const { settings, rounds, host } = this.sharding;
    const caughtUp = Promise.resolve(settings.layer?.catchUp?.(this.shard.number, key)).then(() => true);
    const wedged = rounds.pipe(
      filter(() => isPlain && host.incarnation.core?.quorate === false),
      map(() => false),
    );
    return firstValueFrom(merge(caughtUp, wedged));
  }

  /** `watch` or `watchEntry` for a keyed actor. */
  watch(key: string, asEntries = false): Observable<unknown> {
    const { sharding } = this;
    return new Observable<Uint8Array>((each) => this.services().watchingOf(key).subscribe(key, each)).pipe(
      map((bytes) => {
        const found = decodeValue(bytes, sharding.host.refs) as [state?: unknown, version?: number];
        const exists = found.length > 0;
        const state = this.#shown(key, exists, found[0], found[1]);
        return asEntries ? { exists, state } : state;
      }),
    );
  }

  /** The state as a reader gets it: in the program's newest version, even before the group has switched to that. */
  #shown(key: string, hasBegun: boolean, state: unknown, version = 0): unknown {
    const { settings } = this.sharding;
    if (settings.layer?.present)
      return settings.layer.present(hasBegun ? state : (state ?? initialOf(settings, key)), key);
    const own = settings.versions.map((each) => each.version);
    if (hasBegun && !own.includes(version)) throw new GroupRefused(settings.name, lackOf(version, own));
    return hasBegun ? upgraded(settings.versions, state, key, version) : initialOf(settings, key);
  }

  async #fetch(key: string, f: Finder, isCaughtUp: boolean): Promise<unknown> {
    const reply = (await query(this.sharding, this.shard, [null, 'read', key], isCaughtUp)) as ReadReply;
    const found = { hasBegun: reply.length > 1, state: reply[1], version: reply[2] };
    return f(found, { wedged: false, status: 'active', position: reply[0], view: null });
  }
}
