/**
 * What a replay refuses in the views that releases 0.2.0 and 0.3.0 have logged. A call that threw the first time must throw
 * again, with the same words: the user's function may have caught the error, and kept it in its state.
 */
import type { Rules } from '../../lib/legacy/rules.js';
import type { View } from '../groups/types/views.js';

/** A mark on views from a log. Users see views, so the rules are no field of theirs. */
const olderRules = new WeakMap<View, Rules>();

/** Notes the rules of a view from a log. */
export function noteRules(view: View, rules: Rules): void {
  if (rules !== 'current') olderRules.set(view, rules);
}

/** True for a view without sends and timers, in which the tools too had other rules. */
export function predatesEffects(view: View): boolean {
  return olderRules.get(view) === '0.2.0';
}

/** The reason that a send or a timer was given in such a view. */
export const whyNoEffects = 'a member runs release 0.2.0 or an earlier one; upgrade all its members first';

/** True for a view without repeating timers, and without sends to ordinary actors. */
export function predatesRepeats(view: View | undefined): boolean {
  return view !== undefined && olderRules.has(view);
}
