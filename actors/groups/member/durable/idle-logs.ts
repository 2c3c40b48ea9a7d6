/**
 * A shard's write-ahead log is *idle* if it lies in the directory of a node that does not host those sharded actors,
 * whatever the reason. The node reports such logs to the actors' *placement*, the group that assigns shards to nodes,
 * so that the shard is not declared lost (rule U8).
 */
import { dirname, join } from 'node:path';
import { must } from '../../../../lib/assert.js';
import { incarnationOf, nameOf } from '../../../../lib/ids.js';
import { isSettled } from '../../../../lib/member-phase.js';
import { type GroupMember, nodeByIncarnation } from '../../../../lib/membership/configuration.js';
import { isSharded } from '../../../../lib/membership/group-modes.js';
import { placedShard } from '../../../../lib/membership/shards.js';
import { nodeFolders } from '../../../storage/disk/directory.js';
import { ifPossible } from '../../../storage/disk/failures.js';
import { escapeName, folderLock, parseLogName } from '../../../storage/disk/names.js';
import type { Host } from '../../host/host.js';
import type { IdleLogs } from '../../host/node-parts/shard-route.js';
import { finished } from '../../messages/payload.js';
import { outsideOf, refToGroup } from '../../messages/references.js';
import { sendRequest } from '../../messages/requesting.js';
import { send } from '../../messages/sending.js';

/** The delay from a configuration change to a scan, and between scans while logs are idle. In milliseconds. */
const soonMillis = 250;
const repeatMillis = 60_000;
/** How long a node tries to reach a placement, in milliseconds. */
const patienceMillis = 5000;

/** What a node remembers between its scans. Kept in `host.extensions`. */
class Watch {
  /** The delays of the scans that are scheduled. */
  readonly due = new Set<number>();
  /** Why this node was refused as a host, by the name of the sharded actors. */
  readonly misfits = new Map<string, string>();
  /** The names of the sharded actors for which the last scan found logs. */
  told: string[] = [];
}

/** Schedules a scan for idle logs. Call it after each configuration change. */
export function watchIdleLogs(host: Host, millis = soonMillis): void {
  if (!host.disk || !host.incarnation.core?.membership.ledger.groupRecords.size) return;
  const watch = host.extensions.get(Watch);
  if (watch.due.has(millis)) return;
  watch.due.add(millis);
  const look = (): void => {
    watch.due.delete(millis);
    if (host.life.phase !== 'running' || host.life.isFinishing) return;
    const found = logsAt(host, (name) => !hosts(host, name));
    if (!found) return watchIdleLogs(host, repeatMillis);
    for (const name of new Set([...watch.told, ...found.keys()]))
      tell(
        host,
        name,
        found.get(name) ?? [],
        host.members.incidents.refusals.has(name) ? watch.misfits.get(name) : undefined,
      );
    watch.told = [...found.keys()];
    if (found.size > 0) watchIdleLogs(host, repeatMillis);
  };
  host.runtime.after(millis, look, 'background');
}

function hosts({ members }: Host, name: string): boolean {
  return members.get(name)?.sharded?.isHost === true;
}

/** Reports at once why this node is refused as a host of these actors, since its process may be about to exit. */
export function tellRefusal(host: Host, name: string, why: string): void {
  host.extensions.get(Watch).misfits.set(name, why);
  tell(host, name, logsAt(host, (each) => each === name)?.get(name) ?? [], why);
}

/** Reports all of the node's logs as idle. Called when the node stops because it cannot replay one of them. */
export function tellStop(host: Host, why: string): void {
  if (host.life.phase === 'running')
    for (const [name, logs] of logsAt(host, () => true) ?? []) tell(host, name, logs, why);
}

/** The logs of running actors that this node has or could take over, by their name. Undefined if the disk fails. */
function logsAt(host: Host, matters: (name: string) => boolean): Map<string, IdleLogs['logs']> | undefined {
  const { core, domain: config, id } = host.incarnation;
  const found = new Map<string, [shard: number, view: number][]>();
  if (!core || !config || !host.disk) return found;
  const shards = new Map(
    [...core.membership.ledger.groupRecords].flatMap(([group, { former }]) => {
      const shard = placedShard(config.groups, group);
      return shard && matters(shard.name) ? [[escapeName(group), { ...shard, group, former }] as const] : [];
    }),
  );
  if (shards.size === 0) return found;
  const { files, path: own } = host.disk.folder;
  const isFree = (path: string): boolean => path === own || !files.seemsLocked(join(path, folderLock));
  const folders = ifPossible(() => nodeFolders(files, dirname(own), isFree));
  if (!folders) return undefined;
  for (const file of folders.flatMap(({ names }) => names)) {
    const { escaped = '', incarnation = 0 } = parseLogName(file) ?? {};
    const shard = shards.get(escaped);
    // skips the logs of other live nodes: not every operating system shows that their folders are locked
    if (!shard || (nodeByIncarnation(config, incarnation)?.id ?? id) !== id) continue;
    const group = config.groups.get(shard.group);
    const isWriter = ({ node }: GroupMember): boolean => incarnationOf(node) === incarnation;
    const view = group?.members.some(isWriter) ? group.view : (shard.former.findLast(isWriter)?.last ?? 0);
    found.getOrInsertComputed(shard.name, () => []).push([shard.shard, view]);
  }
  return found;
}

function causeAt(host: Host, name: string, misfit: string | undefined): string {
  const program = `the program at ${nameOf(host.incarnation.id)}`;
  if (misfit !== undefined) return `${program} does not fit what is stored: ${misfit}`;
  const sharded = host.members.get(name)?.sharded;
  if (sharded) return `${program} has the data, but says replica: false; start it without that`;
  return `${program} has the data, but does not spawn it: start one that does; renamed objects need storedAs: '${name}'`;
}

function tell(host: Host, name: string, logs: IdleLogs['logs'], misfit: string | undefined): void {
  const { domain: config, id: node } = host.incarnation;
  const settings = config?.groups.get(name)?.settings;
  if (!config || !settings || !isSharded(settings)) return;
  const idle: IdleLogs = {
    node,
    why: causeAt(host, name, misfit),
    isMisfit: misfit !== undefined,
    domain: config.id,
    logs,
  };
  const message = { kind: 'idle', idle };
  const member = host.members.get(name);
  // sending fails at a node that is wedged or has left; the next scan reports again
  ifPossible(() => {
    if (member?.sharded && isSettled(member)) return send(member, message, 'total', true);
    const placement = must(outsideOf(refToGroup(host, name, undefined, patienceMillis)), 'the group of a ref');
    const payload = finished(host, placement.codec.encode(message));
    return sendRequest(placement, { bytes: payload.length, end: () => undefined }, payload, 0);
  });
}
