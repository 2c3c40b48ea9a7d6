/**
 * The failure detector: when is silence long enough to suspect a node?
 *
 * Suspicion is a function of signals and time. Any packet is a sign of life, and silence counts from the last one. If a
 * newer incarnation claims a node's address, the node is most likely dead already, so three heartbeats of silence are
 * enough. The detector need not wait for a crash at all: a crash breaks the node's liveness connections (see
 * `liveness-connections.ts`). While nodes are exempt from heartbeats, their silence does not count (see
 * `exemptions.ts`).
 *
 * The timeout adapts, between `timeout` and `timeoutMax`. A node that came back from a long silence may fall silent
 * again, whatever held up the node or its packets. So the detector grants it twice the longest silence from which it
 * came back lately. If a node says that its event loop comes late, the detector grants it that delay in addition. If
 * this process itself comes late, the detector grants its delay to all nodes. "Lately" fades: after twenty timeouts a
 * silence or a delay counts half as much. A far node gets some round trips in addition: one lost segment holds up all
 * that follows it on a connection.
 *
 * Multicasts are the route by which everything else can be repaired. So the detector also suspects a node if no packet
 * to all has come from it for three timeouts, whatever else comes from it.
 *
 * Silence that this process has slept through proves nothing. A process that was stopped finds its timers overdue
 * before it has read its queued packets. So after a stall the detector suspects nobody until the process has read them.
 * After a stall that was longer than the timeout, others may have gone on without this node: it has to hear a quorum
 * before it goes on itself (see `suspicion.ts`).
 */
import type { Millis } from '../ids.js';
import { linkRoundTrips, queueRoundTrips, stallRoundTrips } from '../limits.js';
import type { Times } from './configuration.js';

/** The times of a failure detector. */
export interface DetectorTimeouts extends Times {
  /** The timeout grows up to this for a node that was silent or late before. */
  readonly timeoutMax: Millis;
  /** True if the detector suspects a node whose packets to all do not arrive, even if its other packets do. */
  readonly judgesMute: boolean;
}

/** The worst recent value of a delay or a silence, and when it ended. */
export interface Worst {
  readonly millis: Millis;
  readonly at: Millis;
}

/** What the detector knows of its own process. */
export class Detector {
  readonly patience: DetectorTimeouts;
  /** When this incarnation first offered itself to a domain; -Infinity if it has not. */
  offeredAt: Millis = -Infinity;
  /** When the process last ran. */
  awakeAt: Millis;
  /** The detector suspects no further node before this time. */
  judgeFrom: Millis;
  /** The worst recent delay of the process. */
  lag: Worst = never;
  /** The round trip to the farthest node; 0 if all are near. A node that is not measured yet may be as far. */
  farthest: Millis = 0;
  /** Since when the process has run without a stall, as far as it or another node has noticed; -Infinity: always. */
  awakeSince: Millis = -Infinity;
  /**
   * If the process stalled for long and has not heard a quorum since: when it had resumed and read its queued
   * packets. Otherwise null.
   */
  resumedAt: Millis | null = null;

  constructor(patience: DetectorTimeouts, now: Millis) {
    this.patience = patience;
    this.awakeAt = this.judgeFrom = now;
  }
}

