/** The steps of recovery round, resumption, transfer and snapshot, as conditions on the inside of a node. */
import type { Host } from '../../../actors/groups/host/host.js';
import type { WriteAheadLog } from '../../../actors/groups/host/wal/write-ahead-log.js';
import type { Control } from '../../../lib/membership/control.js';
import type { Group } from '../../../lib/state/group.js';

type Moment = (host: Host) => boolean;

function control(holds: (m: Control) => boolean): Moment {
  return ({ incarnation }) => incarnation.core !== undefined && holds(incarnation.core.membership);
}

function group(holds: (one: Group) => boolean): Moment {
  return ({ incarnation }) => [...(incarnation.core?.groups.values() ?? [])].some(holds);
}

function wal(holds: (one: WriteAheadLog) => boolean): Moment {
  return ({ disk }) => [...(disk?.wals.values() ?? [])].some((one) => !one.isOver && holds(one));
}

/** The moments at which a strike may come, by name. */
export const moments = {
  'a roll call begins': control((m) => m.config === null && m.recovered?.attempt?.configChange === null),
  'a roll call proposes': control((m) => m.config === null && Boolean(m.recovered?.attempt?.configChange)),
  'a folder votes': control((m) => m.config === null && !m.recovered?.attempt && m.instance.acceptor.accepted !== null),
  'a member votes': control((m) => m.config !== null && m.instance.acceptor.accepted !== null),
  'a node departs': control((m) => m.phase.kind === 'departing'),
  'logs are surveyed': wal((one) => one.isSurveying),
  'a first view is decreed': group((one) => one.flush !== null && one.current === null),
  'a view changes': group((one) => one.flush !== null && one.current !== null),
  'a group waits for logs': group((one) => Boolean(one.durability?.obstacle)),
  'a group resumes': group((one) => Boolean(one.lastInstall?.durable?.resumed) && one.durability?.syncedView === 0),
  'a state is awaited': group((one) => one.replica.kind === 'transferring'),
  'a state has left': group((one) => [...one.giving.values()].some(({ complete }) => complete)),
  'a first log is drafted': wal((one) => one.draft !== undefined && one.current === undefined),
  'a first log is published': wal((one) => one.current !== undefined && one.old.size > 0),
  'a snapshot is drafted': wal((one) => one.draft !== undefined && one.current !== undefined),
  'a log is applied again': ({ members }) => [...members.values()].some(({ replica }) => replica.isRecovering),
} satisfies Record<string, Moment>;
