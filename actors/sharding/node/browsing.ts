/** Answers the inspector's questions about objects and keyed actors: see groups/admin/browsing.ts. */
import { digestOf } from '../../groups/api/digest-of.js';
import { decodeValue, encodeValue } from '../../storage/codec/values.js';
import { isHeldTime, timeUnder } from '../../groups/member/composing/hold-deadlines.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { reportOf } from '../../groups/member/composing/describing.js';
import { isHeld } from '../../groups/member/composing/hold.js';
import {
  type BrowsingActions,
  charsMax,
  type ListedObject,
  listedMax,
  type ShownLetter,
  type ShownObject,
  shownValue,
  type Some,
} from '../../groups/admin/browsing.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { stuckIn, type Troubles } from '../../groups/admin/troubles.js';
import type { KeptMessage } from '../layer.js';
import { countsOf } from '../placement/describing.js';
import { isCopied } from '../shard/holding.js';
import { type Part, partsOf, type ShardState } from '../shard/state.js';
import { failedIn, storeOf } from '../shard/store.js';
import { nameInShard, timersOf } from '../shard/timers.js';
import { knownPlacement, labelOf, shardFor, type Sharding } from './sharding.js';
import { nextRound } from '../../groups/host/runtime/run-loop.js';
import type { LayerBrowser } from '../layer-browser.js';

type Args<Action extends keyof BrowsingActions> = BrowsingActions[Action]['args'];
/** A waiting send or timer of an object. */
type Letter = KeptMessage & { readonly journal?: string; readonly repeat?: readonly number[] };

/** The failed messages of a key are looked for among so many of its shard. */
const searchedMax = 10_000;
/** An index has so many milliseconds to answer, since the operator's further requests wait meanwhile. */
const indexMillis = 10_000;
/** Keys in memory have no order. A search sorts so many at a time, and lets the event loop go on after a larger shard. */
const sortedMax = 500;
/** So much of a digest tells a node's unreadable objects apart. */
const digestChars = 12;
const nothing = { items: [], hasMore: false };

function some<Item>(all: readonly Item[]): Some<Item> {
  return { items: all.slice(0, listedMax), hasMore: all.length > listedMax };
}

/** Cuts a text. The round trip through UTF-8 replaces half a surrogate pair, which no message can hold. */
function shortened(text: string): string {
  return Buffer.from(text.slice(0, charsMax.item)).toString();
}

/** What this node knows to be wrong with a type. */
export function troublesOf(sharding: Sharding): Troubles {
  const placement = knownPlacement(sharding);
  const oldest = sharding.heads.flatMap(({ member }) => (member?.replica.view?.rank === 0 ? member : []));
  return {
    ...stuckIn(oldest.flatMap((member) => reportOf(member)?.sends ?? [])),
    counts: placement?.terms && countsOf(placement),
    unreadable: (sharding.settings.layer?.browser?.unreadable() ?? []).map((key) =>
      digestOf(key).slice(0, digestChars),
    ),
  };
}

/** Answers for the actors of one name at one node. */
export class Browsing {
  constructor(private readonly sharding: Sharding) {}

