/**
 * Finds a state that cannot be sent soon after it arises, and not only when a deploy needs it. The oldest member encodes
 * what has changed, in the background, and throws the bytes away.
 */
import { isSettled } from '../../../../lib/member-phase.js';
import { type SnapshotEncoder, snapshotEncoder, stateEncoder } from '../../../storage/codec/snapshot.js';
import { SnapshotWriter } from '../../../storage/codec/snapshot-writer.js';
import { messageOfThrown } from '../../../storage/codec/thrown.js';
import type { Host, LocalMember } from '../../host/host.js';

/** A check begins so long after a change, and encodes one chunk at each step. In milliseconds. */
const delayMillis = 1000;
const stepMillis = 100;

/** By node: when its checks may take their next step. */
const turns = new WeakMap<Host, number>();

/** Runs a check some time after each change. All checks of a node together take a few percent of its time. */
export class BackgroundCheck {
  #isDue = false;
  #steps: Iterator<void> | undefined;
  /** Listing the keys of a huge object holds the process up. So a long step makes the check much rarer. */
  #restMillis = delayMillis;

  constructor(
    private readonly host: Host,
    private readonly begin: () => Iterator<void>,
  ) {}

  /** Notes a change. */
  request(): void {
    if (!this.#isDue && !this.#steps) this.#stepAfter(this.#restMillis);
    this.#isDue = true;
  }

  #stepAfter(millis: number): void {
    this.host.runtime.after(millis, () => this.#step(), 'background');
  }

  #step(): void {
    const { host } = this;
    const from = host.runtime.now();
    const wait = (turns.get(host) ?? 0) - from;
    if (host.phase !== 'running') return void this.#steps?.return?.();
    if (wait >= 1) return this.#stepAfter(wait);
    if (!this.#steps) {
      this.#steps = this.begin();
      this.#isDue = false;
      this.#restMillis = delayMillis;
    }
    const { done } = this.#steps.next();
    const took = host.runtime.now() - from;
    turns.set(host, from + Math.max(0, wait) + Math.min(30 * took, delayMillis));
    this.#restMillis = Math.min(Math.max(this.#restMillis, took ** 2), 3_600_000);
    if (done) this.#steps = undefined;
    if (!done || this.#isDue) this.#stepAfter(done ? this.#restMillis : stepMillis);
  }
}

const checks = new WeakMap<LocalMember, BackgroundCheck>();
/** What the last check has found wrong with a member's state. */
export const unsendableStates = new WeakMap<LocalMember['replica'], string>();

/** Members whose `snapshot` has had only plain data. It may be costly, so checks call it only when that changes. */
const untried = new WeakSet<LocalMember>();

/** Called with a member's first state. */
export function watchSnapshot(member: LocalMember): void {
  const { behavior, replica, host, group } = member;
  if (!behavior.snapshot || host.routes.has(group)) return;
  try {
    new SnapshotWriter(host.refs).stream(replica.state).next();
    untried.add(member);
  } catch {
    untried.delete(member);
  }
}

/** Called after each batch. Shards check each key by itself. */
export function watchState(member: LocalMember): void {
  const { host, behavior, settings, replica } = member;
  if (replica.view?.rank !== 0 || (behavior.snapshot && !untried.has(member)) || settings.kind === 'plain') return;
  if (member.handOver || host.routes.has(member.group)) return;
  checks.getOrInsertComputed(member, () => new BackgroundCheck(host, () => checkState(member))).request();
}

function* checkState(member: LocalMember): Generator<void, void> {
  const { replica, group, host, log, behavior } = member;
  if (!isSettled(member) || (behavior.snapshot && !untried.has(member))) return;
  let fault = yield* faultIn(() => stateEncoder(replica.state, host.refs));
  if (fault !== undefined && behavior.snapshot) {
    // an asynchronous function may be halfway through a change; the end of its batch asks for the next check
    if (member.batch === 'running' || member.replica !== replica || !isSettled(member)) return;
    fault = yield* faultIn(() => snapshotEncoder(behavior.snapshot?.(replica.state), host.refs));
    if (fault === undefined) untried.delete(member);
  }
  if (fault === undefined) return void unsendableStates.delete(replica);
  const why = `nobody can join '${group}' now, so a deploy would lose it: ${fault}`;
  const remedy = behavior.snapshot ? "Mend the actor's 'snapshot'" : "Give the actor a 'snapshot' and a 'restore'";
  if (!unsendableStates.has(replica)) log.error(`${why}. ${remedy}, or keep plain values`);
  unsendableStates.set(replica, why);
}

/** Takes a chunk at each step, and returns why the encoder fails, if it does. */
function* faultIn(create: () => SnapshotEncoder): Generator<void, string | undefined> {
  try {
    const encoder = create();
    try {
      while (!(yield* awaited(encoder.next())).last) yield;
    } finally {
      encoder.cancel();
    }
  } catch (error) {
    return messageOfThrown(error);
  }
  return undefined;
}

/** `await`, in steps. */
function* awaited<T>(value: T | Promise<T>): Generator<void, T> {
  if (!(value instanceof Promise)) return value;
  const results: PromiseSettledResult<T>[] = [];
  void Promise.allSettled([value]).then((all) => results.push(...all));
  while (!results[0]) yield;
  if (results[0].status === 'rejected') throw results[0].reason;
  return results[0].value;
}
