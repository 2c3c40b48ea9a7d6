/**
 * A node's part in a backup, which is a consistent cut of all durable groups. The node pauses `ctx.send` (the *hold*),
 * *pins* its WALs so that their present contents stay readable, and hands them out in pieces.
 * operations/backup/cutting.ts coordinates the nodes.
 */
import { hasState } from '../../../../lib/member-phase.js';
import { membershipIn } from '../../../../lib/membership/configuration.js';
import type { PinnedLog } from '../../../storage/disk/log-writer.js';
import type { FrozenVolume } from '../../../storage/store/volume.js';
import { DiskFailed } from '../../../storage/disk/disk-failed.js';
import type { Host } from '../../host/host.js';
import type { OpenLog } from '../../host/wal/write-ahead-log.js';
import { hasTablets } from '../../member/compaction/capturing.js';
import { shardMarks, storedGroups } from '../deleting.js';
import { type AdminActions, RequestFailed } from '../requests.js';
import type { NodeActions } from '../serving.js';
import { Preparation } from './preparing.js';
import { encodeRows, rowsMax } from './row-pages.js';
import { splitPositionOf } from './trimming.js';

/** If the operator falls silent, sends resume after `leaseMillis`, and the pins are released after `idleMillis`. */
const leaseMillis = 2000;
const idleMillis = 60_000;

/** A pinned log, with the volumes of stored rows that its snapshot refers to, frozen at the same moment. */
interface Pinned extends PinnedLog {
  readonly volumes: readonly FrozenVolume[];
}

/** One node's state for one backup. */
interface Part {
  readonly pins: Map<string, Pinned>;
  readonly preparation: Preparation | undefined;
  /** Ends the hold, and returns how long it has lasted. A part that only prepares has none. */
  readonly release?: () => number;
  hasLapsed: boolean;
  timer?: object;
}

/** The admin actions by which a node takes part in backups. */
export function backupActions(host: Host): NodeActions {
  const { runtime } = host;
  const parts = new Map<string, Part>();

  async function prepare(id: string): Promise<number> {
    if (!parts.has(id)) parts.set(id, { pins: new Map(), preparation: new Preparation(host), hasLapsed: true });
    return use(id).preparation?.advance() ?? 0;
  }

  function hold(id: string): number {
    const preparation = parts.get(id)?.preparation;
    end(id);
    const since = runtime.now();
    const resume = host.members.relayPauses.begin();
    let pause: number | undefined;
    const release = (): number => {
      runtime.cancel(lease);
      resume();
      return (pause ??= runtime.now() - since);
    };
    const part: Part = { pins: new Map(), preparation, release, hasLapsed: false };
    const lapse = (): void => {
      part.hasLapsed = true;
      release();
    };
    const lease = runtime.after(leaseMillis, lapse, 'background');
    parts.set(id, part);
    use(id);
    return host.incarnation.domain?.number ?? 0;
  }

  function use(id: string): Part {
    const part = parts.get(id);
    if (!part) throw new RequestFailed('failed', `${host.incarnation.id} has given the backup up`);
    runtime.cancel(part.timer);
    part.timer = runtime.after(idleMillis, () => end(id), 'background');
    return part;
  }

  function release(id: string): AdminActions['backup.release']['answer'] {
    const part = use(id);
    const nodes = host.incarnation.domain?.nodes.map((node) => node.id) ?? [];
    part.release?.();
    return { hasLapsed: part.hasLapsed, nodes };
  }

  function end(id: string): number {
    const part = parts.get(id);
    parts.delete(id);
    part?.preparation?.end();
    runtime.cancel(part?.timer);
    for (const log of part?.pins.values() ?? []) for (const each of [log, ...log.volumes]) each.close();
    return part?.release?.() ?? 0;
  }

  return (group) => ({
    'backup.hold': {
      changes: ({ prepares }) => (prepares ? 'prepares a backup' : 'takes a backup, and holds sends for a moment'),
      run: ({ id, prepares }) => (prepares ? prepare(id) : hold(id)),
    },
    'backup.pin': { run: (args) => pin(host, use(args.id), args) },
    'backup.release': { run: ({ id }) => release(id) },
    'backup.read': { run: (args) => read(use(args.id), group, args) },
    'backup.end': { run: ({ id }) => end(id) },
  });
}

async function read({ pins }: Part, group: string, args: AdminActions['backup.read']['args']): Promise<Uint8Array> {
  const log = pins.get(group);
  if ('offset' in args) {
    const { offset } = args;
    if (log && Number.isSafeInteger(offset) && offset >= 0 && offset < log.bytes) return log.read(offset);
    throw new RequestFailed('failed', `the backup has no offset ${offset} in '${group}'`);
  }
  const volume = args.from instanceof Uint8Array && Number.isInteger(args.volume) && log?.volumes[args.volume];
  if (!volume) throw new RequestFailed('failed', `the backup has no such rows of volume ${args.volume} in '${group}'`);
  const { items, isLast } = await volume.rows({ from: Buffer.from(args.from).toString('utf16le') }, rowsMax);
  return Buffer.concat([Uint8Array.of(Number(isLast)), encodeRows(items)]);
}

/** Pins a log and freezes its volumes. Returns the reason instead if a store has failed. */
function pinWithVolumes({ disk }: Host, { writer, cursor }: OpenLog): Pinned | string {
  const log = writer.pin();
  try {
    return { ...log, volumes: disk?.stores.freeze(cursor.volumes) ?? [] };
  } catch (error) {
    log.close();
    if (error instanceof DiskFailed) return error.message;
    throw error;
  }
}

/** Pins the logs of present members. Each has all that its group has confirmed up to the configuration `least`. */
function pin(
  host: Host,
  { pins, preparation, release }: Part,
  { least }: AdminActions['backup.pin']['args'],
): AdminActions['backup.pin']['answer'] {
  const { domain: config, id } = host.incarnation;
  if (!release) throw new RequestFailed('refused', `${id} pins nothing before backup.hold`);
  if (!config || config.number < least) throw new RequestFailed('failed', `${id} is behind the other nodes`);
  const unfit: { group: string; why: string }[] = [];
  for (const [group, wal] of host.disk?.wals ?? []) {
    const { current, isOver, incarnation } = wal;
    const member = host.members.get(group);
    if (!current || isOver || incarnation !== host.incarnation || !member || !hasState(member)) continue;
    const isPresent = membershipIn(config.groups.get(group), id)?.joined === current.cursor.owner?.joined;
    if (!isPresent || pins.has(group)) continue;
    const pinned = preparation?.isStale(member, wal)
      ? `${id} ${preparation.whyStale(member)}`
      : pinWithVolumes(host, current);
    if (typeof pinned === 'string') unfit.push({ group, why: pinned });
    else pins.set(group, pinned);
  }
  const logs = [...pins].map(([group, { salt, bytes, volumes }]) => {
    const member = host.members.get(group);
    const splitAt = member && hasTablets(member) ? splitPositionOf(member.replica.state) : undefined;
    const needs = member && preparation?.childNeededBy(member);
    const summaries = volumes.map(({ summary }) => summary);
    return {
      group,
      salt,
      bytes,
      volumes: summaries,
      ...(splitAt !== undefined && { splitAt }),
      ...(needs && { needs }),
    };
  });
  return { stored: storedGroups(host), marks: shardMarks(host), logs, unfit };
}
