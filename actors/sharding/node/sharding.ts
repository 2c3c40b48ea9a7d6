/**
 * One node's state for the sharded actors of one name.
 *
 * The *placement* is a replicated actor that assigns shards to nodes. A *host* is a node that may store shards, and a
 * *holder* is one that has a shard's state. In each *round* of reconciliation, a node compares its members with the
 * placement.
 */
import { inspect } from 'node:util';
import type { Subject } from 'rxjs';
import { must } from '../../../lib/assert.js';
import { isSettled } from '../../../lib/member-phase.js';
import { shortLabel } from '../label.js';
import type { Host } from '../../groups/host/host.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import type { Timer } from '../../groups/host/runtime/runtime.js';
import type { ReplicatedFunc } from '../../groups/types/composing.js';
import type { ReplicatedProps } from '../../groups/types/props.js';
import type { History } from '../history.js';
import { shardOf } from '../keys.js';
import type { PlacementState, SlowCall } from '../placement/state.js';
import type { Settings } from '../settings.js';
import type { ShardMessage } from '../shard/shard.js';
import { type Part, partAt, type ShardState } from '../shard/state.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { LocalShard } from './local-shard.js';

/** What the files of this folder share. reconciling.ts changes it. */
export interface Sharding {
  readonly host: Host;
  readonly settings: Settings;
  /** This node's member of the placement. */
  readonly placement: LocalMember;
  /** By number. */
  readonly shards: readonly LocalShard[];
  /** The shards that are, or have been, the first of a group, in order. No other has a member, so rounds walk only these. */
  heads: readonly LocalShard[];
  /** The function and the props of each shard's group. */
  readonly f: ReplicatedFunc<ShardState, ShardMessage>;
  readonly props: ReplicatedProps<ShardState, ShardMessage>;
  /** The class of the keyed refs, if a layer gives them methods. */
  readonly refClass: unknown;
  /** Emits after each round of reconciling, and completes at the end. */
  readonly rounds: Subject<void>;
  /** Asks for a round, at once or after so many milliseconds. */
  wake(millis?: number): void;
  /** Adds to the time that users' code has spent in a shard. A busy group splits. */
  spend(shard: number, millis: number): void;
  /** True if this node coordinates the shard, but has started no term, since it has no work: see serving/terms.ts. */
  isDormant(shard: LocalShard): boolean;
  /** Why a node serves nothing, if it lacks the code for its shards' version and no switch is in sight. */
  standstillAt(node: string): string | undefined;
  /** True once the node has found that its settings fit the placement's. */
  isAccepted?: true;
  /** True if the last round has found which group holds each shard. */
  knowsTable?: boolean;
  /** True once the node hands its shards over. */
  isLeaving: boolean;
  leavingSince?: number;
  /** The number of reports that this node's replica of the placement has applied. */
  reports: number;
  /** When this node has last checked the progress of its state transfers, and the progress then. */
  pulse?: { readonly at: number; readonly steps: number };
  /** By shard: this node's slow calls since its last poll. And the timer of the next poll. */
  readonly unreported: Map<number, SlowCall>;
  slowPoll?: Timer | undefined;
  /** The time that each run had taken when it was last noted as slow. The runs are the layer's own objects. */
  readonly notedRuns: WeakMap<object, number>;
  /** Why this node has stopped taking part; undefined while it runs. */
  end: Error | undefined;
}

/** The placement, if this node's member has its current state. */
export function currentPlacement({ placement }: Sharding): PlacementState | undefined {
  return isSettled(placement) && placement.replica.view ? (placement.replica.state as PlacementState) : undefined;
}

/** The last placement that this node has had. */
export function knownPlacement({ placement }: Sharding): PlacementState | undefined {
  return placement.replica.state as PlacementState | undefined;
}

/** The history of this node's replica of a shard; undefined unless it has a current one. */
export function historyOf({ member }: LocalShard): History | undefined {
  return member && isSettled(member) && member.replica.view ? (member.replica.state as ShardState).history : undefined;
}

/** True while this node's replica is in an earlier version, whose code the program no longer has. */
export function lacksCode({ settings }: Sharding, { member }: LocalShard): boolean {
  return !!member && isSettled(member) && !settings.versions.some(({ version }) => version === member.replica.version);
}

/** True if the shards are durable. A process that only calls need not say so itself. */
export function isOnDisk(sharding: Sharding): boolean {
  return knownPlacement(sharding)?.terms?.isDurable === true;
}

/** The shard of a key. */
export function shardFor({ shards }: Sharding, key: string): LocalShard {
  return shards[shardOf(key, shards.length)] as LocalShard;
}

/** A key as logs, errors and the inspector show it. */
export function labelOf({ settings }: Sharding, key: string): string {
  return shortLabel(settings.label(key));
}

/** This node's replica of a shard, if it has one. */
export function partOf({ head, number }: LocalShard): Part | undefined {
  const state = head.member?.replica.state as ShardState | undefined;
  return state && partAt(state, number - head.number);
}

/** The shard with a number that a user has given. Throws {@link InvalidOption}. */
export function checkedShard({ shards, settings }: Sharding, number: number): LocalShard {
  const shard = Number.isInteger(number) ? shards[number] : undefined;
  if (shard) return shard;
  throw new InvalidOption(`'${settings.name}' has the shards 0 to ${settings.shards - 1}, not ${inspect(number)}`);
}

/** Resolves after the first round in which the condition holds. Rejects if this node stops taking part first. */
export function until(sharding: Sharding, holds: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    const polling = sharding.rounds.subscribe({
      next() {
        if (!holds()) return;
        polling.unsubscribe();
        resolve();
      },
      complete: () => reject(must(sharding.end, 'the cause of the end')),
    });
    sharding.wake();
  });
}
