/** What a node does to start the split of a group into a *parent* and a *child*, and to drive it to its end. */
import { multicast } from '../../groups/api/members.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { send } from '../../groups/messages/sending.js';
import { deleteGroup, storedGroups } from '../../groups/admin/deleting.js';
import { AskFailed, InvalidOption } from '../../groups/errors/errors.js';
import { type History, isInEpoch, widthOf } from '../history.js';
import type { PlacementMessage, PlacementState, Slot } from '../placement/state.js';
import { firstOf, nextOf } from '../placement/table.js';
import type { ShardCommand, ShardState } from '../shard/state.js';
import { command } from './routes.js';
import type { LocalShard } from './local-shard.js';
import { checkedShard, currentPlacement, historyOf, type Sharding, until } from './sharding.js';

/** A step that has had no effect is tried again after so many milliseconds. */
const retryMillis = 500;

/** The steps of one node. */
export class Splits {
  /** By group: the history in which this node has last taken a step, and when it may take that again. */
  readonly #taken = new Map<LocalShard, { readonly history: History | undefined; readonly until: number }>();

  constructor(private readonly sharding: Sharding) {}

  /** Takes the step that is due in the group that begins at this shard, if it is this node's. */
  advance({ slots }: PlacementState, shard: LocalShard): void {
    const { host } = this.sharding;
    const { member, number } = shard;
    const history = historyOf(shard);
    if (slots[number]?.clearer === host.incarnation.id) {
      if (this.#isDue(shard, undefined)) void this.#clear(shard);
      return;
    }
    const step =
      history && member?.replica.view?.rank === 0 && stepOf(slots, number, history, member.replica.state as ShardState);
    if (step && this.#isDue(shard, history)) ifPossible(() => send(member, step, 'total', true));
  }

  #isDue(shard: LocalShard, history: History | undefined): boolean {
    const now = this.sharding.host.runtime.now();
    const taken = this.#taken.get(shard);
    this.sharding.wake(retryMillis);
    if (taken && taken.history === history && now < taken.until) return false;
    this.#taken.set(shard, { history, until: now + retryMillis });
    return true;
  }

  /**
   * Deletes a child that cannot resume, since its founder has gone with the only log. It has never served, so nothing is
   * lost.
   */
  async #clear(shard: LocalShard): Promise<void> {
    const { host, placement } = this.sharding;
    const node = host.incarnation.id;
    this.#taken.set(shard, { history: undefined, until: Infinity });
    try {
      if (storedGroups(host).includes(shard.group)) await deleteGroup(host, shard.group);
      const word: PlacementMessage = { kind: 'cleared', shard: shard.number, node };
      await multicast(outside<PlacementMessage>(placement.ref), word, { uniform: true }).delivered;
    } catch (error) {
      placement.log.debug(`'${shard.group}' cannot begin again yet: ${String(error)}`);
    }
    this.#taken.set(shard, { history: undefined, until: host.runtime.now() + retryMillis });
  }
}

/**
 * The command that brings a group's range in line with the placement: a split, or dropping the half that the child now
 * has.
 */
function stepOf(
  slots: readonly Slot[],
  first: number,
  history: History,
  { parting }: ShardState,
): ShardCommand | undefined {
  const { recorded, holders, staying } = slots[first] as Slot;
  if (!isInEpoch(history, recorded)) return undefined;
  const end = first + widthOf(history);
  if (!history.isParting) return end > nextOf(slots, first) ? [null, 'split', nextOf(slots, first)] : undefined;
  const child = slots[end];
  // a real child records its width; a group without one is an unrelated group of one shard
  if (!child?.recorded || child.isGathering || (child.recorded.width === undefined && parting?.isWritten))
    return undefined;
  const needed = Math.max(1, Math.min(holders.length, staying.length));
  return child.holders.length >= needed ? [null, 'parted', end] : undefined;
}

/** Splits the group that holds this shard into halves, and resolves when both serve. */
export async function splitGroup(sharding: Sharding, number: number): Promise<void> {
  const { host, settings, shards } = sharding;
  const shard = checkedShard(sharding, number);
  let slots: readonly Slot[] = [];
  const untilTable = async (holds: () => boolean, concerned: readonly LocalShard[]): Promise<void> => {
    let refusal = undefined as Error | undefined;
    await until(sharding, () => {
      slots = currentPlacement(sharding)?.slots ?? [];
      refusal = concerned.map(({ group }) => host.shards.routes.get(group)?.refusal()).find(Boolean);
      return refusal !== undefined || (slots.length > 0 && holds());
    });
    if (refusal) throw refusal;
  };
  const isAtRest = (each: number): boolean => {
    const { recorded, isGathering } = slots[firstOf(slots, each)] as Slot;
    return recorded !== undefined && !recorded.isParting && !isGathering;
  };
  await untilTable(() => isAtRest(number), [shard]);
  const parent = shards[firstOf(slots, number)] as LocalShard;
  const at = (parent.number + nextOf(slots, number)) >> 1;
  if (at === parent.number)
    throw new InvalidOption(`shard ${number} of '${settings.name}' has a group to itself, which cannot split`);
  const isCarved = (): boolean => firstOf(slots, at) === at;
  const isDone = (): boolean => isCarved() && isAtRest(at) && isAtRest(at - 1);
  const pointOf = (): string => String(slots[parent.number]?.recorded?.point);
  while (!isDone()) {
    const point = pointOf();
    const order = (): Promise<unknown> => command(sharding, parent, [null, 'split', at]);
    // a group that has resumed from its log may have kept the command, but not its reply
    await order().catch((error: unknown) => {
      if (error instanceof AskFailed && error.mayHaveTakenEffect) return order();
      throw error;
    });
    // a group that has resumed may have lost the command. A second one does nothing
    await untilTable(() => (isCarved() ? isDone() : pointOf() !== point), [parent, shards[at] as LocalShard]);
    if (!isCarved() && firstOf(slots, at) !== parent.number) return splitGroup(sharding, number);
  }
}
