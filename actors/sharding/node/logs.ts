/**
 * The write-ahead logs of durable shards in this node's directory. The placement is in memory, so after a restart of all
 * nodes these logs tell who can bring a shard back. The log of a shard that has moved away is removed.
 */
import { advance, Cursor } from '../../../lib/durable/cursor.js';
import { readRecord, restoredLineage } from '../../../lib/durable/records.js';
import { incarnationOf } from '../../../lib/ids.js';
import type { Config } from '../../../lib/membership/configuration.js';
import type { Fate } from '../../storage/disk/discarding.js';
import type { LogFile } from '../../storage/disk/log-file.js';
import { isAssigned, type PlacementState } from '../placement/state.js';
import { groupsIn } from '../placement/table.js';
import type { LocalShard } from './local-shard.js';
import type { Sharding } from './sharding.js';

/** While a shard has no holder, the node polls this often for logs that a dead node has left. In milliseconds. */
const pollMillis = 1000;

/** Finds and removes logs, in one scan of the directory at a time. */
export class ShardLogs {
  /** The shards with a log here, apart from those that this node holds; undefined before the first scan has ended. */
  found: readonly number[] | undefined;
  /** The shards of which this node may have a log that no scan has yet found obsolete. */
  readonly #unjudged = new Set<LocalShard>();
  #isScanning = false;
  #scannedAt = -Infinity;
  /** How often the folder had taken over logs of dead nodes, as of the last scan. */
  #arrivals = 0;

  constructor(private readonly sharding: Sharding) {
    if (!sharding.settings.isDurable) this.found = [];
  }

  /** Begins a scan if one is due. */
  review(state: PlacementState): void {
    const { host, settings, heads } = this.sharding;
    if (!settings.isDurable) return;
    for (const shard of heads) if (shard.member) this.#unjudged.add(shard);
    if (this.#isScanning) return;
    const obsolete = [...this.#unjudged].filter((shard) => this.#isObsolete(state, shard));
    const isMissing = groupsIn(state.slots).some(([, { holders, phase }]) => holders.length === 0 && phase === 'begun');
    const wait = this.found ? this.#scannedAt + pollMillis - host.runtime.now() : 0;
    const arrivals = host.disk?.folder.successor.arrivals ?? 0;
    const hasArrivals = arrivals > this.#arrivals;
    this.#arrivals = arrivals;
    if (obsolete.length > 0 || hasArrivals || (wait <= 0 && (isMissing || !this.found)))
      void this.#scan(state, obsolete);
    else if (isMissing) this.sharding.wake(wait);
  }

  /**
   * True if the shard has all its replicas elsewhere, and its present view is on their disks. A group resumes from a log
   * of its last view, so it never needs the log of an earlier member again.
   */
  #isObsolete({ slots, terms }: PlacementState, { number, group, member }: LocalShard): boolean {
    const { host, isLeaving } = this.sharding;
    const slot = slots[number];
    if (!slot || member || isLeaving || isAssigned(slot, host.incarnation.id)) return false;
    if (host.disk?.wals.has(group)) {
      this.sharding.wake(pollMillis);
      return false;
    }
    const view = host.domain.value?.groups.get(group)?.view;
    return slot.holders.length >= (terms?.replicas ?? Infinity) && view === slot.recorded?.point[1];
  }

  async #scan({ slots }: PlacementState, obsolete: readonly LocalShard[]): Promise<void> {
    const { host, shards, settings } = this.sharding;
    const config = host.domain.value;
    if (!host.disk || !config) return;
    this.#isScanning = true;
    for (const shard of obsolete) shard.hosting.beginRemovingLogs();
    const byGroup = new Map(shards.map((shard) => [shard.group, shard]));
    const found = new Set<LocalShard>();
    const isSameView = ({ group }: LocalShard): boolean =>
      host.domain.value?.id === config.id && host.domain.value.groups.get(group) === config.groups.get(group);
    const fateOf = async (group: string, file: LogFile): Promise<Fate> => {
      const shard = byGroup.get(group) as LocalShard;
      const origin = slots[shard.number]?.recorded?.origin;
      if (obsolete.includes(shard) && (await this.#isOfEarlierView(config, file, origin)) && isSameView(shard))
        return 'remove';
      found.add(shard);
      return 'keep';
    };
    try {
      await host.disk.folder.discardLogs({ groups: [...byGroup.keys()], withAside: false, fateOf });
      this.found = shards.flatMap((shard) => (found.has(shard) ? [shard.number] : []));
      for (const shard of found) this.#unjudged.add(shard);
    } catch (error) {
      const what = `the logs of '${settings.name}' cannot be listed or removed: ${String(error)}`;
      if (host.life.phase === 'running') host.notes.note('error', `shard logs ${settings.name}`, what, {});
    }
    for (const shard of obsolete) {
      shard.hosting.endRemovingLogs();
      // after a change of its members, a later scan decides
      if (isSameView(shard)) this.#unjudged.delete(shard);
    }
    this.#scannedAt = host.runtime.now();
    this.#isScanning = false;
    this.sharding.wake(this.found ? 0 : pollMillis);
  }

  /**
   * True if a log may be removed. It stays if it is damaged, is from another lineage of the domain, or belongs to a node
   * that has died since the decision.
   */
  async #isOfEarlierView(config: Config, file: LogFile, origin = ''): Promise<boolean> {
    const { incarnation } = this.sharding.host;
    const cursor = new Cursor();
    try {
      for await (const batch of file.read()) for (const bytes of batch) advance(cursor, readRecord(bytes));
    } catch {
      return false;
    }
    // a restore gives every machine all logs. They are obsolete if the shard's state descends from that backup
    const own = cursor.domain === restoredLineage && cursor.view?.history;
    if (own) return origin.startsWith(`${own.domain}/`) && origin.endsWith(`/${own.view}`);
    const isOfOther = config.nodes.some(({ id }) => id !== incarnation.id && incarnationOf(id) === file.incarnation);
    return cursor.domain === config.id && !isOfOther;
  }
}
