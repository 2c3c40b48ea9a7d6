/**
 * The *transport actor*: the nact actor that runs the core. Sockets, timers and members put events into the host's inbox.
 * In each turn of the run loop, the actor steps the core with all these events and carries out the effects, in order. So
 * it sends packets, and feeds the members' mailboxes. Stopping it leaves the domain.
 */
import { gauge } from '../../../lib/inspection/inspect.js';
import { nextTick, ready, step } from '../../../lib/partitions/node.js';
import type { Node } from '../../../lib/state/node.js';
import { Scope } from '../host/runtime/async-context.js';
import { apart } from '../host/callbacks/calls.js';
import { followClock } from '../host/clock.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import { RunLoop } from '../host/runtime/run-loop.js';
import type { Runtime } from '../host/runtime/runtime.js';
import { runBatch } from '../member/pipeline/batch.js';
import { perform } from './effects.js';
import { conclude, consentDeadline } from './ending.js';
import { restartAfterBug } from './restart.js';

/**
 * A turn carries out effects after this many packets, not only at the end of a turn. So acknowledgements leave while
 * it reads more, and the senders' windows never run empty.
 */
const packetsPerBatch = 8;
/** How often a traced node records the size of its buffers, in milliseconds. */
const gaugeMillis = 1000;

const pollMessage = { type: 'poll' } as const;

/** The run loop of a node. It polls by a nact message to the transport actor. Its errors count as faults of that actor. */
export function createLoop(runtime: Runtime, hostOf: () => Host): RunLoop<LocalMember> {
  // no AsyncLocalStorage of whoever wakes the loop may reach the functions and subscribers of others
  const scope = new Scope('nact-groups');
  return new RunLoop(runtime.scheduler, {
    requestPoll: () => hostOf().actor.dispatch(pollMessage),
    guard: (turn) => scope.runInAsyncScope(guard, undefined, hostOf(), turn),
    mustPoll() {
      const { core } = hostOf().incarnation;
      // a tick suspects silent nodes, so the event loop must read the sockets first (E6)
      return core !== undefined && runtime.now() >= nextTick(core);
    },
    step: () => stepCore(hostOf(), runtime.now()),
    apply: runBatch,
  });
}

/** Runs a turn outside of the call and the span of whoever has woken the loop. */
function guard(host: Host, turn: () => void): void {
  const { actor } = host;
  const { tracing } = host.observers;
  try {
    apart(tracing ? () => tracing.apart(turn) : turn);
  } catch (error) {
    // a fault stops the actor, and with it the node
    host.life.noteFailure(Error.isError(error) ? error : new Error(String(error)));
    actor.handleFault(undefined, undefined, error);
  }
}

/** Steps the core with all events since the last turn. */
function stepCore(host: Host, now: number): void {
  const { core } = host.incarnation;
  if (!core) return;
  try {
    const events = host.inbox.takeAll();
    host.incarnation.posted = 0;
    followClock(host);
    let packets = 0;
    for (const event of events) {
      step(core, event, now);
      // only packets count here: own multicasts wait for the end of the turn, to be packed together
      if ((event.kind !== 'datagram' && event.kind !== 'stream') || ++packets % packetsPerBatch !== 0) continue;
      perform(host, ready(core, now));
      // the effects may have ended this incarnation, and the rest of the batch was for it
      if (host.incarnation.core !== core) return;
    }
    // in V8's old generation the array would keep the payloads alive until a major collection
    events.length = 0;
    const due = nextTick(core);
    const behind = host.clock.ticker.isBehind(due, now, packets > 0);
    if (now >= due) step(core, { kind: 'tick', behind }, now);
    const effects = ready(core, now);
    if (host.incarnation.trace) traceGauge(host, core, now);
    perform(host, effects);
    if (now >= consentDeadline(host) && host.incarnation.core) {
      host.log.warn(
        `${host.incarnation.id} leaves without the consent of the other nodes: they did not give it in time. Check that they run, and have its last messages`,
      );
      void conclude(host, 'left');
    }
  } catch (error) {
    restartAfterBug(host, error);
  }
  if (host.incarnation.core)
    host.clock.ticker.arm(Math.min(nextTick(host.incarnation.core), consentDeadline(host)), now);
}

/** When a node's trace last got the size of its buffers. It is an extension of the node. */
class LastGauge {
  at = 0;
}

/** Records the size of the buffers in the trace, if that is due. The record is written with the next batch. */
function traceGauge(host: Host, core: Node, now: number): void {
  const last = host.extensions.get(LastGauge);
  if (now - last.at < gaugeMillis) return;
  last.at = now;
  const rss = process.memoryUsage.rss();
  host.incarnation.trace?.record({
    e: 'gauge',
    ...gauge(core),
    rss,
    lagMs: Math.round(host.clock.ticker.lag * 1000) / 1000,
  });
}
