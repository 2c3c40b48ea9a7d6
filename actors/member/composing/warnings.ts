/**
 * Warns of a `setTimeout` inside a replicated function, which every replica repeats. host/calls.ts warns of a plain
 * `dispatch` there.
 */
import type { LocalMember } from '../../host/host.js';

const localTimer = /\bset(?:Timeout|Interval)\s*\(/;
/** With these a timer may be meant: the function waits for it, or only one replica sets it. */
const excuse = /\b(?:await|Promise|mine|rank)\b/;

/** Reads the text of a new member's functions, since a timer leaves no other trace. `expectDeterministic` finds more. */
export function warnOfLocalTimers({ settings, behavior, group, log }: LocalMember): void {
  if (settings.kind !== 'replicated') return;
  const texts = [behavior.f, behavior.onView].map((f) => (f ? Function.prototype.toString.call(f) : ''));
  if (!texts.some((text) => localTimer.test(text) && !excuse.test(text))) return;
  log.warn(
    `the function of '${group}' sets a timer of its process: every replica does so, and a crash loses it. ` +
      'Use ctx.after, whose timer fires once for the group',
  );
}
