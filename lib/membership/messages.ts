/**
 * The messages between control planes, and their binary form.
 *
 * Every message names its domain in full, since the packet header has only a tag of 32 bits. The header also tells the
 * sender's incarnation and the number of its state.
 */
import { incarnationOf, nameOf, nodeId } from '../ids.js';
import type { DecreeNumber, DomainId, GroupId, Incarnation, NodeId, ViewId } from '../ids.js';
import { Malformed, Writer, varintBytes } from '../wire/bytes.js';
import { utf8Length } from '../wire/utf8.js';
import type { Reader } from '../wire/bytes.js';
import { blob, bool, list, nullable, oneOf, recurring, struct, text, uint, union } from '../wire/schema.js';
import type { Codec, Of } from '../wire/schema.js';
import {
  addressBytesMax,
  changesPerDecreeMax,
  decreesPerMessageMax,
  groupNameBytesMax,
  groupsMax,
  helloPaddingBytes,
  lagMax,
  nameBytesMax,
  nodesMax,
  metadataBytesMax,
  processBytesMax,
  publicKeyBytesMax,
  reasonBytesMax,
  weightMax,
  endedDomainsMax,
  formerMembersMax,
} from '../limits.js';
import { versionMax } from './protocol.js';
import type { Change, Decree, DomainState, GroupMember, GroupSettings, GroupState, NodeInfo } from './state.js';
import type { Roster, Rules } from './state.js';
import type { Ledger } from './restart/ledger.js';

const name = text(nameBytesMax);
const address = text(addressBytesMax);
const groupName = text(groupNameBytesMax);
const number = uint<DecreeNumber>();

const incarnation: Codec<Incarnation> = atLeastOne(uint<Incarnation>());

/** A decree names the same few nodes and settings hundreds of times. */
const recurringMax = 8;

const id: Codec<NodeId> = recurring(
  {
    write: (w, value) => {
      name.write(w, nameOf(value));
      incarnation.write(w, incarnationOf(value));
    },
    read: (r) => nodeId(name.read(r), incarnation.read(r)),
  },
  recurringMax,
);

/** A domain is named by its founder. */
const domain: Codec<DomainId> = {
  write: (w, value) => id.write(w, value as string as NodeId),
  read: (r) => id.read(r) as string as DomainId,
};

const settings: Codec<GroupSettings> = recurring(
  struct({
    kind: oneOf('replicated', 'plain'),
    order: oneOf('fifo', 'causal', 'total'),
    codec: text(groupNameBytesMax),
  }),
  recurringMax,
);

const weight = uint(weightMax);
const process = text(processBytesMax);
const metadata = text(metadataBytesMax);
const publicKey = text(publicKeyBytesMax);
/** A minimum weight, in halves. Weights are whole numbers, so a finer minimum would make no difference. */
const halves: Codec<number> = {
  write: (w, value) => uint(2 * weightMax * nodesMax).write(w, 2 * value),
  read: (r) => uint(2 * weightMax * nodesMax).read(r) / 2,
};
const version: Codec<number> = atLeastOne(uint(versionMax));
const quorums = ['majority', 'verified-deaths'] as const;
const otherRules = { minimumWeight: halves, heartbeat: uint(), timeout: uint() };
const rules: Codec<Rules> = struct({ quorum: oneOf(...quorums), ...otherRules });

/** Written and read by hand, since joins come by the thousand. */
const groupJoin: Codec<Change & { kind: 'group-join' }> = {
  write: (w, value) => {
    groupName.write(w, value.group);
    id.write(w, value.node);
    settings.write(w, value.settings);
  },
  read: (r) => ({ kind: 'group-join', group: groupName.read(r), node: id.read(r), settings: settings.read(r) }),
};

const change: Codec<Change> = union({
  join: struct({ name, incarnation, address, weight, process, metadata, publicKey, version }),
  leave: struct({ node: id }),
  exclude: struct({ node: id, cause: oneOf('failed', 'excluded'), dead: bool }),
  'group-join': groupJoin,
  'group-leave': struct({ group: groupName, node: id }),
  'group-barrier': struct({ group: groupName, node: id, view: uint<ViewId>() }),
});

/** A decree comes three times: in its ballot, as decided, and with the next ballot. */
const decree: Codec<Decree> = recurring(struct({ number, changes: list(change, changesPerDecreeMax) }), 2);

const node = struct({ name, incarnation, address, weight, process, metadata, publicKey, version, joined: number });
/** A group. It names each member by the age rank of its node: groups are many, and names are long. */
const group = struct({
  id: uint<GroupId>(),
  name: groupName,
  settings,
  view: uint<ViewId>(),
  members: list(struct({ rank: uint(nodesMax - 1), joined: number }), nodesMax),
});
/** A state. Its kind of quorum is 2 higher if a roster follows, which makes it malformed for releases that know none. */
const table = struct({
  id: domain,
  number,
  form: uint(2 * quorums.length - 1),
  rules: struct(otherRules),
  version,
  nodes: list(node, nodesMax),
  groups: list(group, groupsMax),
});

