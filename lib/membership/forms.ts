/**
 * The binary forms of configurations, their changes, ballots and ledgers. Messages and the votes on disk consist of
 * them.
 */
import { incarnationOf, nameOf, nodeId } from '../ids.js';
import type { ConfigNumber, DomainId, GroupId, Incarnation, NodeId, ViewId } from '../ids.js';
import {
  addressBytesMax,
  changesPerProposalMax,
  configChangesPerMessageMax,
  directoryBytesMax,
  endedDomainsMax,
  formerMembersMax,
  groupNameBytesMax,
  groupsMax,
  metadataBytesMax,
  nameBytesMax,
  nodesMax,
  processBytesMax,
  publicKeyBytesMax,
  reasonBytesMax,
  weightMax,
} from '../limits.js';
import { itemAt, Malformed, Writer } from '../wire/bytes.js';
import {
  bool,
  list,
  nullable,
  oneOf,
  recurring,
  struct,
  text,
  uint,
  union,
  type WireCodec,
  type Of,
} from '../wire/schema.js';
import type { Ledger } from './restart/ledger.js';
import type {
  Change,
  ConfigChange,
  Config,
  GroupSettings,
  GroupState,
  NodeInfo,
  Roster,
  Rules,
} from './configuration.js';

const name = text(nameBytesMax);
const address = text(addressBytesMax);
const groupName = text(groupNameBytesMax);
const reason = text(reasonBytesMax);
const number = uint<ConfigNumber>();

const incarnation: WireCodec<Incarnation> = uint(Number.MAX_SAFE_INTEGER, 1);

/** A configuration change names the same few nodes and settings hundreds of times. */
const recurringMax = 8;

const id: WireCodec<NodeId> = recurring(
  {
    write: (w, value) => {
      name.write(w, nameOf(value));
      incarnation.write(w, incarnationOf(value));
    },
    read: (r) => nodeId(name.read(r), incarnation.read(r)),
  },
  recurringMax,
);

/** A domain is named by its bootstrapper. */
const domain = id as WireCodec<string> as WireCodec<DomainId>;

const spelledSettings = struct({
  kind: oneOf('replicated', 'plain'),
  order: oneOf('fifo', 'causal', 'total'),
  codec: text(groupNameBytesMax),
  mode: oneOf('ordinary', 'durable', 'partitionable', 'sharded'),
  hasCoordinator: bool,
});

const settings = recurring<GroupSettings>(
  {
    write: (w, value) => spelledSettings.write(w, { mode: 'ordinary', hasCoordinator: false, ...value }),
    read: (r) => {
      const { mode, hasCoordinator, ...rest } = spelledSettings.read(r);
      return { ...rest, ...(mode !== 'ordinary' && { mode }), ...(hasCoordinator && { hasCoordinator }) };
    },
  },
  recurringMax,
);

const weight = uint(weightMax);
const process = text(processBytesMax);
const metadata = text(metadataBytesMax);
const publicKey = text(publicKeyBytesMax);
/** The form of a data directory. */
export const dataDirectory = struct({ id: text(directoryBytesMax), path: text(directoryBytesMax) });
const profileFields = {
  ...{ name, incarnation, address, weight, process, metadata, publicKey },
  letterbox: text(addressBytesMax),
  dataDirectory: nullable(dataDirectory),
  voters: uint(nodesMax),
  hasFolder: bool,
  isScript: bool,
  isReturning: bool,
  heartbeat: uint(Number.MAX_SAFE_INTEGER, 1),
  timeout: uint(Number.MAX_SAFE_INTEGER, 1),
};
const rules: WireCodec<Rules> = struct({
  quorum: oneOf('majority', 'verified-deaths'),
  heartbeat: uint(),
  timeout: uint(),
});

const change: WireCodec<Change> = union({
  join: struct(profileFields),
  leave: struct({ node: id }),
  exclude: struct({ node: id, cause: oneOf('failed', 'excluded'), dead: bool }),
  'group-join': struct({ group: groupName, node: id, settings }),
  'group-leave': struct({ group: groupName, node: id }),
  'group-barrier': struct({ group: groupName, node: id, view: uint<ViewId>() }),
  seat: struct({ node: id }),
  found: struct({}),
});

const changes = list(change, changesPerProposalMax);
/** A configuration change comes three times: in its ballot, as decided, and with the next ballot. */
const configChange: WireCodec<ConfigChange> = recurring(struct({ number, changes }), 2);
const configChanges = list(configChange, configChangesPerMessageMax);

const node = struct({ ...profileFields, joined: number });
/** A group. It names each member by the age rank of its node: groups are many, and names are long. */
const group = struct({
  id: uint<GroupId>(),
  name: groupName,
  settings,
  view: uint<ViewId>(),
  members: list(struct({ rank: uint(nodesMax - 1), joined: number }), nodesMax),
});
/** A roster. It names a group by its index in the configuration, if the configuration has it. */
const spelledRoster = struct({
  voters: uint(nodesMax),
  vacant: list(struct({ id, address }), nodesMax),
  holders: list(
    struct({
      id,
      address,
      bootstrapper: incarnation,
      last: number,
      places: list(uint(groupsMax), groupsMax),
      others: list(groupName, groupsMax),
    }),
    nodesMax,
  ),
});

const spelledConfig = struct({
  id: domain,
  number,
  rules,
  nodes: list(node, nodesMax),
  groups: list(group, groupsMax),
  roster: nullable(spelledRoster),
  isFounded: bool,
  lastDirectory: nullable(dataDirectory),
  turns: list(struct({ name: groupName, turn: uint(groupsMax) }), groupsMax),
});

