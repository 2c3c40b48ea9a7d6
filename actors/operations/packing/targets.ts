/**
 * Finds the sends that a shard still owes. A target drops repetitions by their source's name, and a packed shard loses
 * that name. So what the target has taken must be dropped now, by the counters in its log.
 */
import { groupAtOrBelow, ownerOfGroup, partIn } from '../../../lib/shard-names.js';
import { blocksOf, prefixBytes } from '../../storage/codec/send-batch.js';
import { SendProgress } from '../../groups/host/replica/effect-state.js';
import type { Counter } from '../../groups/host/replica/system-state.js';
import { compare } from '../../groups/member/composing/forks.js';
import { SendsReader } from '../backup/fitting.js';
import type { SendLog } from '../../groups/queues/send-log.js';
import type { BackupLogs } from './backup-logs.js';
import { kindFor } from './kinds.js';
import { Unpackable } from './refusal.js';
import { replay, type Replayed } from './replaying.js';

/** A send that its target lacks. */
export interface Owed {
  readonly target: string;
  readonly message: Uint8Array;
}

/** The groups of a backup as targets. It reads a log when a send is pending for it, and keeps only the counters. */
export class Targets {
  readonly #read = new Map<string, Promise<Counter[]>>();
  readonly #replayed = new Map<string, Promise<Counter[]>>();

  constructor(private readonly logs: BackupLogs) {}

  /** In their order for each target. Rejects with {@link Unpackable} if that is not certain. */
  async owedBy({ member: { group }, systemState }: Replayed): Promise<Owed[]> {
    const owed: Owed[] = [];
    for (const [target, logs] of systemState.outboxes) {
      const counters = await this.#countersAt(target);
      for (const log of logs) {
        log.end ??= { view: systemState.view.id, successor: '' };
        const counter = counters.find(({ source, epoch }) => source === group && epoch === log.epoch);
        const taken = counter ? takenOf(log, counter, target) : log.confirmed;
        for (const payload of blocksOf(log.entries).slice(taken - log.confirmed))
          owed.push({ target, message: payload.subarray(prefixBytes) });
      }
    }
    return owed;
  }

  /** A target that is not in the backup begins anew, without counters. */
  async #countersAt(address: string): Promise<Counter[]> {
    const group = groupAtOrBelow(address, (each) => this.logs.has(each));
    if (group === undefined) return [];
    const part = partIn(group, address);
    const all = await (part === 0
      ? this.#read.getOrInsertComputed(group, () => this.#readCounters(group))
      : this.#replayed.getOrInsertComputed(group, () => this.#replayCounters(group)));
    return all.filter((counter) => counter.part === part);
  }

  async #readCounters(group: string): Promise<Counter[]> {
    const reader = new SendsReader(group);
    for await (const record of this.logs.read(group)) reader.take(record);
    return [...(reader.end().counters?.values() ?? [])].flat();
  }

  /** Only a replay shows at which send a split has taken a shard away. */
  async #replayCounters(group: string): Promise<Counter[]> {
    try {
      const { state, systemState } = await replay(
        group,
        kindFor(ownerOfGroup(group), this.logs.tablets),
        this.logs.read(group),
      );
      const parted = state.parting?.bequest.counters.map((each) => ({ ...each, part: systemState.width + each.part }));
      return [...systemState.counters.values(), parted ?? []].flat();
    } catch (error) {
      throw error instanceof Unpackable ? inDoubt(ownerOfGroup(group)) : error;
    }
  }
}

/** The number up to which the target has the log's own sends, and not those of a lost history (rule M10). */
function takenOf(log: SendLog, { last, spans }: Counter, target: string): number {
  const link = new SendProgress(log.confirmed, false, 0);
  while (!link.isCompared) {
    link.confirmed = compare(log, link, last, spans);
    if (link.displaced > link.confirmed) throw inDoubt(target);
  }
  return link.confirmed;
}

function inDoubt(target: string): Unpackable {
  return new Unpackable(`it is unclear which of its sends '${target}' has; take a backup when they have arrived`);
}
