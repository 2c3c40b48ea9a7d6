/**
 * Replays the log of a map, a queue or a rate limit by the rules of release 0.2.0. They held in each view that had a member of
 * that release, so a part of a log with these rules may begin and end at any view.
 *
 * The state is that of today's machine. Meanwhile a stand-in takes the operations, and applies them to it as they were applied then.
 */
import { JobState } from '../../toolkit/jobs/state.js';
import { LimitState } from '../../toolkit/limits/state.js';
import type { Steps, MachineContext } from '../../toolkit/link/machine.js';
import type { ToolState } from '../../toolkit/link/sessions.js';
import { MapState } from '../../toolkit/map/state.js';
import type { View } from '../../groups/types/views.js';
import { predatesEffects } from '../views.js';
import { OldQueue } from './jobs.js';
import { OldLimits } from './limits.js';
import { OldMap } from './map.js';

/** Only these tools could be durable. */
function standInFor({ machine }: ToolState): OldQueue | OldLimits | OldMap {
  if (machine instanceof JobState) return new OldQueue(machine);
  if (machine instanceof LimitState) return new OldLimits(machine);
  if (machine instanceof MapState) return new OldMap(machine);
  throw new Error('a log has rules that its tool has never had');
}

/** What applies the next message or view to the state. */
export function stepsOf(state: ToolState): Steps {
  return state.isUpToDate ? state.machine : standInFor(state);
}

/** Brings the state to the rules of a view, before that is applied. `turn` is called only if they change. */
export function followRules(state: ToolState, view: View, turn: () => MachineContext<unknown>): void {
  const isOld = predatesEffects(view);
  if (isOld && state.isUpToDate) {
    delete state.isUpToDate;
    standInFor(state).begin();
  } else if (!isOld && !state.isUpToDate) {
    state.isUpToDate = true;
    standInFor(state).end([...state.sessions.keys()], turn());
  }
}
