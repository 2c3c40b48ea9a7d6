/**
 * Detects a log replay whose results differ from those of the original run, as after a change of the function (rule
 * U5). For that, the log's `progress` records hold hashes of all replies, sends and timers, and fingerprints of the
 * parts of the state that have probably changed.
 */
import { isSettled } from '../../../../lib/member-phase.js';
import { mayBeEqual, type Path, type Print, printAt, printsOf } from '../../../storage/codec/fingerprint.js';
import { firstMismatch, Results } from '../../queues/results.js';
import type { LocalMember } from '../../host/local-member.js';
import type { OpenLog } from '../../host/wal/write-ahead-log.js';
import { allowancesOf, basisOf, comparedIn, hintsOf, isOpaque, placeOf } from '../comparing/recording.js';
import { handOver, undoChangesOfReaders } from '../repairing/mutation-guard.js';

/** A line of JSON in such a record. The fingerprints are those at the position `to`. */
type Line = readonly [from: number, to: number, cells: readonly number[], prints: [Path, number][], basis?: number];

/** Results are synced with the next messages, or after so many milliseconds. */
const delayMillis = 100;
/** The user's digest may be costly, so a busy actor calls it only once in so many milliseconds. */
const digestMillis = 1000;

/** Called after each batch of a durable member. */
export function logResults(member: LocalMember, results: Results, isLate = false): void {
  const { replica, host, group } = member;
  const { comparing, position } = replica;
  const wal = host.disk?.wals.get(group);
  if (!wal || !isSettled(member) || (position <= results.from && !isLate)) return;
  const { from, to, cells } = results.take(position);
  const isCheap = basisOf(member) === 0 || replica.time >= comparing.sampledTime + digestMillis;
  const prints = isLate || (isCheap && allowancesOf(host).forLog.left() > 0) ? sampleOf(member) : [];
  const line: Line = [from, to, cells, prints.map(([path, hash]) => [path, hash]), basisOf(member)];
  if (to > from || prints.length > 0) wal.results.push(JSON.stringify(line));
  wal.writeResults(isLate);
  if (!isLate && !comparing.isLogDue) logWhenQuiet(member, results);
}

function logWhenQuiet(member: LocalMember, results: Results): void {
  const { replica, host } = member;
  const { comparing, position } = replica;
  const poll = (): void => {
    comparing.isLogDue = false;
    if (member.replica !== replica || !isSettled(member)) return;
    if (member.batch.state !== 'none' || replica.position !== position) return logWhenQuiet(member, results);
    undoChangesOfReaders(member);
    logResults(member, results, true);
    handOver(member);
  };
  comparing.isLogDue = true;
  host.runtime.after(delayMillis, poll, 'background');
}

function sampleOf(member: LocalMember): Print[] {
  const { comparing, position, time, viewInfo } = member.replica;
  const prints: Print[] = [];
  // `onView` may have changed the state since that position
  if (position === comparing.sampledAt || position === viewInfo?.position || isOpaque(member)) return prints;
  try {
    const changed = printsOf(comparedIn(member), hintsOf(member, comparing.sampledAt));
    allowancesOf(member.host).forLog.draw(changed, prints, [300, 2000]);
  } catch {
    // a getter or the user's digest has thrown, which other checks report
  }
  [comparing.sampledAt, comparing.sampledTime] = [position, time];
  return prints;
}

/** Compares a replay with its log. */
export class ReplayCheck {
  /** The first difference, in words. */
  mismatch: string | undefined;
  readonly #lines: Iterator<Line, undefined>;
  #next: Line | undefined;

  constructor(
    private readonly member: LocalMember,
    { results }: OpenLog,
  ) {
    this.#lines = linesIn(member.props.isCompared ? results.splice(0) : []);
    this.#next = this.#lines.next().value;
  }

  /** Call it before each message. */
  before(position: number): void {
    if (this.#next) this.member.replica.comparing.forLog ??= new Results(position - 1);
  }

  /** Call it after each message. */
  after(position: number): void {
    const { member } = this;
    for (; this.#next && this.#next[1] <= position; this.#next = this.#lines.next().value) {
      const [from, to, cells, prints, basis = 0] = this.#next;
      const own = to === position && this.mismatch === undefined && member.replica.comparing.forLog?.take(to);
      if (!own) continue;
      const result = firstMismatch(own, { from, to, cells });
      const path = result || basis !== basisOf(member) ? undefined : this.#otherPart(prints);
      if (result) this.mismatch = `${result.what} ${placeOf(member, result.position)}`;
      else if (path) this.mismatch = `the state ${placeOf(member, position, path)}`;
    }
  }

  #otherPart(prints: Line[3]): Path | undefined {
    if (prints.length === 0) return undefined;
    try {
      const state = comparedIn(this.member);
      return prints.find(([path, hash]) => !mayBeEqual(hash, printAt(state, path)[1]))?.[0];
    } catch {
      return [];
    }
  }
}

function* linesIn(records: readonly string[]): Generator<Line, undefined> {
  for (const record of records) for (const line of record.split('\n')) yield JSON.parse(line) as Line;
}
