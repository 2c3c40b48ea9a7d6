/** A node's part in a backup: it holds its relays, pins its logs, and hands them out in pieces. See cutting.ts. */
import { hasState } from '../../../lib/member/phase.js';
import { membershipIn } from '../../../lib/membership/configuration.js';
import type { PinnedLog } from '../../disk/log-writer.js';
import type { Host } from '../../host/host.js';
import { shardMarks, storedGroups } from '../deleting.js';
import { type AdminActions, RequestFailed } from '../requests.js';
import type { NodeActions } from '../serving.js';

/** If the operator falls silent, sends go on after the first time, and pins end after the second. In milliseconds. */
const leaseMillis = 2000;
const idleMillis = 60_000;

/** One cut at one node. */
interface Part {
  readonly pins: Map<string, PinnedLog>;
  /** Ends the hold, and returns how long it has lasted. */
  readonly release: () => number;
  hasLapsed: boolean;
  timer?: object;
}

/** The actions of a node. */
export function backupActions(host: Host): NodeActions {
  const { runtime } = host;
  const parts = new Map<string, Part>();

  function hold(id: string): number {
    end(id);
    const since = runtime.now();
    const resume = host.sendHolds.begin();
    let pause: number | undefined;
    const release = (): number => {
      runtime.cancel(lease);
      resume();
      return (pause ??= runtime.now() - since);
    };
    const part: Part = { pins: new Map(), release, hasLapsed: false };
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
    part.release();
    return { hasLapsed: part.hasLapsed, nodes };
  }

  function end(id: string): number {
    const part = parts.get(id);
    parts.delete(id);
    runtime.cancel(part?.timer);
    for (const log of part?.pins.values() ?? []) log.close();
    return part?.release() ?? 0;
  }

  function read(id: string, group: string, offset: number): Promise<Uint8Array> {
    const log = use(id).pins.get(group);
    if (log && Number.isSafeInteger(offset) && offset >= 0 && offset < log.bytes) return log.read(offset);
    throw new RequestFailed('failed', `the backup has no offset ${offset} in '${group}'`);
  }

  return (group) => ({
    'backup.hold': { changes: () => 'takes a backup, and holds sends for a moment', run: ({ id }) => hold(id) },
    'backup.pin': { run: (args) => pin(host, use(args.id), args) },
    'backup.release': { run: ({ id }) => release(id) },
    'backup.read': { run: ({ id, offset }) => read(id, group, offset) },
    'backup.end': { run: ({ id }) => end(id) },
  });
}

/** Pins the logs of present members. Each has all that its group has confirmed up to the configuration `least`. */
function pin(
  host: Host,
  { pins }: Part,
  { least, knowsSwitch }: AdminActions['backup.pin']['args'],
): AdminActions['backup.pin']['answer'] {
  const { domain: config, id } = host.incarnation;
  if (!config || config.number < least) throw new RequestFailed('failed', `${id} is behind the other nodes`);
  const isSwitched = host.switching.isDone;
  if (isSwitched && !knowsSwitch)
    throw new RequestFailed('refused', 'the domain has switched to release 0.5.0; take the backup with that release');
  for (const [group, { current, isOver, incarnation }] of host.disk?.journals ?? []) {
    const member = host.members.get(group);
    if (!current || isOver || incarnation !== host.incarnation || !member || !hasState(member)) continue;
    const isPresent = membershipIn(config.groups.get(group), id)?.joined === current.cursor.owner?.joined;
    if (isPresent && !pins.has(group)) pins.set(group, current.writer.pin());
  }
  const logs = [...pins].map(([group, { format, salt, bytes }]) => ({ group, format, salt, bytes }));
  return { isSwitched, stored: storedGroups(host), marks: shardMarks(host), logs };
}
