/**
 * This node's member of a group: the actor that `spawnReplicated` or `spawnMember` has made, as plain state. The
 * functions that work on it are in member/.
 *
 * A member lasts from its spawn until it has left. Meanwhile it may be in its group several times, for example before
 * and after its node was excluded. Each such *membership* has a {@link Replica} of its own, which holds the user's state.
 */
import type { Logger as ActorLogger } from 'nact';
import type { MemberPhase } from '../../../lib/member-phase.js';
import type { GroupSettings } from '../../../lib/membership/configuration.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import { Mailbox } from '../queues/mailbox.js';
import type { OwnMulticasts } from '../queues/receipts.js';
import type { Host } from './host.js';
import { MailboxBatch } from './member-parts/batch.js';
import type { Behavior, Versioning } from './member-parts/behavior.js';
import type { CallHistory } from './member-parts/call-history.js';
import { UserFlushes } from './member-parts/flushes.js';
import type { MemberLife } from './member-parts/life.js';
import { GroupStream } from './member-parts/observables.js';
import type { LocalProps } from './member-parts/props.js';
import { Reads } from './member-parts/reads.js';
import { Sending } from './member-parts/sending.js';
import type { ShardedStatus } from './member-parts/sharded-status.js';
import { Transfers } from './member-parts/transfers.js';
import type { NactActor, NactRef } from './nact/nact-internals.js';
import type { Merging } from './replica/merging.js';
import type { Replica } from './replica/replica.js';
import { Extensions } from './runtime/extensions.js';

/** What a spawn decides. */
interface Spawned {
  readonly host: Host;
  readonly group: string;
  readonly actor: NactActor;
  readonly ref: NactRef;
  readonly log: ActorLogger;
  /** What all members of the group must agree on, such as its order. */
  readonly settings: GroupSettings;
  readonly props: LocalProps;
  readonly codec: Codec;
  /** True if the member keeps the state on disk: see member/durable/. */
  readonly isDurable: boolean;
  /** Set if the group is partitionable (`whenCut: 'both'`): see member/merging/. */
  readonly merging: Merging | undefined;
  /** The user's functions, in the version that the group runs. */
  behavior: Behavior;
  /** Undefined if the program states no version. */
  versions: Versioning | undefined;
  readonly calls: CallHistory;
  /** Only member-phase.ts assigns it. */
  readonly phase: MemberPhase;
  readonly life: MemberLife;
  /** The state of the present membership. */
  replica: Replica;
  /** The numbers and receipts of this member's multicasts. Each incarnation of the node has its own. */
  multicasts: OwnMulticasts;
}

/** This node's member of a group. The parts below stand in the order in which a message passes them. */
export interface LocalMember extends Spawned {
  readonly sending: Sending;
  /** What the core has delivered, and the actor has not applied yet. */
  readonly mailbox: Mailbox;
  readonly batch: MailboxBatch;
  readonly stream: GroupStream;
  readonly reads: Reads;
  readonly flushes: UserFlushes;
  readonly transfers: Transfers;
  readonly extensions: Extensions;
  /** The number of dropped messages: those that the full queue has refused, and those that could not be decoded. */
  dropped: number;
  /** Set if the group is the *placement* of sharded actors, which assigns their shards to nodes. */
  sharded: ShardedStatus | undefined;
}

/** A member that has not joined its group yet. */
export function createMember(spawned: Spawned): LocalMember {
  return {
    sending: new Sending(),
    mailbox: new Mailbox(),
    batch: new MailboxBatch(),
    stream: new GroupStream(),
    reads: new Reads(),
    flushes: new UserFlushes(),
    transfers: new Transfers(),
    extensions: new Extensions(),
    dropped: 0,
    sharded: undefined,
    ...spawned,
  };
}

/** Queues the member in the run loop, if its mailbox has items and it is neither queued nor running. */
export function schedule(member: LocalMember): void {
  if (member.mailbox.isEmpty || !member.batch.becomeRunnable()) return;
  if (member.actor.shutdownPeriod !== undefined) member.actor.clearTimeout();
  member.host.loop.enqueue(member);
}
