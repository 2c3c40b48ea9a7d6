/** The steps of roll call, resumption, transfer and snapshot, as conditions on the inside of a node. */
import type { Host } from '../../actors/host/host.js';
import type { Journal } from '../../actors/host/journal.js';
import type { Membership } from '../../lib/membership/control.js';
import type { Group } from '../../lib/state/group.js';

type Moment = (host: Host) => boolean;

function control(holds: (m: Membership) => boolean): Moment {
  return ({ life }) => life.core !== undefined && holds(life.core.membership);
}

function group(holds: (one: Group) => boolean): Moment {
  return ({ life }) => [...(life.core?.groups.values() ?? [])].some(holds);
}

function journal(holds: (one: Journal) => boolean): Moment {
  return ({ disk }) => [...(disk?.journals.values() ?? [])].some((one) => !one.isOver && holds(one));
}

/** The moments at which a strike may come, by name. */
export const moments = {
  'a roll call begins': control((m) => m.state === null && m.estate?.attempt?.decree === null),
  'a roll call proposes': control((m) => m.state === null && Boolean(m.estate?.attempt?.decree)),
  'a folder votes': control((m) => m.state === null && !m.estate?.attempt && m.instance.acceptor.accepted !== null),
  'a member votes': control((m) => m.state !== null && m.instance.acceptor.accepted !== null),
  'a node departs': control((m) => m.phase.kind === 'departing'),
  'logs are surveyed': journal((one) => one.isSurveying),
  'a first view is decreed': group((one) => one.flush !== null && one.current === null),
  'a view changes': group((one) => one.flush !== null && one.current !== null),
  'a group waits for logs': group((one) => Boolean(one.keeping?.obstacle)),
  'a group resumes': group((one) => Boolean(one.lastInstall?.durable?.resumed) && one.keeping?.syncedView === 0),
  'a state is awaited': group((one) => one.replica.kind === 'transferring'),
  'a state has left': group((one) => [...one.giving.values()].some(({ complete }) => complete)),
  'a first log is drafted': journal((one) => one.draft !== undefined && one.current === undefined),
  'a first log is published': journal((one) => one.current !== undefined && one.old.size > 0),
  'a snapshot is drafted': journal((one) => one.draft !== undefined && one.current !== undefined),
  'a log is applied again': ({ members }) => [...members.values()].some(({ membership }) => membership.isRecovering),
} satisfies Record<string, Moment>;