  get #browser(): LayerBrowser | undefined {
    return this.sharding.settings.layer?.browser;
  }

  get #hasLabel(): boolean {
    return this.sharding.settings.label !== String;
  }

  type({ key }: Args<'browse.type'>): BrowsingActions['browse.type']['answer'] {
    const { indexes = [], collections = [] } = this.#browser?.names() ?? {};
    const shard = key === null ? 0 : shardFor(this.sharding, key).number;
    return { indexes, collections, shards: this.sharding.settings.shards, shard, hasLabel: this.#hasLabel };
  }

  async index({ index, range }: Args<'browse.index'>): Promise<BrowsingActions['browse.index']['answer']> {
    const { host, settings } = this.sharding;
    if (!this.#browser) throw new RequestFailed('failed', `'${settings.name}' are no objects, so they have no indexes`);
    const page = await Promise.race([
      this.#browser.list(index, { ...(decodeValue(range, host.refs) as object), limit: listedMax }),
      sleep(host.runtime, indexMillis, 'background'),
    ]);
    if (!page)
      throw new RequestFailed('failed', `the index '${index}' does not answer: it may be being built; try later`);
    const objects = page.items.map(({ key, state, indexKey }) => ({
      ...this.#listed(key, state),
      indexKey: this.#shown(indexKey, charsMax.preview),
    }));
    return { objects, cursor: page.cursor };
  }

  /** `first` is the first shard of the member's group. */
  async keys({ replica }: LocalMember, first: number, { prefix, after }: Args<'browse.keys'>): Promise<object> {
    const parts = partsOf(replica.state as ShardState);
    const from = after === null || after < prefix ? prefix : `${after}\0`;
    let found: { key: string; part: Part }[] = [];
    let count = 0;
    for (const part of parts) {
      const store = storeOf(this.sharding.settings, part);
      count += store ? await store.count() : part.actors.size;
      const keys = firstKeys(store ? await store.keys(from, listedMax + 1) : part.actors.keys(), from, prefix);
      found.push(...keys.map((key) => ({ key, part })));
      found = found.sort((one, other) => (one.key < other.key ? -1 : 1)).slice(0, listedMax + 1);
      if (part.actors.size > sortedMax) await nextRound(this.sharding.host.runtime.scheduler);
    }
    const listed: ListedObject[] = [];
    for (const { key, part } of found) listed.push(this.#listed(key, (await this.#stored(part, key))?.state));
    return { ...some(listed), count, end: first + parts.length };
  }

  async object(member: LocalMember, part: Part, { key, isWhole }: Args<'browse.object'>): Promise<ShownObject> {
    const stored = await this.#stored(part, key);
    return {
      label: this.#label(key),
      version: stored?.version ?? member.replica.version,
      state: stored ? this.#shown(stored.state, isWhole ? Infinity : charsMax.value) : null,
      timers: some(timersOfActor(member, part, key).map((timer) => this.#timer(member, timer))),
      inbox: nothing,
      failed: nothing,
      journals: nothing,
      ...(await this.#workOfObject(member, part, key)),
    };
  }

  #timer({ codec }: LocalMember, { at, every, message }: ReturnType<typeof timersOfActor>[number]): ShownLetter {
    const [, given, name] = codec.decode(new Uint8Array(Buffer.from(message, 'latin1'))) as unknown[];
    const time = { at: timeUnder(false, at), every, isHeld: isHeldTime(at) };
    return { ...time, name: typeof name === 'string' ? name : null, message: this.#shown(given), failures: 0 };
  }

  async #workOfObject(member: LocalMember, part: Part, key: string): Promise<Partial<ShownObject>> {
    const { settings } = this.sharding;
    const monitor = settings.layer?.monitor;
    const { shared } = part;
    if (!monitor || !shared) return {};
    const store = storeOf(settings, part);
    const read = async <T>(f: () => T): Promise<T> => (store ? store.read(f) : f());
    const failed = await this.#failed(part, key);
    const inbox = some<Letter>(await read(() => monitor.list(shared, 'inbox', key, listedMax + 1)));
    const timers = some<Letter>(
      (await read(() => monitor.list(shared, 'timers', key))).toSorted((a, b) => a.at - b.at),
    );
    const ids = [failed, inbox, timers].flatMap(({ items }) => items.flatMap(({ journal }) => journal ?? []));
    const journals = await read(() => this.#browser?.journals(shared, key, ids, listedMax + 1) ?? []);
    const show = ({ items, hasMore }: Some<Letter>): Some<ShownLetter> => ({
      items: items.map((letter) => this.#letter(letter, isHeld(member) && isCopied(part, letter.id))),
      hasMore,
    });
    const shown = journals.map(({ call, why, copyMark, entries }) => ({
      call: this.#shown(call),
      why: why && shortened(why),
      isHeld: isHeld(member) && copyMark !== part.copied?.mark,
      entries: some(
        entries.map(({ title, status, answer }) => ({
          title: shortened(title),
          status,
          answer: answer === undefined ? null : this.#shown(answer, charsMax.preview),
        })),
      ),
    }));
    return { timers: show(timers), inbox: show(inbox), failed: show(failed), journals: some(shown) };
  }

  #letter({ name, at, failures, why, repeat, message, isPaused }: Letter, isHeld: boolean): ShownLetter {
    return {
      name,
      at,
      failures,
      why: why && shortened(why),
      every: repeat?.[0],
      message: this.#shown(message()),
      isHeld,
      ...(isPaused && { isPaused }),
    };
  }

  async #failed(part: Part, key: string): Promise<Some<Letter>> {
    const found: Letter[] = [];
    let searched = 0;
    for await (const each of failedIn(this.sharding.settings, part)) {
      if (each.key === key) found.push(each);
      if (found.length > listedMax || ++searched > searchedMax) return { ...some(found), hasMore: true };
    }
    return some(found);
  }

  async #stored(part: Part, key: string): Promise<{ version?: number; state: unknown } | undefined> {
    const { settings } = this.sharding;
    const store = storeOf(settings, part);
    const state = store ? await store.stateOf(key) : part.actors.get(key);
    if (state === undefined && !part.actors.has(key)) return undefined;
    return settings.layer?.monitor?.stored(state) ?? { state };
  }

  #listed(key: string, state: unknown): ListedObject {
    return { key, label: this.#label(key), state: this.#shown(state, charsMax.preview, charsMax.cell) };
  }

  #label(key: string): string | null {
    return this.#hasLabel ? shortened(labelOf(this.sharding, key)) : null;
  }

  #shown(value: unknown, most = charsMax.item, mostInField?: number) {
    return shownValue(encodeValue(value, this.sharding.host.refs), most, mostInField);
  }
}

/** The first matching keys in sorted order: one more than a page, which shows whether another page follows. */
function firstKeys(keys: Iterable<string>, from: string, prefix: string): string[] {
  let found: string[] = [];
  let last: string | undefined;
  for (const key of keys) {
    if (key < from || key > (last ?? key) || !key.startsWith(prefix) || found.push(key) < sortedMax) continue;
    found = found.sort().slice(0, listedMax + 1);
    last = found.at(-1);
  }
  return found.sort().slice(0, listedMax + 1);
}

/** The next timers of a keyed actor. */
function timersOfActor({ replica: { systemState } }: LocalMember, part: Part, key: string) {
  const all = [...timersOf(part.timers, key)].flatMap(
    (name) => systemState?.timers.named(nameInShard(key, name)) ?? [],
  );
  return all.sort((one, other) => one.at - other.at).slice(0, listedMax + 1);
}
