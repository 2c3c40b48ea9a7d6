/**
 * Detects early that a state cannot be serialized, and not only when a joiner needs it during a deploy. After changes,
 * the oldest member encodes the state in the background, and throws the bytes away.
 */
import { isSettled } from '../../../../lib/member-phase.js';
import { SnapshotWriter } from '../../../storage/codec/snapshot-writer.js';
import { type SnapshotEncoder, snapshotEncoder, stateEncoder } from '../../../storage/codec/snapshot.js';
import { messageOfThrown } from '../../../storage/codec/thrown.js';
import { BackgroundCheck } from '../../host/background-check.js';
import type { LocalMember } from '../../host/local-member.js';

/** The checks of one member's state. Kept in `member.extensions`. */
class StateCheck {
  /**
   * True while the state is plain data, so that `snapshot` is untested. It may be costly: a check calls it only once
   * the state cannot be encoded directly.
   */
  isSnapshotUntried = false;
  background: BackgroundCheck | undefined;
}

/** False once the user's `snapshot` is trusted to serialize the state. */
function needsCheck({ behavior, extensions }: LocalMember): boolean {
  return !behavior.snapshot || extensions.find(StateCheck)?.isSnapshotUntried === true;
}

/** Called with a member's first state. */
export function watchSnapshot(member: LocalMember): void {
  const { behavior, replica, host, group } = member;
  if (!behavior.snapshot || host.shards.routes.has(group)) return;
  try {
    new SnapshotWriter(host.refs).stream(replica.state).next();
    member.extensions.get(StateCheck).isSnapshotUntried = true;
  } catch {
    member.extensions.get(StateCheck).isSnapshotUntried = false;
  }
}

/** Requests a check after a batch. Shards are exempt, since they check the value of each key separately. */
export function watchState(member: LocalMember): void {
  const { host, settings, replica } = member;
  if (replica.view?.rank !== 0 || !needsCheck(member) || settings.kind === 'plain') return;
  if (member.life.handOver || host.shards.routes.has(member.group)) return;
  const check = member.extensions.get(StateCheck);
  check.background ??= new BackgroundCheck(host, () => checkState(member));
  check.background.request();
}

function* checkState(member: LocalMember): Generator<void, void> {
  const { replica, group, host, log, behavior } = member;
  if (!isSettled(member) || !needsCheck(member)) return;
  let fault = yield* faultIn(() => stateEncoder(replica.state, host.refs));
  if (fault !== undefined && behavior.snapshot) {
    // an asynchronous function may be halfway through a change; the end of its batch asks for the next check
    if (member.batch.state === 'running' || member.replica !== replica || !isSettled(member)) return;
    fault = yield* faultIn(() => snapshotEncoder(behavior.snapshot?.(replica.state), host.refs));
    if (fault === undefined) member.extensions.get(StateCheck).isSnapshotUntried = false;
  }
  if (fault === undefined) return void (replica.unsendable = undefined);
  const why = `nobody can join '${group}' now, so a deploy would lose it: ${fault}`;
  const remedy = behavior.snapshot ? "Mend the actor's 'snapshot'" : "Give the actor a 'snapshot' and a 'restore'";
  if (replica.unsendable === undefined) log.error(`${why}. ${remedy}, or keep plain values`);
  replica.unsendable = why;
}

/** Encodes one chunk for each step of the generator. Returns the encoder's error message, if it fails. */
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

/** Like `await` for a generator: yields until the promise has settled. */
function* awaited<T>(value: T | Promise<T>): Generator<void, T> {
  if (!(value instanceof Promise)) return value;
  const results: PromiseSettledResult<T>[] = [];
  void Promise.allSettled([value]).then((all) => results.push(...all));
  while (!results[0]) yield;
  if (results[0].status === 'rejected') throw results[0].reason;
  return results[0].value;
}
