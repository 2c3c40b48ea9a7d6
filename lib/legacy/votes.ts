/**
 * Reads the votes that releases 0.2.0 to 0.6.0 have written, in the formats 1, 2, 6 and 8. docs/internals/disk-format.md
 * describes them. The forms are spelled out here, so that a change of today's forms leaves them alone.
 *
 * Those releases wrote a node's options as white space around its metadata, and a group's mode as a suffix of its codec's
 * name. They also agreed on *switches* to newer formats, which mean nothing now.
 *
 * Invariant: a configuration change reads the same from every folder of its lineage. Nodes compare them to find a fork.
 */
import { nodeId, type ConfigNumber, type DomainId, type GroupId, type NodeId, type ViewId } from '../ids.js';
import type {
  Change,
  Config,
  ConfigChange,
  GroupSettings,
  Profile,
  Roster,
  Times,
} from '../membership/configuration.js';
import type { Ledger } from '../membership/restart/ledger.js';
import { hasNewestForm, readVotes, type Votes } from '../membership/restart/votes-form.js';
import { itemAt, Malformed, Reader } from '../wire/bytes.js';
import { bool, list, nullable, oneOf, struct, text, uint, union, type Of, type WireCodec } from '../wire/schema.js';

/** Reads votes of any format. Throws `Malformed`. */
export function readStoredVotes(bytes: Uint8Array): Votes {
  return hasNewestForm(bytes) ? readVotes(bytes) : readOldVotes(new Reader(bytes));
}

// The forms -------------------------------------------------------------------------------------------------------

/** The length of the bytes bounds each list. */
const many = <T>(item: WireCodec<T>): WireCodec<readonly T[]> => list(item, Number.MAX_SAFE_INTEGER);

const number = uint<ConfigNumber>();
const incarnation = uint(Number.MAX_SAFE_INTEGER, 1);
const name = text(128);
const address = text(256);
const groupName = text(256);
const id = struct({ name, incarnation });
const profileFields = {
  ...{ name, incarnation, address, weight: uint(), process: text(256) },
  ...{ metadata: text(608), publicKey: text(43), packetVersion: uint(255, 1) },
};
const profile = struct(profileFields);
const settings = struct({
  kind: oneOf('replicated', 'plain', 'coordinated'),
  order: oneOf('fifo', 'causal', 'total'),
  codec: groupName,
});
const change = union({
  join: profile,
  leave: struct({ id }),
  exclude: struct({ id, cause: oneOf('failed', 'excluded'), dead: bool }),
  'group-join': struct({ group: groupName, id, settings }),
  'group-leave': struct({ group: groupName, id }),
  'group-barrier': struct({ group: groupName, id, view: uint<ViewId>() }),
  switch: struct({ id, isTold: bool }),
  seat: struct({ id }),
  'second-switch': struct({ id, isTold: bool }),
});
const configChange = struct({ number, changes: many(change) });
const ballot = struct({ round: uint(0x7fffffff), rank: uint() });

/** The bits of a configuration's `form`. The bits 4 and 16 tell of the switches. */
const forms = { verifiedDeaths: 1, roster: 2, turns: 8, max: 31 };
const table = struct({
  id,
  number,
  form: uint(forms.max),
  /** Read and dropped: a weight now says only whether a node votes. */
  twiceMinimumWeight: uint(),
  heartbeat: uint(),
  timeout: uint(),
  packetVersion: uint(255, 1),
  nodes: many(struct({ ...profileFields, joined: number })),
  groups: many(
    struct({
      id: uint<GroupId>(),
      name: groupName,
      settings,
      view: uint<ViewId>(),
      members: many(struct({ rank: uint(), joined: number })),
    }),
  ),
});
const roster = struct({
  voters: uint(),
  vacant: many(struct({ id, address })),
  holders: many(
    struct({ id, address, bootstrapper: incarnation, last: number, places: many(uint()), others: many(groupName) }),
  ),
});
const turns = many(struct({ name: groupName, turn: uint() }));

const afterConfig = struct({
  configChanges: many(configChange),
  promised: ballot,
  accepted: nullable(struct({ ballot, configChange })),
  groupRecords: many(
    struct({
      name: groupName,
      former: many(struct({ id, joined: number, last: uint<ViewId>() })),
      isWhole: bool,
      forcedAt: number,
    }),
  ),
  ended: many(id),
});

/** The bits of the last byte, which is left out if it is 0. The bits 2 and 4 tell of the switches. */
const flags = { unwritten: 1, max: 7 };

// What they mean today --------------------------------------------------------------------------------------------

function readOldVotes(r: Reader): Votes {
  const incarnations = many(uint()).read(r);
  const config = bool.read(r) ? readConfig(r) : null;
  const { configChanges, promised, accepted, ...past } = afterConfig.read(r);
  const isUnwritten = r.left > 0 && (uint(flags.max).read(r) & flags.unwritten) !== 0;
  r.mustEnd();
  const times = unstatedTimes(config?.rules);
  return {
    incarnations,
    config,
    configChanges: configChanges.map((each) => configChangeOf(each, times)),
    promised,
    accepted: accepted && { ballot: accepted.ballot, configChange: configChangeOf(accepted.configChange, times) },
    ledger: ledgerOf(past),
    isUnwritten,
  };
}

function idOf({ name, incarnation }: Of<typeof id>): NodeId {
  return nodeId(name, incarnation);
}

function domainOf(bootstrapper: Of<typeof id>): DomainId {
  return idOf(bootstrapper) as string as DomainId;
}

