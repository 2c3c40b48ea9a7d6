/** What code on top of groups needs from its node: clocks, timers, the codec, the log, and notice of its stop. */
import type { Ref } from 'nact';
import { isOnlyDelayed } from '../../../lib/membership/sole-survivor.js';
import { restoreClockOffset } from '../../../lib/group/clock.js';
import { defaultCodec } from '../../storage/codec/codec.js';
import { simulatedCodecs, summaryOf } from '../../storage/codec/thrown.js';
import { applyingMember } from '../host/callbacks/calls.js';
import { followClock, clockOffsetIn, withGroup } from '../host/clock.js';
import type { Host } from '../host/host.js';
import { hasLease, readIndexFor } from './lease.js';
import { inside, type NactParent, outside } from '../host/nact/nact-internals.js';
import { hostOf } from '../host/registry.js';
import { StopListeners } from '../host/nact/stop-listeners.js';
import { onLeave } from '../node/finishing.js';
import { extendEarlyRefs } from '../messages/references.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import { nextRound } from '../host/runtime/run-loop.js';
import { delayMax } from '../host/runtime/runtime.js';

/**
 * The surroundings of an actor or a system. In the test kit, the clock and the timers are the simulated ones.
 *
 * @example
 * ```ts
 * const { now, codec }: Environment = environment(system);
 * console.log(new Date(now()), `${codec.encode(change).length} bytes`);
 * ```
 */
export interface Environment {
  /** The actor's system. */
  readonly system: Ref<unknown>;
  /** The library's own codec. */
  readonly codec: Codec;
  /** The node's option `limits.messageBytesMax`. */
  readonly messageBytesMax: number;
  /** The node's option `reload`. */
  readonly reload: boolean;
  /** This node's time, in milliseconds since 1970. A replicated function uses `ctx.time` instead. */
  readonly now: () => number;
  /** Milliseconds by a clock that never jumps. Use it for durations. */
  readonly elapsed: () => number;
  /**
   * How far `ctx.time` of a group is ahead of `now()`, in milliseconds. It is 0 unless a clock is or was wrong by more
   * than a second, and 0 if this node has no member of the group.
   */
  readonly leadOf: (group: string) => number;
  /**
   * Tells a durable group that has just resumed what `leadOf` said before it stopped. A group whose time is ahead can
   * count the time for which it was stopped only in this way.
   */
  readonly restoreLead: (group: string, lead: number) => void;
  /** Calls `run` after so many milliseconds, without keeping the process alive. The result cancels the call. */
  readonly after: (millis: number, run: () => void) => () => void;
  /** Calls `run` when the event loop has had a turn, like `setImmediate`. */
  readonly soon: (run: () => void) => void;
  /**
   * Settles as the promise does, a moment later. The test kit's time stands still until then, so that real work such as
   * an `import()` cannot change a run. The promise must not depend on any node.
   */
  readonly inRealTime: <T>(promise: Promise<T>) => Promise<T>;
  /**
   * Calls `run` once, just before the node next sends, and outside of any member's function. What `run` multicasts
   * leaves without a further wait. Use it to put all the small changes of one turn into one message.
   */
  readonly beforeSend: (run: () => void) => void;
  /** Writes a warning to the node's log. Warnings of one `kind` are limited to one a second. */
  readonly warn: (kind: string, message: string) => void;
  /** The same for an error. */
  readonly error: (kind: string, message: string) => void;
  /** True if this node is in a domain of which it hears no quorum. */
  readonly isCutOff: () => boolean;
  /**
   * True if all nodes are on this machine, and at worst a process that stalls, or did so just now, holds this one up.
   * Such a wait ends by itself, so calls should wait instead of failing.
   */
  readonly isOnlyDelayed: () => boolean;
  /**
   * When the last stall of this process ended, by `now()`; 0 if it had none. A long computation is one. The others
   * may have excluded the process meanwhile, and it learns that only a little later.
   */
  readonly standstill: () => number;
  /**
   * True if the domain cannot have gone on without this node yet. It assumes that the nodes' clocks run at about the same
   * rate. The first call asks for a lease, and the node renews it until a minute after the last. With a `group`, it is
   * true only if that group cannot have gone on without this node's member either.
   */
  readonly hasLease: (group?: string) => boolean;
  /** True if the actor or one above it has stopped, or if the node leaves its domain or has left it. */
  readonly isStopped: () => boolean;
  /** Calls `run` just before `isStopped` becomes true, while members can still send. The result cancels the call. */
  readonly onStop: (run: () => void) => () => void;
  /**
   * Lets work end before {@link leaveDomain} hands anything over. `finish` tells the work to end, and returns a promise
   * while some is left. The node works as usual until all promises have settled. Then it calls each `finish` again, up to
   * three times in all, until none returns a promise or the time is up. The result cancels the calls.
   */
  readonly onLeave: (finish: () => Promise<unknown> | undefined) => () => void;
  /** Lets {@link readiness} ask for a reason why a rolling deploy must not go on. The result cancels that. */
  readonly onReadiness: (why: () => string | undefined) => () => void;
  /** True from the call of {@link leaveDomain} on. Begin no new work then. */
  readonly isLeaving: () => boolean;
  /** True inside the function of a replicated actor. What throws there at one replica only makes the replicas differ. */
  readonly isApplying: () => boolean;
}

