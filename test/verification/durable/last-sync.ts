/**
 * After a power loss, damage to a log's last sync looks like an unfinished write. A run may lose the messages in the damaged
 * records, and no others. It may lose them only if it restarts without an intact log of that view.
 */
import { basename } from 'node:path';
import { decodeHead, decodeSyncedOffset, syncedOffsetSlots } from '../../../actors/storage/disk/format.js';
import { wholeRecords } from '../../../actors/storage/disk/log-reader.js';
import { parseLogName } from '../../../actors/storage/disk/names.js';
import { GuaranteeViolated, type TestDisk } from '../../../actors/testkit/index.js';
import { readRecord } from '../../../lib/durable/records.js';
import { incarnationOf, type NodeId } from '../../../lib/ids.js';
import type { Violation } from '../../../actors/operations/checker/finding.js';
import { excuses } from './excuses.js';
import type { World } from './world.js';

/** A cut that no reader can notice. */
interface HiddenCut {
  readonly group: string;
  /** The incarnation that wrote the log. */
  readonly writer: number;
  /** The time of the cut, in milliseconds. */
  readonly at: number;
  /** The positions that are gone, and the ids of their messages. */
  readonly first: number;
  readonly last: number;
  readonly messages: readonly string[];
  /** For each start of machines, its time in milliseconds, and whether the log took part without an intact one. */
  readonly starts: { readonly at: number; readonly isAlone: boolean }[];
}

/** The offset from which a reader takes a bad record for the log's end. Infinite if a shared log has the last records. */
export function lastSyncOf(disk: TestDisk, file: string): number {
  const bytes = Buffer.from(disk.read(file));
  const head = decodeHead(file, bytes);
  if (!head || head.isAttached) return Infinity;
  const offsets = syncedOffsetSlots.flatMap((slot) => decodeSyncedOffset(bytes, head.salt, slot)?.synced ?? []);
  return offsets.length > 0 ? Math.max(...offsets) : Infinity;
}

/** The cuts of a run that fall into a last sync. */
export class HiddenCuts {
  readonly #cuts: HiddenCut[] = [];

  constructor(private readonly world: World) {}

  /** Call it before a log is cut. */
  note(disk: TestDisk, file: string, offset: number): void {
    const [from, bytes, name] = [lastSyncOf(disk, file), Buffer.from(disk.read(file)), parseLogName(basename(file))];
    if (offset < from || !name) return;
    const { salt } = decodeHead(file, bytes)!;
    const end = from + wholeRecords(bytes.subarray(from, offset), salt, from).bytes.length;
    const gone = wholeRecords(bytes.subarray(end), salt, end);
    const batches = gone.records.map(readRecord).filter((one) => one.kind === 'messages');
    const [head, tail] = [batches[0], batches.at(-1)];
    if (!head || !tail) return;
    const [first, last, at] = [head.position, tail.position + tail.count - 1, this.world.cluster.domain.now];
    const messages =
      Buffer.from(gone.bytes)
        .toString('latin1')
        .match(/[a-z]\d+:\d+/g) ?? [];
    this.world.note('a cut in the last sync', file);
    this.#cuts.push({ group: name.escaped, writer: name.incarnation, at, first, last, messages, starts: [] });
  }

  /** Call it when machines start. Each is a letter, and `intact` are those of them whose logs were left alone. */
  start(machines: readonly string[], intact: readonly string[]): void {
    const { domain, oracles } = this.world.cluster;
    for (const cut of this.#cuts) {
      const view = domain.trace
        .flatMap((one) => (one.e === 'view' && one.g === cut.group ? one : []))
        .findLast(({ p }) => incarnationOf(p as NodeId) === cut.writer);
      const isAlone =
        view !== undefined &&
        machines.includes(view.p.charAt(0)) &&
        !view.m.some((id) => intact.includes(id.charAt(0)));
      cut.starts.push({ at: domain.now, isAlone });
      // if the group resumes only at a later start, the trace checker still demands these messages
      if (isAlone) oracles.get(cut.group)!.doubtOnly(cut.messages);
    }
  }

  /** Ends the cluster, and checks the run as `Cluster.stop` does. Counts the losses that such cuts explain. */
  stop(): void {
    const { cluster, excused } = this.world;
    try {
      cluster.stop();
    } catch (error) {
      if (!(error instanceof GuaranteeViolated) || !error.violations.every((one) => this.explains(one))) throw error;
      excused.push({ name: excuses.lastSync, covers: error.violations.map(({ sentence }) => sentence) });
      cluster.checkSafety();
    }
  }

  /** True if a group has resumed from such a log while no intact one was there, and lacks only what the cut has taken. */
  explains({ property, events: [confirmed, resumed] }: Violation): boolean {
    if (property !== 'DURABLE' || confirmed?.e !== 'durable' || resumed?.e !== 'resumed' || !resumed.from) return false;
    const writer = incarnationOf(resumed.from as NodeId);
    return this.#cuts
      .filter((cut) => cut.group === resumed.g && cut.writer === writer)
      .filter(
        ({ at, first, last }) =>
          resumed.pos === first - 1 && confirmed.pos <= last && confirmed.t <= Math.ceil(at * 1e6),
      )
      .some(({ starts }) => starts.findLast(({ at }) => at <= resumed.t / 1e6)?.isAlone === true);
  }
}
