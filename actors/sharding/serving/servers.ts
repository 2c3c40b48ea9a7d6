/** Which holder serves a shard's watchers, and which coordinates it. Nodes may disagree for a moment, without harm. */
import { isJoined, isSettled } from '../../../lib/member-phase.js';
import type { GroupState } from '../../../lib/membership/configuration.js';
import { coordinatorOf } from '../../../lib/membership/sequencers.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { isFenced } from '../../groups/host/node-parts/shard-route.js';
import { flush, readMember } from '../../groups/api/members.js';
import type { LocalShard } from '../node/local-shard.js';
import { knownPlacement, type Sharding } from '../node/sharding.js';
import { partAt, type ShardState } from '../shard/state.js';

export type ServiceName = 'watch' | 'term';

/** One membership of a node in a shard's group. */
export type Server = GroupState['members'][number];

/**
 * The member that serves a shard. Coordinators are spread over the holders, but a watcher uses its own replica if it has
 * one.
 */
export function serverOf(sharding: Sharding, { head }: LocalShard, service: ServiceName): Server | undefined {
  const { group, number } = head;
  const { incarnation } = sharding.host;
  const state = incarnation.domain?.groups.get(group);
  if (!incarnation.domain || !state) return undefined;
  const holders = knownPlacement(sharding)?.slots[number]?.holders ?? [];
  const able = state.members.filter(({ node }) => holders.includes(node));
  const own = service === 'watch' ? able.find(({ node }) => node === incarnation.id) : undefined;
  // each change of the coordinator repeats the open calls, so joiners are left out, and a move causes only one
  const eligible = able.length < state.members.length ? { ...state, members: able } : state;
  const chosen = eligible.members[coordinatorOf(incarnation.domain, eligible)];
  return own ?? able.find((each) => each === chosen) ?? able[0];
}

/** True while this membership lasts. */
export function isAmong({ host }: Sharding, { group }: LocalShard, { node, joined }: Server): boolean {
  const members = host.incarnation.domain?.groups.get(group)?.members ?? [];
  return members.some((each) => each.node === node && each.joined === joined);
}

/** True if a member is in its group with a valid state, and is not fenced. */
export function canServe(member: LocalMember): boolean {
  return isSettled(member) && isJoined(member) && !isFenced(member);
}

/** A service of one membership for one shard. It ends with the membership, or when the member cannot serve the shard. */
export class Service {
  readonly #ending = new AbortController();
  readonly signal: AbortSignal = this.#ending.signal;
  protected readonly replica: LocalMember['replica'];

  constructor(
    readonly sharding: Sharding,
    readonly member: LocalMember,
    /** The shard's place in the group. */
    protected readonly offset = 0,
  ) {
    this.replica = member.replica;
  }

  /** The group's state. */
  get state(): ShardState {
    return this.replica.state as ShardState;
  }

  /** Ends the service unless it may go on, and tells whether it does. */
  check(isWanted = true): boolean {
    if (this.signal.aborted) return false;
    const isServing = isWanted && this.member.replica === this.replica && canServe(this.member);
    if (isServing && partAt(this.state, this.offset)) return true;
    this.#ending.abort(new Error(`this process no longer serves '${this.member.group}'`));
    this.sharding.wake();
    return false;
  }

  /**
   * Reads a state with all confirmed writes. Resolves when no crash can undo that state, provided that `check` still
   * passes.
   */
  protected async readSafely<Result>(f: (state: ShardState) => Result): Promise<Result> {
    const result = await readMember(this.member, f, { lease: true });
    if (this.member.isDurable) await flush(outside(this.member.ref));
    return result;
  }
}