function spellRoster(roster: Roster, groups: Config['groups']): Of<typeof spelledRoster> {
  const places = new Map([...groups.keys()].map((group, place) => [group, place]));
  const holders = roster.holders.map((holder) => ({
    ...holder,
    places: holder.groups.flatMap((group) => places.get(group) ?? []),
    others: holder.groups.filter((group) => !places.has(group)),
  }));
  return { ...roster, holders };
}

function readRoster({ holders, ...rest }: Of<typeof spelledRoster>, groups: readonly Of<typeof group>[]): Roster {
  const spelled = new Set(holders.flatMap(({ others }) => others));
  if (groups.some(({ name }) => spelled.has(name))) throw new Malformed('a group of the state by its name');
  const nameAt = (place: number) => itemAt(groups, place, 'a holder of a group that is not in the state').name;
  return {
    ...rest,
    holders: holders.map(({ places, others, ...who }) => ({ ...who, groups: [...places.map(nameAt), ...others] })),
  };
}

const config: WireCodec<Config> = {
  write: (w, value) => {
    const ranks = new Map(value.nodes.map((info, rank) => [info.id, rank]));
    const spell = ({ members }: GroupState) =>
      members.map(({ node, joined }) => ({ rank: ranks.get(node) ?? 0, joined }));
    spelledConfig.write(w, {
      ...value,
      groups: [...value.groups.values()].map((one) => ({ ...one, members: spell(one) })),
      roster: value.roster ? spellRoster(value.roster, value.groups) : null,
      isFounded: value.isFounded === true,
      lastDirectory: value.lastDirectory ?? null,
      turns: Array.from(value.turns ?? [], ([name, turn]) => ({ name, turn })),
    });
  },
  read: (r) => {
    const { groups, roster, isFounded, lastDirectory, turns, ...rest } = spelledConfig.read(r);
    const nodes = rest.nodes.map((info): NodeInfo => ({ id: nodeId(info.name, info.incarnation), ...info }));
    if (nodes.length === 0) throw new Malformed('a domain without nodes');
    mustDiffer('a node twice', nodes, ({ incarnation }) => incarnation);
    mustDiffer('a name twice', nodes, ({ name }) => name);
    mustDiffer('a group twice', groups, ({ id }) => id);
    mustDiffer('a group name twice', groups, ({ name }) => name);
    mustDiffer("a group's turn twice", turns, ({ name }) => name);
    return {
      ...rest,
      ...(isFounded && { isFounded }),
      ...(lastDirectory && { lastDirectory }),
      nodes,
      groups: new Map(groups.map((one) => [one.name, readGroup(one, nodes)])),
      ...(roster && { roster: readRoster(roster, groups) }),
      ...(turns.length > 0 && { turns: new Map(turns.map(({ name, turn }) => [name, turn])) }),
    };
  },
};

function mustDiffer<T>(otherwise: string, items: readonly T[], keyOf: (item: T) => unknown): void {
  if (new Set(items.map(keyOf)).size < items.length) throw new Malformed(otherwise);
}

function readGroup(spelled: Of<typeof group>, nodes: readonly NodeInfo[]): GroupState {
  const nodeAt = (rank: number) => itemAt(nodes, rank, 'a member that is not in the domain').id;
  const members = spelled.members.map(({ rank, joined }) => ({ node: nodeAt(rank), joined }));
  if (members.length === 0) throw new Malformed('a group without members');
  mustDiffer('a member twice', members, ({ node }) => node);
  return { ...spelled, members };
}

const ballot = struct({ round: uint(0x7fffffff), rank: uint(nodesMax - 1) });
const vote = struct({ ballot, configChange });

const spelledLedger = struct({
  groupRecords: list(
    struct({
      name: groupName,
      former: list(struct({ node: id, joined: number, last: uint<ViewId>() }), formerMembersMax),
      isWhole: bool,
      forcedAt: number,
    }),
    groupsMax,
  ),
  ended: list(domain, endedDomainsMax),
});

const ledger: WireCodec<Ledger> = {
  write: (w, { groupRecords, ended }) =>
    spelledLedger.write(w, {
      groupRecords: [...groupRecords].map(([name, groupRecord]) => ({ name, ...groupRecord })),
      ended,
    }),
  read: (r) => {
    const { groupRecords, ended } = spelledLedger.read(r);
    mustDiffer("a group's record twice", groupRecords, ({ name }) => name);
    return { groupRecords: new Map(groupRecords.map(({ name, ...groupRecord }) => [name, groupRecord])), ended };
  },
};

/** The forms, by the names that fields have in messages. */
export const forms = {
  ...{ name, address, groupName, reason, metadata, number, incarnation, id, domain, rules },
  ...{ profileFields, changes, configChange, configChanges, config, ballot, vote, ledger },
} as const;

const scratch = new Writer();

/** The size of a value on the wire. */
export function bytesOf<T>(form: WireCodec<T>, value: T): number {
  scratch.clear();
  form.write(scratch, value);
  return scratch.length;
}

/** True if two configuration changes say the same. */
export function isSameConfigChange(one: ConfigChange, other: ConfigChange): boolean {
  const length = bytesOf(configChange, one);
  const bytes = scratch.bytes.slice(0, length);
  return bytesOf(configChange, other) === length && bytes.every((byte, i) => byte === scratch.bytes[i]);
}

/** The size of a change on the wire. */
export function changeBytes(value: Change): number {
  return bytesOf(change, value);
}
