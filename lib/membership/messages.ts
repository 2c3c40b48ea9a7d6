/**
 * The messages between control planes, and their binary form.
 *
 * Every message names its domain in full, since the packet header has only a tag of 32 bits. The header also tells the
 * sender's incarnation and the number of its configuration.
 */
import { fatesPerMessageMax, helloPaddingBytes, lagMax, nodesMax } from '../limits.js';
import type { Reader } from '../wire/bytes.js';
import { blob, bool, list, nullable, oneOf, struct, uint, union, type WireCodec, type Tagged } from '../wire/schema.js';
import { dataDirectory, bytesOf, forms } from './forms.js';

const { name, address, groupName, reason, number, incarnation, id, domain, rules } = forms;
const { profileFields, changes, configChange, configChanges, config, ballot, vote, ledger } = forms;
const incarnations = list(incarnation, nodesMax);

/** What counts when domains meet: see `precedence.ts`. */
const precedence = struct({ isWritten: bool, isMajority: bool, isComplete: bool, nodes: uint(nodesMax) });

/** The messages between nodes that need not be in one domain. */
const outward = {
  /** To all: I look for a domain. The message is padded if an answer may not be larger than what it answers. */
  hello: struct({ name, address, padding: blob(helloPaddingBytes) }),
  /** To a discovering node: here is a domain; `size` as in a heartbeat. Offer yourself to its proposer. */
  invitation: struct({
    domain,
    number,
    size: uint(nodesMax),
    proposer: id,
    address,
    directories: list(dataDirectory, nodesMax),
  }),
  /** To a joiner: this domain refuses you for good, and why. */
  refusal: struct({ domain, why: reason }),
  /** To a joiner: this incarnation may have been in the domain already. Come back as another one. */
  expired: struct({ domain }),
  /**
   * To all: I live. `size` is 0 while the sender is not in touch with a quorum, since such a domain does not go on.
   * `lag` is the worst recent delay of the sender's event loop, in milliseconds. `strangers` are the nodes outside any
   * domain that the sender hears. A component states no `precedence`. A domain `isEstablished` once it has lasted for
   * ten timeouts.
   */
  heartbeat: struct({
    domain,
    number,
    size: uint(nodesMax),
    suspected: incarnations,
    lag: uint(lagMax),
    strangers: incarnations,
    precedence: nullable(precedence),
    isEstablished: bool,
  }),
  /**
   * To the proposer: admit me. `seen` is the domain's number when the joiner first offered this incarnation to it.
   * `hears` are the nodes of the domain that the joiner hears. `proof` is the number of a challenge, 0 if there was
   * none. `inherits` are the earlier incarnations whose votes it has. With `isWithdrawal` it takes its offers back.
   */
  offer: struct({
    domain,
    ...profileFields,
    rules,
    seen: number,
    hears: incarnations,
    proof: uint(),
    inherits: incarnations,
    isWithdrawal: bool,
  }),
  /** To a joiner, at its offer's address: offer yourself again, with this number. Smaller than any offer. */
  challenge: struct({ domain, number: uint() }),
} as const;

/**
 * To joiners, which are members from then on: the configuration, and the configuration changes that led to it. A joiner
 * passes the changes on to nodes that know less.
 */
const entry = { welcome: struct({ config, configChanges }) } as const;

/** The messages to the nodes of the domain that they name. */
const inward = {
  /** To the proposer: changes that concern me; `at` is the configuration that I see. */
  request: struct({ domain, at: number, changes }),
  /** To a node: the domain does not let you into this group, and why. */
  'group-refusal': struct({ domain, group: groupName, why: reason }),
  /**
   * Phase one. Like `accept`, the message brings the previous configuration change. An acceptor learns that change
   * before it votes.
   */
  prepare: struct({ domain, number, ballot, previous: nullable(configChange) }),
  promise: struct({ domain, number, ballot, accepted: nullable(vote) }),
  /** Phase two. */
  accept: struct({ domain, number, ballot, configChange, previous: nullable(configChange) }),
  accepted: struct({ domain, number, ballot }),
  /** The answer to a ballot that is too low. It names the higher ballot that the acceptor has promised. */
  rejected: struct({ domain, number, ballot }),
  /** To all: this is decided. */
  decided: struct({ domain, configChange }),
  /**
   * An operator says that these nodes go on by themselves. The message goes to the node that bootstraps the domain
   * anew, and from there to the others.
   */
  force: struct({ domain, number, nodes: list(name, nodesMax), bootstrapper: id }),
  /** Which configuration changes come after this number? */
  ask: struct({ domain, after: number }),
  /** The decided configuration changes, in order. */
  'config-changes': struct({ domain, configChanges }),
  /**
   * To a node that is behind: I have forgotten the configuration changes that you lack. `number` is the number of my
   * configuration, and `member` tells whether you are in it.
   */
  forgotten: struct({ domain, number, member: oneOf('in', 'out') }),
} as const;

