/**
 * Packs the objects and maps of a backup that have a group for each shard (rule P17). A first pass measures the shards. A
 * second joins them, one range at a time.
 *
 * Invariant: the records depend on the backup alone, so all machines get the same.
 */
import { must } from '../../../lib/assert.js';
import { ownerOfGroup } from '../../../lib/shard-names.js';
import { copyOf, type Layout, type NewLog, typesIn, unpacked } from '../backup/layout.js';
import type { Manifest } from '../backup/manifest.js';
import { Meter } from '../backup/writing.js';
import type { Settings } from '../../sharding/settings.js';
import { convert } from '../../sharding/shard/converting.js';
import type { RestoreOptions } from '../../groups/types/backups.js';
import { BackupLogs } from './backup-logs.js';
import { kindFor } from './kinds.js';
import { Merger } from './merging.js';
import { type Planned, planOf } from './planning.js';
import { logOf } from './records.js';
import { Unpackable } from './refusal.js';
import { replay } from './replaying.js';
import { Targets } from './targets.js';

/** The logs of a restore that packs what it can. Rejects with `DiskFailed`. */
export async function packedLayout(from: string, manifest: Manifest, options: RestoreOptions): Promise<Layout> {
  const packer = new Packer(from, manifest, options);
  const sharded = await packer.plan();
  return { logs: packer.newLogs(), sharded };
}

class Packer {
  readonly #logs: BackupLogs;
  readonly #targets: Targets;
  /** For each packed group, the groups that become its other parts. */
  readonly #others = new Map<string, readonly string[]>();
  /** The packed groups with a stored shard. */
  readonly #stored = new Set<string>();

  constructor(
    private readonly from: string,
    private readonly manifest: Manifest,
    private readonly options: RestoreOptions,
  ) {
    this.#logs = new BackupLogs(from, manifest, options.signal);
    this.#targets = new Targets(this.#logs);
  }

  async plan(): Promise<Layout['sharded']> {
    const types = typesIn(this.manifest);
    const all = types.flatMap(({ logs }) => logs);
    const meter = new Meter('checking', all, this.options);
    const sharded: Layout['sharded'][number][] = [];
    for (const type of types) {
      try {
        const ranges = await planOf(type, this.#logs, this.#targets, meter);
        for (const range of ranges) this.#note(range);
        sharded.push({ name: type.name, shards: type.shards, groups: ranges.length });
      } catch (error) {
        if (!(error instanceof Unpackable)) throw error;
        sharded.push(unpacked(type, error.message));
      }
    }
    return sharded;
  }

  #note(range: readonly Planned[]): void {
    const [first, ...others] = range.map(({ log }) => log.group);
    const group = must(first, 'the first shard of a range');
    if (others.length > 0) this.#others.set(group, others);
    if (range.some(({ isStored }) => isStored)) this.#stored.add(group);
  }

  newLogs(): NewLog[] {
    const absorbed = new Set([...this.#others.values()].flat());
    return this.manifest.logs.flatMap((entry) => {
      if (absorbed.has(entry.group)) return [];
      if (!this.#others.has(entry.group)) return copyOf(this.from, this.manifest, entry);
      const records = (meter: Meter) => this.#join(entry.group, absorbed, meter);
      return { ...entry, isPacked: true, records };
    });
  }

  async *#join(first: string, absorbed: ReadonlySet<string>, meter: Meter): AsyncIterable<readonly Uint8Array[]> {
    const kind = kindFor(ownerOfGroup(first), this.#logs.tablets);
    const merger = new Merger(await replay(first, kind, this.#logs.read(first, meter)));
    for (const group of this.#others.get(first) ?? []) {
      const shard = await replay(group, kind, this.#logs.read(group, meter));
      merger.add(shard, await this.#targets.owedBy(shard));
    }
    const packed = merger.end(absorbed);
    // a backup may come between the conversions of two shards, and a node judges a group by its first
    if (this.#stored.has(first)) await convert(packed.member, { layer: kind.layer } as Settings, packed.state);
    yield* logOf(packed);
  }
}
