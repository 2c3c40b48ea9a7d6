/**
 * Warns of mistakes that make replicas repeat an effect, or differ in it. host/calls.ts warns of a plain `dispatch`
 * inside a replicated function.
 */
import type { LocalMember } from '../../host/host.js';
import { noteOf } from '../../host/registry.js';

const localTimer = /\bset(?:Timeout|Interval)\s*\(/;
/** With these a timer may be meant: the function waits for it, or only one replica sets it. */
const excuse = /\b(?:await|Promise|mine|rank)\b/;

/** `if (ctx.mine) ctx.send(...)`, `ctx.mine && ctx.after(...)` and the like. */
const ownCall = /\b(\w+)\.mine\s*(?:\)\s*\{?|&&)\s*\1\.(send|after|cancel)\(/;

/** Reads the text of a new member's functions, since a timer leaves no other trace. `expectDeterministic` finds more. */
export function warnOfText({ settings, behavior, group, log }: LocalMember): void {
  if (settings.kind !== 'replicated') return;
  const texts = [behavior.f, behavior.onView].map((f) => (f ? Function.prototype.toString.call(f) : ''));
  const [, , call] = ownCall.exec(texts.join()) ?? [];
  if (call !== undefined)
    log.error(
      `the function of '${group}' calls ctx.${call} only if ctx.mine, which loses it: every replica must make the call`,
    );
  if (!texts.some((text) => localTimer.test(text) && !excuse.test(text))) return;
  log.warn(
    `the function of '${group}' sets a timer of its process: every replica does so, and a crash loses it. ` +
      'Use ctx.after, whose timer fires once for the group',
  );
}

/**
 * Called at each marker. It brings the relay's counts as of the marker before, and this replica compares them with its
 * own. That costs no message, and finds calls that only some replicas make.
 */
export function compareAtMarker(member: LocalMember, position: number, relays: unknown): void {
  const { membership, group } = member;
  const { hidden, atMarker } = membership;
  if (Array.isArray(relays) && atMarker !== undefined && relays[0] === atMarker[0] && relays[1] !== atMarker[1]) {
    const what =
      `this replica of '${group}' has other timers or sends than the oldest at position ${atMarker[0]}, so some get lost. ` +
      'All replicas must make the same calls of ctx.send, ctx.after and ctx.cancel, whatever ctx.mine, ctx.rank or view.previous say';
    noteOf(member, 'error', 'effects differ', what);
  }
  membership.atMarker = [
    position,
    `${hidden?.timers.made ?? 0} ${hidden?.timers.size ?? 0} ${hidden?.unconfirmed ?? 0}`,
  ];
}