const who = struct({ ...profileFields, rules });

/** The messages of domains in which nodes have folders: see `restart/`. */
const restart = {
  /** To all: I have restarted with this configuration; who is there? With `attempt`, to one: promise or vote. */
  call: struct({ domain, number, who, attempt: nullable(struct({ ballot, configChange: nullable(configChange) })) }),
  /** The answer to a call: my configuration, the incarnations for which I vote, and my votes. */
  present: struct({ domain, number, who, isOutside: bool, incarnations, promised: ballot, accepted: nullable(vote) }),
  /** Send me your configuration. */
  fetch: struct({ domain, who, proof: uint() }),
  /** Fetch it again with this number. */
  prove: struct({ domain, proof: uint() }),
  /** A configuration with its ledger. It also takes the place of a `welcome` where the ledger is not empty. */
  'config-snapshot': struct({ config, configChanges, ledger }),
  /** To a caller or a survivor: nobody will bring this lineage back. */
  ended: struct({ domain }),
} as const;

/** Signs of life that the oldest node relays: see `relaying.ts`. */
const relayed = {
  /** To all: who is there? These nodes have answered these polls, in these configurations. */
  poll: struct({
    domain,
    round: uint(),
    answers: list(struct({ round: uint(), number, nodes: incarnations }), nodesMax),
  }),
  /** To the oldest node: I run and suspect nobody. This is its last poll that I have read, or 0. */
  answer: struct({ domain, round: uint() }),
  /** To all: send heartbeats, and watch these nodes. Unlike a report, it claims no state for the sender (J8). */
  alarm: struct({ domain, suspected: incarnations }),
} as const;

/** Leases: see `lease.ts`. */
const leasing = {
  /** To all: do not exclude me for a while. `askedAt` is the time by my clock. */
  'lease-request': struct({ domain, number, askedAt: uint() }),
  /** The answer, with the time of the request. */
  'lease-grant': struct({ domain, askedAt: uint() }),
} as const;

/** The ends of processes. */
const ends = {
  /** What I know of these missing nodes: see `fates.ts`. */
  fates: struct({
    domain,
    who,
    fates: list(struct({ id, process: profileFields.process, hasEnded: bool }), fatesPerMessageMax),
  }),
  /** To one node: my process ends, and these were its incarnations and its votes. See `goodbye.ts`. */
  goodbye: restart.present,
} as const;

/** A message's place here is its tag on the wire. */
const all = { ...outward, ...entry, ...inward, ...restart, ...relayed, ...leasing, ...ends } as const;

/** A message to the nodes of one domain. */
export type InwardMessage = Tagged<typeof inward> | ControlMessageOf<'offer'>;
/** A message from one control plane to another, or to all. */
export type ControlMessage = Tagged<typeof all>;

/** A message of a recovery round, or about the end of a process. */
export type RestartMessage = Tagged<typeof restart> | Tagged<typeof ends>;
/** A message about signs of life among many nodes. */
export type RelayedMessage = Tagged<typeof relayed>;
/** A request for a lease, or a grant. */
export type LeaseMessage = Tagged<typeof leasing>;
/** The variant of this kind. */
export type ControlMessageOf<K extends ControlMessage['kind']> = Extract<ControlMessage, { kind: K }>;

/** True if a message concerns only the nodes of its domain. */
export function isInward(message: ControlMessage): message is InwardMessage {
  return message.kind in inward || message.kind === 'offer';
}

/** True if a message belongs to a recovery round, or tells of the end of a process. */
export function isRestart(message: ControlMessage): message is RestartMessage {
  return message.kind in restart || message.kind in ends;
}

/** How a control message is written, read and bounded. */
export const controlMessage: WireCodec<ControlMessage> = union(all);

/** True if the message that comes next is a welcome. */
export function isWelcome(r: Reader): boolean {
  return r.left > 0 && r.bytes[r.at] === Object.keys(outward).length;
}

/** The size of a message on the wire. */
export function messageBytes(value: ControlMessage): number {
  return bytesOf(controlMessage, value);
}
