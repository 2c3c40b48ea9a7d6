/** Reads one type's objects in a backup as a restore would have them. It has one group in memory at a time. */
import { rangesOf, type ShardRange } from '../../../lib/shard-names.js';
import { defaultCodec } from '../../storage/codec/codec.js';
import type { ObjectPage, PageQuery } from '../../groups/admin/object-records.js';
import type { Packed } from '../../storage/codec/packed.js';
import { heldSendsIn } from '../../groups/member/composing/hold.js';
import { commit } from '../../objects/replica/apply.js';
import { objectPage, type ShardData } from '../../objects/replica/export-pages.js';
import { effectsUpTo } from '../../objects/replica/locks.js';
import { type Effect, emptyShared, type Shared } from '../../objects/replica/records/shard.js';
import {
  type Attempt,
  type Decision,
  isSameObject,
  noIntent,
  type ObjectId,
} from '../../objects/replica/records/transactions.js';
import { TabletStore } from '../../objects/replica/stored/store.js';
import { type Manifest, readManifest } from '../backup/manifest.js';
import { shownRefs } from '../offline.js';
import { shardOf } from '../../sharding/keys.js';
import { type Part, partsOf } from '../../sharding/shard/state.js';
import type { KeyedContext } from '../../sharding/types.js';
import { BackupLogs } from './backup-logs.js';
import { kindFor } from './kinds.js';
import { Unpackable } from './refusal.js';
import { replay } from './replaying.js';

const codec = defaultCodec(shownRefs);

type Shard = ShardData & { readonly states: Map<string, Packed | undefined> };

/** One backup. Its methods throw `DiskFailed` for a damaged file. */
export class BackupObjects {
  /** Among the shards so far: their sends without a confirmation, and the objects in transactions whose root is left out. */
  readonly open = { sends: 0, inDoubt: 0 };
  readonly #manifest: Manifest;
  readonly #ranges: readonly ShardRange[];
  readonly #decisions = new Map<ShardRange, Promise<Map<string, Decision>>>();
  /** It is above the ids of all stored letters. */
  #lastStamp = 2 ** 52;

  constructor(private readonly directory: string) {
    this.#manifest = readManifest(directory);
    this.#ranges = rangesOf(this.#manifest.logs.map(({ group }) => group));
  }

  /** For each shard of a type, a function that gives its pages. */
  async *shardsOf(name: string): AsyncIterable<(query: PageQuery) => Promise<ObjectPage>> {
    const ranges = this.#ranges.filter((range) => range.name === name);
    if (!ranges[0]) {
      const names = [...new Set(this.#ranges.map((range) => `'${range.name}'`))].slice(0, 20).join(', ');
      const others = names ? `${names}; objects with storedAs go by that name` : 'none at all';
      throw new Error(`the backup has no objects '${name}'; it has ${others}`);
    }
    if (ranges[0].shard > 0) throw lacking(name, 0);
    for (const range of ranges) {
      const { parts, store, unconfirmed } = await this.#replay(range);
      if (range.shard + parts.length <= range.last) throw lacking(name, range.shard + parts.length);
      this.open.sends += unconfirmed;
      for (const { shared = emptyShared(), actors } of parts) {
        const shard = { codec, rows: store.rowsOf(shared as object), states: actors as Shard['states'] };
        await this.#settle(name, shard);
        yield (query) => objectPage(shard, query);
      }
    }
  }

  /** The shards that a group has split off count as its own unless their new group has a log. */
  async #replay({ name, group, shard, last }: ShardRange) {
    const logs = new BackupLogs(this.directory, this.#manifest, undefined);
    const type = kindFor(name, logs.tablets);
    const foreign = new Error(`'${name}' are no objects: use nact-groups disk --group`);
    const { state, systemState } = await replay(group, type, logs.read(group)).catch((error: unknown) => {
      throw error instanceof Unpackable ? foreign : error;
    });
    if (!type.layer || (state.isWritten && !state.term && !type.isProven)) throw foreign;
    const parts = [...partsOf(state), ...(state.parting?.parts ?? [])].slice(0, last - shard + 1);
    const unconfirmed = systemState.unconfirmed + heldSendsIn(systemState);
    return { parts, store: new TabletStore(codec, logs.tablets), unconfirmed };
  }

  /** Applies the intents of the transactions that have committed (rule Y9). */
  async #settle(kind: string, shard: Shard): Promise<void> {
    for (const [key, { attempt, intents }] of shard.rows.locks.range()) {
      if (intents.length === 0) continue;
      const tip = await this.#tipOf(attempt, { kind, key });
      const effects = effectsUpTo(new Map(intents.map((intent) => [intent.id, intent])), tip);
      const local = effects.filter((effect) => effect.kind !== 'send');
      this.open.sends += effects.length - local.length;
      await this.#apply(shard, key, local);
    }
  }

  async #tipOf({ id, root }: Attempt, place: ObjectId): Promise<string> {
    const range = this.#ranges.findLast(
      (each) => each.name === root.kind && each.shard <= shardOf(root.key, each.shards),
    );
    if (!range) this.open.inDoubt += 1;
    const decisions =
      range && (await this.#decisions.getOrInsertComputed(range, () => this.#replay(range).then(decisionsIn)));
    return decisions?.get(id)?.tips.find((each) => isSameObject(each.place, place))?.tip ?? noIntent;
  }

  async #apply({ rows, states }: Shard, key: string, effects: readonly Effect[]): Promise<void> {
    const ctx: Partial<KeyedContext> = { key, time: 0, stamp: () => ++this.#lastStamp, remove() {} };
    const apply = (): Packed | undefined => commit(codec, states.get(key), effects, ctx as KeyedContext, rows);
    states.set(key, await rows.load(apply, apply));
  }
}

function decisionsIn({ parts }: { readonly parts: readonly Part[] }): Map<string, Decision> {
  return new Map(parts.flatMap(({ shared }) => [...((shared as Shared | undefined)?.decisions ?? [])]));
}

function lacking(name: string, shard: number): Error {
  return new Error(`the backup lacks shard ${shard} of '${name}': use another, or nact-groups disk for the rest`);
}