/** A roster. It names the groups that the state has by their places there. */
const spelledRoster = struct({
  voters: uint(nodesMax),
  vacant: list(struct({ id, address }), nodesMax),
  holders: list(
    struct({
      id,
      address,
      founder: incarnation,
      last: number,
      places: list(uint(groupsMax), groupsMax),
      others: list(groupName, groupsMax),
    }),
    nodesMax,
  ),
});

function writeRoster(w: Writer, roster: Roster, groups: DomainState['groups']): void {
  const places = new Map([...groups.keys()].map((group, place) => [group, place]));
  const holders = roster.holders.map((holder) => ({
    ...holder,
    places: holder.groups.flatMap((group) => places.get(group) ?? []),
    others: holder.groups.filter((group) => !places.has(group)),
  }));
  spelledRoster.write(w, { ...roster, holders });
}

function readRoster(r: Reader, groups: readonly { readonly name: string }[]): Roster {
  const { holders, ...rest } = spelledRoster.read(r);
  const nameAt = (place: number): string => {
    const found = groups[place];
    if (found === undefined) throw new Malformed('a holder of a group that is not in the state');
    return found.name;
  };
  return {
    ...rest,
    holders: holders.map(({ places, others, ...who }) => ({ ...who, groups: [...places.map(nameAt), ...others] })),
  };
}

const state: Codec<DomainState> = {
  write: (w, value) => {
    const ranks = new Map(value.nodes.map((info, rank) => [info.id, rank]));
    const spell = (member: GroupMember) => ({ rank: ranks.get(member.node) ?? 0, joined: member.joined });
    const groups = [...value.groups.values()].map((one) => ({ ...one, members: one.members.map(spell) }));
    const form = quorums.indexOf(value.rules.quorum) + (value.roster ? quorums.length : 0);
    table.write(w, { ...value, form, groups });
    if (value.roster) writeRoster(w, value.roster, value.groups);
  },
  read: (r) => {
    const { groups, form, ...rest } = table.read(r);
    const nodes = rest.nodes.map((info): NodeInfo => ({ id: nodeId(info.name, info.incarnation), ...info }));
    if (nodes.length === 0) throw new Malformed('a domain without nodes');
    mustDiffer('a node twice', nodes, ({ incarnation }) => incarnation);
    mustDiffer('a name twice', nodes, ({ name }) => name);
    mustDiffer('a group twice', groups, ({ id }) => id);
    mustDiffer('a group name twice', groups, ({ name }) => name);
    return {
      ...rest,
      rules: { quorum: form % quorums.length === 0 ? 'majority' : 'verified-deaths', ...rest.rules },
      nodes,
      groups: new Map(groups.map((one) => [one.name, readGroup(one, nodes)])),
      ...(form >= quorums.length ? { roster: readRoster(r, groups) } : {}),
    };
  },
};

function mustDiffer<T>(otherwise: string, items: readonly T[], keyOf: (item: T) => unknown): void {
  if (new Set(items.map(keyOf)).size < items.length) throw new Malformed(otherwise);
}

function readGroup(spelled: Of<typeof group>, nodes: readonly NodeInfo[]): GroupState {
  const members = spelled.members.map(({ rank, joined }): GroupMember => {
    const info = nodes[rank];
    if (info === undefined) throw new Malformed('a member that is not in the domain');
    return { node: info.id, joined };
  });
  if (members.length === 0) throw new Malformed('a group without members');
  mustDiffer('a member twice', members, ({ node }) => node);
  return { ...spelled, members };
}

const ballot = struct({ round: uint(0x7fffffff), rank: uint(nodesMax - 1) });
const vote = struct({ ballot, decree });