/**
 * What {@link environment} returns.
 *
 * @example
 * ```ts
 * const takesWork = ({ isScript }: FullEnvironment) => !isScript;
 * ```
 */
export interface FullEnvironment extends Environment {
  /** The node's option `script`. A tool holds no state there, and takes no work. */
  readonly isScript: boolean;
  /** True if the node has a `directory`. A script has none. */
  readonly hasDirectory: boolean;
  /**
   * For the keyed refs that this node decodes from now on, before it has spawned their `actors`. Until it has, `answer`
   * gives the properties that they lack. Then they get their layer's methods. A later call replaces `answer`.
   */
  readonly onEarlyRef: (
    answer: (property: string | symbol, actors: string, isSpawned: () => boolean) => unknown,
  ) => void;
}

/** Only a memo. No host can keep it, since the ref of an actor finds no host once its system has stopped. */
const known = new WeakMap<object, FullEnvironment>();

/**
 * Returns the surroundings of an actor or a system. Code that takes its time from here also runs in the test kit.
 * Throws {@link NotInDomain}.
 *
 * @example
 * ```ts
 * const { after, onStop } = environment(system);
 * onStop(after(60_000, () => dispatch(stock, change))); // in a minute, unless the system stops first
 * ```
 */
export function environment(ref: Ref<never>): FullEnvironment {
  return known.getOrInsertComputed(ref, () => create(hostOf(ref), ref));
}

function create(host: Host, ref: Ref<never>): FullEnvironment {
  const line: NactParent[] = [];
  for (let at = host.system.find(inside(ref)) as NactParent | undefined; at; at = at.parent) line.push(at);
  const isRooted = line.at(-1) === host.system;
  const codec = defaultCodec(host.refs);
  if (host.runtime.isVirtual) simulatedCodecs.add(codec);
  return {
    system: outside(host.system.reference),
    codec,
    messageBytesMax: host.options.messageBytesMax,
    reload: host.options.reload,
    isScript: host.options.isScript,
    hasDirectory: host.options.directory !== undefined,
    now: () => host.runtime.wall(),
    elapsed: () => host.runtime.now(),
    leadOf: (group) => clockOffsetIn(host, group),
    restoreLead: (group, offset) => withGroup(host, group, (_, found) => restoreClockOffset(found, offset)),
    after: (millis, run) => after(host, millis, run),
    soon: (run) => host.runtime.scheduler.defer(run),
    inRealTime: (promise) => inRealTime(host, promise),
    beforeSend: (run) => host.loop.beforeSend(() => callLogged(host, 'beforeSend', run)),
    warn: (kind, message) => host.notes.note('warn', kind, message, {}),
    error: (kind, message) => host.notes.note('error', kind, message, {}),
    isCutOff: () => host.domain.value !== undefined && host.incarnation.core?.quorate === false,
    isOnlyDelayed: () =>
      host.incarnation.core !== undefined && isOnlyDelayed(host.incarnation.core.membership, host.runtime.now()),
    standstill: () => stallOf(host),
    hasLease: (group) => (group === undefined ? hasLease(host) : readIndexFor(host, group) !== null),
    onEarlyRef: (answer) => extendEarlyRefs(host, answer),
    isStopped: () => !isRooted || !host.life.isActive || line.some((actor) => actor.stopped),
    onStop: (run) => onStop(host, line, run),
    onLeave: (finish) => onLeave(host, finish),
    onReadiness(why) {
      host.life.readiness.probes.add(why);
      return () => void host.life.readiness.probes.delete(why);
    },
    isApplying: () => applyingMember()?.settings.kind === 'replicated',
    isLeaving: () => host.life.isFinishing,
  };
}

async function inRealTime<T>({ runtime }: Host, promise: Promise<T>): Promise<T> {
  const settled = Promise.allSettled([promise]);
  runtime.hold?.(settled);
  await nextRound(runtime.scheduler);
  return promise;
}

function stallOf(host: Host): number {
  followClock(host);
  return host.clock.stall.wall;
}

function after({ runtime }: Host, millis: number, run: () => void): () => void {
  const set = (left: number): object =>
    runtime.after(Math.min(left, delayMax), left > delayMax ? () => (timer = set(left - delayMax)) : run, 'user');
  let timer = set(millis);
  return () => runtime.cancel(timer);
}

function onStop(host: Host, line: readonly NactParent[], run: () => void): () => void {
  const cancel = () => line.forEach((actor) => host.extensions.get(StopListeners).of(actor).delete(listener));
  const listener = () => {
    cancel();
    callLogged(host, 'onStop', run);
  };
  for (const actor of line) host.extensions.get(StopListeners).of(actor).add(listener);
  return cancel;
}

function callLogged({ log }: Host, owner: string, run: () => void): void {
  try {
    run();
  } catch (error) {
    log.error(`a function that was given to ${owner} threw: ${summaryOf(error)}`);
  }
}
