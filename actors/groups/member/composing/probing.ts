/**
 * Propagates backpressure up a chain of groups that send to each other (rule M11). A target's reply names a congested
 * group: itself, or one further downstream. The relay (relay.ts) then probes that group until the congestion is over.
 * Only that group's own answer counts, so a cycle of groups cannot keep an outdated report alive.
 */
import { doubled } from '../../../../lib/backoff.js';
import { isGone } from '../../../../lib/member-phase.js';
import { internal, kindProbe } from '../../../storage/codec/internal.js';
import { probeAnswers } from '../../../storage/codec/send-batch.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Relay } from '../../host/replica/effect-state.js';
import { isAbsent } from './obstacles.js';
import { relayRequest } from './transmitting.js';

/** The longest pause between two probes, in milliseconds. The pauses double up to it. */
const pauseMillisMax = 250;

/** Probes `state.suspect`, and keeps `state.heldBy` up to date. Calls `wake` after each answer. */
export function probe(member: LocalMember, state: Relay, wake: () => void, pause = 2): void {
  const { suspect } = state;
  if (suspect === undefined || member.replica.composing.relay !== state || member.host.life.phase !== 'running') return;
  relayRequest(member, suspect, internal(kindProbe, new Uint8Array(0)), ({ outcome, why }) => {
    if (member.replica.composing.relay !== state || isGone(member)) return;
    if (why === probeAnswers.backlogged) state.heldBy = suspect;
    else if (outcome !== 'timeout' || isAbsent(member.host, suspect)) state.heldBy = state.suspect = undefined;
    const again = () => probe(member, state, wake, doubled(pause, pauseMillisMax));
    if (state.suspect !== undefined) member.host.runtime.after(pause, again, 'background');
    wake();
  });
}
