/**
 * Moves the states of durable shards into their layer's store on disk. A new shard begins with a store. One from an old
 * log replays without it, and a coordinator's claim then converts it. So the conversion has one position in the log, and
 * no term spans it. A split-off half stays as it is: its child's first claim converts it.
 */
import type { LocalMember } from '../../groups/host/local-member.js';
import { nextRound } from '../../groups/host/runtime/run-loop.js';
import type { Settings } from '../settings.js';
import { partsOf, type ShardState } from './state.js';
import { storeOf } from './store.js';

/** After so many rows the event loop goes on. All groups of a process may convert at once. */
const stepsMax = 256;

/** The state with which a new group of empty shards begins. */
export function withStores({ isDurable, layer }: Settings, empty: ShardState): ShardState {
  for (const part of isDurable ? partsOf(empty) : []) {
    // without rows this takes a single step
    const step = layer?.convert?.(layer.shared(), part.actors)?.next();
    if (step?.done) part.shared = step.value;
  }
  return empty;
}

/** True if the next claim of this member should convert. The member must have a state. */
export function isToConvert({ isDurable, replica }: LocalMember, settings: Settings): boolean {
  if (!isDurable || !settings.layer?.convert) return false;
  return partsOf(replica.state as ShardState).some((part) => !storeOf(settings, part));
}

/** Converts each shard that has no store yet. Readers meanwhile find each whole, in one form or the other. */
export async function convert({ host }: LocalMember, settings: Settings, state: ShardState): Promise<ShardState> {
  let count = 0;
  for (const part of partsOf(state)) {
    const steps = storeOf(settings, part) ? undefined : settings.layer?.convert?.(part.shared, part.actors);
    if (!steps) continue;
    let step = steps.next();
    for (; !step.done; step = steps.next()) if (++count % stepsMax === 0) await nextRound(host.runtime.scheduler);
    part.shared = step.value;
    part.actors.clear();
  }
  return state;
}