function readConfig(r: Reader): Config {
  const old = table.read(r);
  const quorum = old.form & forms.verifiedDeaths ? 'verified-deaths' : 'majority';
  const { heartbeat, timeout } = old;
  const times = unstatedTimes(old);
  const nodes = old.nodes.map((node) => ({ id: idOf(node), ...profileOf(node, times), joined: node.joined }));
  if (nodes.length === 0) throw new Malformed('a domain without nodes');
  const nodeAt = (rank: number): NodeId => itemAt(nodes, rank, 'a member that is not in the domain').id;
  const groups = old.groups.map((group) => {
    if (group.members.length === 0) throw new Malformed('a group without members');
    const members = group.members.map(({ rank, joined }) => ({ node: nodeAt(rank), joined }));
    return { ...group, settings: settingsOf(group.settings), members };
  });
  const seats = old.form & forms.roster ? rosterOf(roster.read(r), groups) : undefined;
  // a majority of the voters was enough to found a lineage
  const isFounded = Boolean(seats?.voters) || groups.length > 0 || nodes.every(({ voters }) => voters === 0);
  return {
    id: domainOf(old.id),
    number: old.number,
    rules: { quorum, heartbeat, timeout },
    nodes,
    groups: new Map(groups.map((group) => [group.name, group])),
    ...(seats && { roster: seats }),
    ...(isFounded && { isFounded }),
    ...(old.form & forms.turns && { turns: new Map(turns.read(r).map(({ name, turn }) => [name, turn])) }),
  };
}

function rosterOf({ voters, vacant, holders }: Of<typeof roster>, groups: readonly { name: string }[]): Roster {
  const nameAt = (place: number): string => itemAt(groups, place, 'a holder of a group that is not in the state').name;
  return {
    voters,
    vacant: vacant.map((seat) => ({ ...seat, id: idOf(seat.id) })),
    holders: holders.map(({ places, others, ...holder }) => ({
      ...holder,
      id: idOf(holder.id),
      groups: [...places.map(nameAt), ...others],
    })),
  };
}

function ledgerOf({ groupRecords, ended }: Pick<Of<typeof afterConfig>, 'groupRecords' | 'ended'>): Ledger {
  const records = groupRecords.map(({ name, former, ...rest }) => {
    const members = former.map(({ id, joined, last }) => ({ node: idOf(id), joined, last }));
    return [name, { former: members, ...rest }] as const;
  });
  return { groupRecords: new Map(records), ended: ended.map(domainOf) };
}

function configChangeOf({ number, changes }: Of<typeof configChange>, times: Times): ConfigChange {
  return { number, changes: changes.flatMap((each) => changeOf(each, times) ?? []) };
}

/** Undefined for a switch. */
function changeOf(old: Of<typeof change>, times: Times): Change | undefined {
  if (old.kind === 'join') return { kind: 'join', ...profileOf(old, times) };
  if (old.kind === 'switch' || old.kind === 'second-switch') return undefined;
  const { id, ...rest } = old;
  const node = idOf(id);
  if (rest.kind === 'group-join') return { ...rest, node, settings: settingsOf(rest.settings) };
  // release 0.4.0 could not read a seat, so a decided one was written as a barrier in no group
  const isSeat = rest.kind === 'group-barrier' && rest.group === '' && rest.view === 0;
  return isSeat ? { kind: 'seat', node } : { ...rest, node };
}

const suffixes = [
  [', durable', 'durable'],
  [', both sides', 'partitionable'],
  [', sharded', 'sharded'],
] as const;

function settingsOf({ kind, order, codec }: Of<typeof settings>): GroupSettings {
  const [suffix = '', mode] = suffixes.find(([each]) => codec.endsWith(each)) ?? [];
  return {
    kind: kind === 'plain' ? kind : 'replicated',
    order,
    codec: codec.slice(0, codec.length - suffix.length),
    ...(mode && { mode }),
    ...(kind === 'coordinated' && { hasCoordinator: true }),
  };
}

// White space around the metadata: times, then the JSON, then traits, then a final mark ------------------------------

/** Heartbeat and timeout: two binary numbers of line feeds (0) and carriage returns (1), each followed by a space. */
const timesPattern = /^(\r[\r\n]{0,30}) (\r[\r\n]{0,30}) /;
/** Twice the voters, plus 1 for a returning node: a binary number of spaces (0) and carriage returns (1). */
const traitsPattern = /\n([ \r]{1,11})\n\t? $/;
/** The final mark of a node with a folder. */
const folderMark = '\t ';
/** A script has a tab before the last bracket of its JSON. */
const scriptPattern = /\t(?=.$)/;

function binary(digits: string): number {
  return Number.parseInt(digits.replace(/[\n ]/g, '0').replaceAll('\r', '1'), 2);
}

/** The times of a node that has stated none. With verified deaths it had to have the bootstrapper's. Else: the defaults. */
function unstatedTimes(rules: Times | undefined): Times {
  return rules?.timeout ? { heartbeat: rules.heartbeat, timeout: rules.timeout } : { heartbeat: 100, timeout: 1000 };
}

function profileOf(old: Of<typeof profile>, unstated: Times): Profile {
  const { name, incarnation, address, weight, process, metadata, publicKey } = old;
  const [, heartbeat, timeout] = timesPattern.exec(metadata) ?? [];
  const traits = binary(traitsPattern.exec(metadata)?.[1] ?? ' ');
  const json = metadata.trim();
  return {
    ...{ name, incarnation, address, weight, process, publicKey },
    metadata: json.replace(scriptPattern, ''),
    voters: traits >> 1,
    hasFolder: metadata.endsWith(folderMark),
    isScript: scriptPattern.test(json),
    isReturning: (traits & 1) === 1,
    letterbox: '',
    dataDirectory: null,
    ...(heartbeat && timeout ? { heartbeat: binary(heartbeat), timeout: binary(timeout) } : unstated),
  };
}