/** What the detector knows of one node. */
export class LivenessSignals {
  /** The node's last sign of life; -Infinity if there was none. */
  heardAt: Millis = -Infinity;
  /** The node's last packet to all; -Infinity if there was none. */
  heardToAllAt: Millis = -Infinity;
  /** When bytes of a far node last came over a connection; -Infinity if none have. */
  streamedAt: Millis = -Infinity;
  /** When the detector began to expect packets from the node. */
  watchedAt: Millis = 0;
  /** The node's silence does not count before this time (`exemptions.ts`). */
  exemptUntil: Millis = -Infinity;
  /** When a newer incarnation last claimed the node's address, or null. */
  claimedAt: Millis | null = null;
  /** When this process found out that the node has crashed, or null. */
  goneAt: Millis | null = null;
  /** The longest recent silence from which the node came back. */
  silence: Worst = never;
  /** How late the node's process runs, as the node itself said last. */
  lag: Millis = 0;
  /** The round trip if the node is far, 0 if it is near, and null if that is not known. */
  roundTrip: Millis | null = null;
  /** How long after `watchedAt` a probe first reached the node; 0 if none has. */
  reachedAfter: Millis = 0;
  /** Until when the node is known to have stalled since it was last heard (`deaths.ts`). */
  declare stillAt?: Millis;
  /** The `heardAt` after which an unexplained silence began (`deaths.ts`). */
  declare lostAfter?: Millis;
  /** When the machine last showed that the node runs, although it had been silent for a timeout (`deaths.ts`). */
  declare cutOffAt?: Millis;
  /** When the system first confirmed the node's death, and whether its silence until then was explained. */
  declare death?: { readonly at: Millis; readonly isExplained: boolean };
  /** The node's own heartbeat and timeout, if it states them (`timing.ts`). */
  declare times?: Times | undefined;
}

/** The detector suspects a node after this many timeouts without a packet to all. */
const muteTimeouts = 3;

/** No delay and no silence so far. */
export const never: Worst = { millis: 0, at: 0 };

/** Notes that this process runs. True if it had stalled for so long that silence until now proves nothing. */
export function awake(detector: Detector, now: Millis): boolean {
  const { patience } = detector;
  const late = now - detector.awakeAt - patience.heartbeat;
  detector.awakeAt = Math.max(detector.awakeAt, now);
  // a timer wakes the process once a heartbeat at least
  if (late <= patience.heartbeat / 2) return false;
  detector.lag = worse(patience, detector.lag, late, now);
  const stalled = late + patience.heartbeat > stallOf(patience);
  if (stalled) {
    detector.judgeFrom = now + stallOf(patience);
    detector.awakeSince = now;
    // the last packet of this process may have been a heartbeat old when it fell asleep
    if (late + 2 * patience.heartbeat > patience.timeout) detector.resumedAt = now;
  }
  return stalled;
}

/** The machine has slept, and its monotonic clock has stood still. True if that counts as a stall (rule E6). */
export function noteSleep(detector: Detector, millis: Millis): boolean {
  const { patience } = detector;
  if (millis <= stallOf(patience)) return false;
  // the length of a sleep says nothing of the machine's load, so it must not make the peers patient for long
  detector.awakeAt -= Math.min(millis, 2 * patience.timeout);
  return true;
}

/** The process still has packets to read, which may show living nodes. So nobody becomes a suspect for a moment. */
export function noteBacklog(detector: Detector, heartbeat: Millis, now: Millis): void {
  detector.judgeFrom = Math.max(detector.judgeFrom, now + heartbeat / 4);
  if (detector.resumedAt !== null) detector.resumedAt = now;
}

/** A stall before the first offer is only a later start, unless a recovery round may have admitted the node (D15). */
export function noteFirstOffer(detector: Detector, isNew: boolean, now: Millis): void {
  if (isNew) detector.awakeSince = -Infinity;
  detector.offeredAt = now;
}

/** Other nodes suspect this one: they may be about to go on without it. */
export function noteDoubt(detector: Detector, now: Millis): void {
  detector.awakeSince = Math.max(detector.awakeSince, now);
}

/** True if this process has stalled since it last noted that it runs. */
export function hasStalled({ awakeAt, patience }: Detector, now: Millis): boolean {
  return now - awakeAt > stallOf(patience);
}

/** The worst recent delay of this process; 0 if the delay is too short to matter. */
export function lagOf(detector: Detector, now: Millis): Millis {
  const lag = faded(detector.patience, detector.lag, now);
  return lag > detector.patience.heartbeat / 2 ? Math.round(lag) : 0;
}

/** Takes in a node's sign of life, sent to all or to this node alone. */
export function hear(detector: Detector, signals: LivenessSignals, now: Millis, isToAll: boolean): void {
  const { patience } = detector;
  const silence = now - silentSince(signals);
  signals.heardAt = now;
  if (isToAll) signals.heardToAllAt = now;
  // time that this process has slept through was no silence of the other
  if (silence > 2 * patience.heartbeat && now >= detector.judgeFrom) {
    signals.silence = worse(patience, signals.silence, silence, now);
  }
}

