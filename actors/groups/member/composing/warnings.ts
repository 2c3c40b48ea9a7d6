/**
 * Warns of replicas that differ in their effects, and of timers that end by a throw. host/callbacks/calls.ts warns of a
 * plain `dispatch` inside a replicated function.
 */
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';

/** Called when the function has thrown at a timer's message. The call may have been about to set the next timer. */
export function warnOfEndedTimer(member: LocalMember, message: unknown): void {
  const { name, every } = member.replica.composing.fired ?? {};
  if (every !== undefined) return;
  const route = member.host.shards.routes.get(member.group);
  const [key, , own] = route ? (message as unknown[]) : [undefined, undefined, name];
  const timer = typeof own === 'string' ? `the timer '${own}'` : 'a timer';
  const owner = `${route ? `key '${route.label(String(key))}' in ` : ''}'${member.group}'`;
  const remedy = 'A throw undoes ctx.after; a timer with { name, every } goes on';
  noteOf(member, 'warn', 'timer ended', `${timer} of ${owner} has ended, as the function threw at it. ${remedy}`);
}

/**
 * Called at each marker of the relay (relay.ts). A marker has the relay's counts of timers and sends as of the previous
 * marker, and this replica compares them with its own. That costs no message, and finds calls that only some replicas
 * make.
 */
export function compareAtMarker(member: LocalMember, position: number, relays: unknown): void {
  const { replica, group } = member;
  const { systemState } = replica;
  const { atMarker } = replica.composing;
  if (Array.isArray(relays) && atMarker !== undefined && relays[0] === atMarker[0] && relays[1] !== atMarker[1]) {
    const what =
      `this replica of '${group}' has other timers or sends than the oldest at position ${atMarker[0]}, so some get lost. ` +
      'All replicas must make the same calls of ctx.send, ctx.after and ctx.cancel, whatever ctx.mine, ctx.rank or view.previous say';
    noteOf(member, 'error', 'effects differ', what);
  }
  replica.composing.atMarker = [
    position,
    `${systemState?.timers.made ?? 0} ${systemState?.timers.size ?? 0} ${systemState?.unconfirmed ?? 0}`,
  ];
}