const spelledLedger = struct({
  rolls: list(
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

const ledger: Codec<Ledger> = {
  write: (w, { rolls, ended }) =>
    spelledLedger.write(w, { rolls: [...rolls].map(([name, roll]) => ({ name, ...roll })), ended }),
  read: (r) => {
    const { rolls, ended } = spelledLedger.read(r);
    return { rolls: new Map(rolls.map(({ name, ...roll }) => [name, roll])), ended };
  },
};

export {
  ballot as ballotForm,
  decree as decreeForm,
  id as idForm,
  ledger as ledgerForm,
  state as stateForm,
  vote as voteForm,
};

/**
 * The messages that nodes of all versions can read. Their form and their numbers never change, and no number of another
 * message comes between them.
 */
const lasting = {
  /** To all: I look for a domain. The message is padded if an answer may not be larger than what it answers. */
  hello: struct({ name, address, padding: blob(helloPaddingBytes) }),
  /** To a seeker: here is a domain; `size` as in a heartbeat. Offer yourself to its proposer. */
  invitation: struct({ domain, number, size: uint(nodesMax), proposer: id, address }),
  /** To a joiner: this domain refuses you for good, and why. */
  refusal: struct({ domain, why: text(reasonBytesMax) }),
  /** To a joiner: this incarnation may have been in the domain already. Come back as another one. */
  expired: struct({ domain }),
  /**
   * To all: I live. `size` is 0 while the sender is not in touch with a quorum, since such a domain does not go on.
   * `lag` is the worst recent delay of the sender's event loop, in milliseconds. `strangers` are the nodes outside any
   * domain that the sender hears.
   */
  heartbeat: struct({
    domain,
    number,
    size: uint(nodesMax),
    suspected: list(incarnation, nodesMax),
    lag: uint(lagMax),
    strangers: list(incarnation, nodesMax),
  }),
  /**
   * To the proposer: let me in. `seen` is the domain's number when the joiner first offered this incarnation to it.
   * `hears` are the nodes of the domain that the joiner hears. The joiner speaks the versions from `least` to
   * `version`. `proof` is the number of a challenge, 0 if there was none.
   */
  offer: struct({
    domain,
    incarnation,
    name,
    address,
    weight,
    process,
    metadata,
    publicKey,
    version,
    least: version,
    rules,
    seen: number,
    hears: list(incarnation, nodesMax),
    proof: uint(),
  }),
  /** To a joiner, at the address that its offer names: offer yourself again, with this number. Smaller than any offer. */
  challenge: struct({ domain, number: uint() }),
} as const;

/**
 * To joiners, which are members from then on: the state, and the decrees that led to it. A joiner passes the decrees on
 * to nodes that know less.
 */
const entry = { welcome: struct({ state, decrees: list(decree, decreesPerMessageMax) }) } as const;

/** The messages to the nodes of the domain that they name. */
const inward = {
  /** To the proposer: changes that concern me; `at` is the state that I see. */
  request: struct({ domain, at: number, changes: list(change, changesPerDecreeMax) }),
  /** To a node: the domain does not let you into this group, and why. */
  'group-refusal': struct({ domain, group: groupName, why: text(reasonBytesMax) }),
  /**
   * Phase one. Like `accept`, the message brings the previous decree. An acceptor learns that decree before it votes.
   */
  prepare: struct({ domain, number, ballot, previous: nullable(decree) }),
  promise: struct({ domain, number, ballot, accepted: nullable(vote) }),
  /** Phase two. */
  accept: struct({ domain, number, ballot, decree, previous: nullable(decree) }),
  accepted: struct({ domain, number, ballot }),
  /** The answer to a ballot that is too low. It names the higher ballot that the acceptor has promised. */
  rejected: struct({ domain, number, ballot }),
  /** To all: this is decided. */
  decided: struct({ domain, decree }),
  /**
   * An operator says that these nodes go on by themselves. The message goes to the node that founds the domain anew,
   * and from there to the others.
   */
  force: struct({ domain, number, nodes: list(name, nodesMax), founder: id }),
  /** Which decrees come after this number? */
  ask: struct({ domain, after: number }),
  /** The decided decrees, in order. */
  decrees: struct({ domain, decrees: list(decree, decreesPerMessageMax) }),
  /**
   * To a node that is behind: I have forgotten the decrees that you lack. `number` is the number of my state, and
   * `member` tells whether you are in it.
   */
  forgotten: struct({ domain, number, member: oneOf('in', 'out') }),
} as const;

const who = struct({ name, incarnation, address, weight, process, metadata, publicKey, version, rules });

/** The messages of domains in which nodes have folders: see `restart/`. Release 0.1.0 drops them. */
const restart = {
  /** To all: I have restarted with this state; who is there? With an `attempt`, to one node: promise, or vote. */
  call: struct({ domain, number, who, attempt: nullable(struct({ ballot, decree: nullable(decree) })) }),
  /** The answer to a call: my state, the lives for which I vote, and my votes. */
  present: struct({
    domain,
    number,
    who,
    isOutside: bool,
    lives: list(incarnation, nodesMax),
    promised: ballot,
    accepted: nullable(vote),
  }),
  /** Send me your state. */
  fetch: struct({ domain, who, proof: uint() }),
  /** Fetch it again with this number. */
  prove: struct({ domain, proof: uint() }),
  /** A state with its ledger. It also takes the place of a `welcome` where the ledger is not empty. */
  legacy: struct({ state, decrees: list(decree, decreesPerMessageMax), ledger }),
  /** To a caller or a survivor: nobody will bring this founding back. */
  ended: struct({ domain }),
} as const;

/** Signs of life that the oldest node relays: see `relaying.ts`. Nobody sends them beside a node of release 0.1.0. */
const relayed = {
  /** To all: who is there? These nodes have answered these polls, in these states. */
  poll: struct({
    domain,
    round: uint(),
    answers: list(struct({ round: uint(), number, nodes: list(incarnation, nodesMax) }), nodesMax),
  }),
  /** To the oldest node: I run and suspect nobody. This is its last poll that I have read, or 0. */
  answer: struct({ domain, round: uint() }),
  /** To all: send heartbeats, and watch these nodes. Unlike a report, it does not say that the sender has any state (J8). */
  alarm: struct({ domain, suspected: list(incarnation, nodesMax) }),
} as const;

type Spoken<T extends Readonly<Record<string, Codec<unknown>>>> = {
  [K in keyof T]: { readonly kind: K } & Of<T[K]>;
}[keyof T];

/** A message between a domain and nodes that are not in it. */
export type OutwardMessage = Exclude<Spoken<typeof lasting> | Spoken<typeof entry>, { kind: 'offer' }>;
/** A message to the nodes of one domain. */
export type InwardMessage = Spoken<typeof inward> | ControlMessageOf<'offer'>;
/** A message from one control plane to another, or to all. */
export type ControlMessage =
  | Spoken<typeof lasting>
  | Spoken<typeof entry>
  | Spoken<typeof inward>
  | RestartMessage
  | RelayedMessage;

/** A message of a roll call. */
export type RestartMessage = Spoken<typeof restart>;
/** A message about signs of life among many nodes. */
export type RelayedMessage = Spoken<typeof relayed>;
/** The variant of this kind. */
export type ControlMessageOf<K extends ControlMessage['kind']> = Extract<ControlMessage, { kind: K }>;

/** True if a message concerns only the nodes of its domain. */
export function isInward(message: ControlMessage): message is InwardMessage {
  return message.kind in inward || message.kind === 'offer';
}

/** True if a message belongs to a roll call. */
export function isRestart(message: ControlMessage): message is RestartMessage {
  return message.kind in restart;
}

/** True if a message is about signs of life among many nodes. */
export function isRelayed(message: ControlMessage): message is RelayedMessage {
  return message.kind in relayed;
}

/** How a control message is written, read and bounded. */
export const controlMessage: Codec<ControlMessage> = union({ ...lasting, ...entry, ...inward, ...restart, ...relayed });

/** True if a node can read the next message whatever the version of its packet. */
export function isLasting(r: Reader): boolean {
  return (r.bytes[r.at] ?? 0xff) < Object.keys(lasting).length;
}

const welcomeTag = Object.keys(lasting).length;

/** True if the message that comes next is a welcome. */
export function isWelcome(r: Reader): boolean {
  return r.left > 0 && r.bytes[r.at] === welcomeTag;
}

const scratch = new Writer();

/** The size of a message on the wire. */
export function messageBytes(value: ControlMessage): number {
  scratch.clear();
  controlMessage.write(scratch, value);
  return scratch.length;
}

/** The size of a decree on the wire. */
export function decreeBytes(value: Decree): number {
  scratch.clear();
  decree.write(scratch, value);
  return scratch.length;
}

/** True if two decrees say the same. */
export function isSameDecree(one: Decree, other: Decree): boolean {
  const length = decreeBytes(one);
  const bytes = scratch.bytes.slice(0, length);
  return decreeBytes(other) === length && bytes.every((byte, i) => byte === scratch.bytes[i]);
}

/** The size of a change on the wire. */
export function changeBytes(value: Change): number {
  if (value.kind === 'group-join') return joinBytes(value);
  scratch.clear();
  change.write(scratch, value);
  return scratch.length;
}

/** The bytes of each recent node's request to join a group, without the group's name. */
const joinsWithoutName = new Map<NodeId, { readonly settings: GroupSettings; readonly bytes: number }>();

/** Thousands of joins may wait, and are measured for each decree. They differ only in the group's name. */
function joinBytes(value: Change & { kind: 'group-join' }): number {
  let known = joinsWithoutName.get(value.node);
  if (known?.settings !== value.settings) {
    scratch.clear();
    change.write(scratch, { ...value, group: '' });
    if (joinsWithoutName.size === recurringMax) joinsWithoutName.clear();
    joinsWithoutName.set(value.node, (known = { settings: value.settings, bytes: scratch.length - 1 }));
  }
  const length = utf8Length(value.group);
  return known.bytes + varintBytes(length) + length;
}

function atLeastOne<T extends number>(integer: Codec<T>): Codec<T> {
  return {
    write: (w, value) => integer.write(w, value),
    read: (r: Reader) => {
      const value = integer.read(r);
      if (value < 1) throw new Malformed('zero where a number from 1 is due');
      return value;
    },
  };
}