/** The round trip to a node, or a guess. A slow probe tells of a new node whose first echo is held up. */
export function roundTripOf({ farthest, patience }: Detector, signals: LivenessSignals): Millis {
  const { roundTrip, reachedAfter, heardAt, watchedAt } = signals;
  if (roundTrip !== null) return roundTrip;
  const isTelling = reachedAfter > patience.heartbeat && heardAt < watchedAt + patience.timeout;
  return Math.max(farthest, isTelling ? reachedAfter : 0);
}

/** Until when a new node may still be connecting to far nodes. */
export function connectedBy({ farthest }: Detector, { watchedAt }: LivenessSignals): Millis {
  return watchedAt + linkRoundTrips * farthest;
}

/** Since when a node is silent. */
export function silentSince({ heardAt, watchedAt }: LivenessSignals): Millis {
  return Math.max(heardAt, watchedAt);
}

/** When a node becomes a suspect if it stays silent. */
export function suspectAt(detector: Detector, signals: LivenessSignals): Millis {
  // a crash is evidence, not silence: it counts even if this process has just woken up
  if (signals.goneAt !== null) return signals.goneAt;
  const { patience } = detector;
  const { heartbeat, timeout } = patience;
  const span = signals.claimedAt !== null ? Math.min(timeout, 3 * heartbeat) : patienceWith(detector, signals);
  const expectedAt = signals.heardAt === -Infinity ? connectedBy(detector, signals) : -Infinity;
  const silenceCountsFrom = Math.max(silentSince(signals), signals.exemptUntil);
  return Math.max(Math.min(silenceCountsFrom + span, muteFrom(detector, signals)), detector.judgeFrom, expectedAt);
}

/** Since when no packet to all has arrived from a node. */
export function unheardSince({ heardToAllAt, watchedAt }: LivenessSignals): Millis {
  return Math.max(heardToAllAt, watchedAt);
}

/** When a node becomes a suspect if no packet to all arrives from it. */
export function muteFrom(detector: Detector, signals: LivenessSignals): Millis {
  if (!detector.patience.judgesMute) return Infinity;
  const { timeout } = detector.patience;
  const isQueued = signals.streamedAt >= unheardSince(signals);
  const queued = (isQueued ? queueRoundTrips : stallRoundTrips) * (signals.roundTrip ?? 0);
  return unheardSince(signals) + queued + Math.max(muteTimeouts * timeout, patienceWith(detector, signals));
}

/**
 * How much silence the detector grants a node. It looks at the time of the node's last sign of life, so that the
 * timeout does not change while it runs.
 */
function patienceWith(detector: Detector, signals: LivenessSignals): Millis {
  const { patience } = detector;
  const since = silentSince(signals);
  const stall = stallRoundTrips * roundTripOf(detector, signals);
  const usual = Math.max(patience.timeout + stall, 2 * faded(patience, signals.silence, since));
  const span = Math.min(patience.timeoutMax, usual + signals.lag + lagOf(detector, Math.max(since, detector.lag.at)));
  // where deaths are confirmed, a node must notice each stall for which it is suspected
  return patience.judgesMute ? span : Math.max(span, signals.times?.timeout ?? 0);
}

function worse(patience: DetectorTimeouts, before: Worst, millis: Millis, at: Millis): Worst {
  return millis >= faded(patience, before, at) ? { millis, at } : before;
}

function faded({ timeout }: DetectorTimeouts, { millis, at }: Worst, now: Millis): Millis {
  return millis === 0 ? 0 : millis * 2 ** (-(now - at) / (20 * timeout));
}

/**
 * The length from which a pause of this process is a stall, too long for mere scheduling. After a stall, the process
 * needs this long to hear all nodes again.
 */
function stallOf({ heartbeat, timeout }: DetectorTimeouts): Millis {
  return 2 * heartbeat + timeout / 4;
}
