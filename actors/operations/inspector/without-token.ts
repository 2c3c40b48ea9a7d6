/**
 * What a visitor without the inspector's token may see: the names of nodes and groups, states of the protocol, and counts.
 *
 * This file names each field that may pass, so a new field stays hidden until it is listed here. Never list one whose
 * text a program can choose, apart from those names. Such a text may have a key, a value or an error that quotes one.
 */
import type { DomainSnapshot, GroupSeen, NodeSeen, RecordsMessage, Seen } from './format.js';

/** Stands for a text that needs the token. */
const hidden = '(needs the token)';

/** The fields of records that hold only times, positions, and the names of nodes, groups, views and multicasts. */
const recordFields = new Set('t p e g v k m c id o u by pos who dom side prev joined left primary'.split(' '));

function pick<Value extends object, Name extends keyof Value>(value: Value, ...names: Name[]): Pick<Value, Name> {
  return Object.fromEntries(names.flatMap((name) => (name in value ? [[name, value[name]]] : []))) as Pick<Value, Name>;
}

/** A snapshot without keys, metadata, summaries and the causes of failures. */
export function publicSnapshot(snapshot: DomainSnapshot): DomainSnapshot {
  const { phase, lack, nodes, groups } = snapshot;
  const names = new Set(groups.map(({ name }) => name));
  return {
    ...pick(snapshot, 'domain', 'self', 'isOutside', 'lookers', 'number', 'phase', 'side'),
    ...pick(snapshot, 'waits', 'matrix', 'groupsOmitted'),
    // the reason for a refusal is that of the program's `authorize`
    lack: phase === 'refused' ? `the nodes refuse the inspector ${hidden}` : lack,
    nodes: nodes.map(publicNode),
    groups: groups.map((group) => publicGroup(group, names)),
    lacksToken: true,
  };
}

function publicNode(node: NodeSeen): NodeSeen {
  return { ...pick(node, 'id', 'name', 'address', 'weight', 'suspected', 'silence', 'lag'), metadata: {} };
}

function publicGroup(group: GroupSeen, groupNames: ReadonlySet<string>): GroupSeen {
  const { own, timers, sends } = group;
  return {
    ...pick(group, 'name', 'kind', 'order', 'view', 'members', 'views'),
    ...pick(group, 'shards', 'shard', 'overview', 'health', 'targetsOmitted'),
    own: own && { ...pick(own, 'status', 'since', 'queued', 'unstable', 'mailbox'), why: own.status },
    ...(timers && { timers: pick(timers, 'count', 'bytes', 'nextIn') }),
    ...(sends && {
      // the target of a failing message is its key and its method
      sends: sends.map(({ target, count, bytes, why }) => ({
        target: groupNames.has(target) ? target : hidden,
        count,
        bytes,
        ...(why !== undefined && { why: `held up ${hidden}` }),
      })),
    }),
  };
}

/** Records without the hashes of messages and states, and without the causes of failures. */
export function publicRecords(message: RecordsMessage): RecordsMessage {
  return { ...pick(message, 'every', 'clock', 'lost'), records: message.records.map(publicRecord) };
}

function publicRecord(record: Seen): Seen {
  const shown = Object.entries(record).filter(([name]) => recordFields.has(name));
  return { ...Object.fromEntries(shown), ...('why' in record && { why: hidden }) } as Seen;
}
