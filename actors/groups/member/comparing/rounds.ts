/**
 * Detects diverged replicas in the background (rule U4). It changes no state, and its messages travel out of band,
 * outside the total order.
 *
 * The oldest member leads *rounds* while the group changes. Its *plan* names some parts of the state, and a time on the
 * group's clock. Each member stops before its first message from that time on, or when none comes. It then reports the
 * fingerprints of those parts, and the hashes of its replies, sends and timers since the last round. The parts are
 * those that have probably changed, and the next ones of a sweep through the whole state.
 */
import { doubled } from '../../../../lib/backoff.js';
import type { GroupItem, ViewInfo } from '../../../../lib/events.js';
import { incarnationOf, nameOf, type NodeId } from '../../../../lib/ids.js';
import { isSettled } from '../../../../lib/member-phase.js';
import { mayBeEqual, type Path, type Print, printAt, printsOf } from '../../../storage/codec/fingerprint.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { firstMismatch, Results } from '../../queues/results.js';
import { BackgroundCheck } from '../../host/background-check.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';
import { printOfWhole } from './full-fingerprint.js';
import { type Message, messageIn, type Plan, type Report } from './messages.js';
import { allowancesOf, basisOf, comparedIn, hintsOf, isOpaque, placeOf } from './recording.js';

/** The time between a plan and its stop, in milliseconds. It doubles while members stop at different positions. */
const leadMillis = { least: 50, most: 1600 };
/** After its own report the leader waits for so many steps of its check. */
const stepsMax = 100;
/**
 * The user's `snapshot` may be costly. The pause between two calls is at least `millis`, and `factor` times the last
 * round.
 */
const snapshotRest = { millis: 10_000, factor: 50 };

/** The leader of the rounds, if this member has that role in its present view. */
function leaderOf({ extensions, replica }: LocalMember): Leader | undefined {
  const leader = extensions.find(Leader);
  return leader?.view === replica.viewInfo ? leader : undefined;
}

function peersOf({ replica }: LocalMember): NodeId[] {
  return (replica.viewInfo?.members ?? []).map(({ id }) => id);
}

/** Called when a member has taken a view. A difference stays known while both replicas stay. */
export function beginRounds(member: LocalMember, view: ViewInfo): void {
  const { comparing } = member.replica;
  const peers = member.props.isCompared ? peersOf(member) : [];
  comparing.stop = undefined;
  if (member.props.isCompared && member.isDurable) comparing.forLog ??= new Results(view.position);
  comparing.forPeers = peers.length > 1 ? new Results(view.position) : undefined;
  for (const { member: left } of view.left) comparing.differences?.delete(left.id);
  if (comparing.forPeers && peers[0] === member.host.incarnation.id)
    member.extensions.set(Leader, new Leader(member, view));
  else member.extensions.delete(Leader);
}

/** Called after each batch. */
export function requestRound(member: LocalMember): void {
  leaderOf(member)?.request();
}

function post(member: LocalMember, to: NodeId, view: number, message: Message): void {
  const { host, group } = member;
  if (to === host.incarnation.id) take(member, to, view, message);
  else tell(host, { kind: 'out-of-band', group, to, view, payload: Buffer.from(JSON.stringify(message)) });
}

/** Takes a message of another member, outside the mailbox. */
export function takeOutOfBand(member: LocalMember, { from, view, payload }: GroupItem & { kind: 'out-of-band' }): void {
  try {
    take(member, from, view, messageIn(payload));
  } catch (error) {
    noteOf(member, 'warn', 'comparing', `'${member.group}' cannot compare with ${from}: ${summaryOf(error)}`);
  }
}

function take(member: LocalMember, from: NodeId, view: number, message: Message): void {
  const { viewInfo, comparing } = member.replica;
  const isInView = viewInfo?.id === view && isSettled(member);
  if ('plan' in message) {
    const answer = (report: Report): void => post(member, from, view, { report });
    const { round } = message.plan;
    if (isInView && comparing.forPeers) stopFor(member, message.plan, comparing.forPeers, answer);
    else answer({ round, ...(isInView && { results: new Results(0).take(0) }) });
  } else if (!isInView) return;
  else if ('report' in message) leaderOf(member)?.take(from, message.report);
  else noteDifference(member, from, message.differs);
}

function stopFor(member: LocalMember, plan: Plan, own: Results, answer: (report: Report) => void): void {
  const { replica, host } = member;
  const { comparing } = replica;
  const { round, time, lead } = plan;
  const run = (): void => {
    comparing.stop = undefined;
    const results = own.take(replica.position);
    hashesOf(member, plan).then(
      (hashes) => answer({ round, results, hashes }),
      () => answer({ round, results }),
    );
  };
  const stop = (comparing.stop = { time, run });
  const poll = (position: number): void => {
    if (comparing.stop !== stop || member.replica !== replica || !isSettled(member)) return;
    if (member.batch.state === 'none' && position === replica.position) run();
    else host.runtime.after(lead, poll.bind(undefined, replica.position), 'background');
  };
  poll(-1);
}

async function hashesOf(member: LocalMember, { basis, paths, isWhole }: Plan): Promise<number[]> {
  if (basis !== basisOf(member)) return [];
  if (isWhole) return [await printOfWhole(member)];
  const state = comparedIn(member);
  return paths.map((path) => printAt(state, path)[1]);
}

/** Notes and logs that this replica differs from another. `where` says in what. */
export function noteDifference(member: LocalMember, other: NodeId, where: string): void {
  const { replica, group, host } = member;
  const { id } = host.incarnation;
  const differences = (replica.comparing.differences ??= new Map());
  if (differences.has(other)) return;
  const why = `the replicas of '${group}' at ${[nameOf(id), nameOf(other)].sort().join(' and ')} differ in ${where}`;
  // only the newer process reports itself as not ready, so that the service stays available
  differences.set(other, { why, isNewer: incarnationOf(id) > incarnationOf(other) });
  const name = host.shards.routes.get(group)?.address.name ?? group;
  const advice =
    'Suspect a changed function or initial state first: give the actor version and previous. Or the function depends on ' +
    `more than state, message and context. Then run nact-groups repair ${name}. If they differ on purpose, say compare: false`;
  host.notes.note('error', `differ ${name}`, `${why}. ${advice}`, { group });
}

/** The oldest member's part, for one view. */
class Leader {
  readonly #check: BackgroundCheck;
  readonly #reports = new Map<NodeId, Report>();
  #round = 0;
  #lead = leadMillis.least;
  /** The parts that are still to be compared, and the rest of the sweep. */
  #prints: Print[] = [];
  #sweep: Iterator<Print, void> | undefined;
  /** The positions at which the last round and the last sweep have begun. */
  #roundFrom = 0;
  #sweepFrom = 0;
  /** A path at which the raw states of an actor with a `snapshot` differ, and when `snapshot` may be called again. */
  #suspect: Path | undefined;
  #restUntil = 0;

  constructor(
    private readonly member: LocalMember,
    readonly view: ViewInfo,
  ) {
    this.#check = new BackgroundCheck(member.host, () => this.#steps());
  }

  request(): void {
    if (this.#isDue || this.#suspect) this.#check.request();
  }

  get #isDue(): boolean {
    return this.#sweep !== undefined || this.#prints.length > 0 || this.member.replica.position > this.#sweepFrom;
  }

  take(from: NodeId, report: Report): void {
    if (report.round === this.#round) this.#reports.set(from, report);
  }

  /** True once the view is ending. A member that is not in the next view may order the last messages differently. */
  get #isOver(): boolean {
    const { member, view } = this;
    const decided = member.host.incarnation.core?.domain?.groups.get(member.group)?.view;
    return member.replica.viewInfo !== view || decided !== view.id || !isSettled(member);
  }

  *#steps(): Generator<void, void> {
    if (this.#isOver) return;
    const { member, view } = this;
    const { replica, host } = member;
    const [peers, began] = [peersOf(member), host.runtime.now()];
    const suspect = began >= this.#restUntil ? this.#suspect : undefined;
    if (!suspect && !this.#isDue) return this.request();
    if (!suspect && this.#prints.length === 0) this.#choose();
    const [paths, isWhole] = suspect ? [[suspect], true] : [this.#prints.map(([path]) => path), false];
    const lead = this.#lead;
    const plan = { round: ++this.#round, time: replica.time + lead, lead, basis: basisOf(member), paths, isWhole };
    this.#roundFrom = replica.position;
    this.#reports.clear();
    for (const peer of peers) post(member, peer, view.id, { plan });
    for (let step = 0; this.#reports.size < peers.length && step < stepsMax && !this.#isOver; yield)
      if (this.#reports.has(host.incarnation.id)) step++;
    if (this.#isOver) return;
    const compared = peers.slice(1).map((peer) => this.#compare(peer, plan));
    const isDone = !compared.includes(false);
    const now = host.runtime.now();
    if (isWhole) this.#restUntil = now + Math.max(snapshotRest.millis, snapshotRest.factor * (now - began));
    if (isDone && isWhole) this.#suspect = undefined;
    else if (isDone) this.#prints = [];
    this.#lead = isDone ? Math.max(leadMillis.least, 0.9 * this.#lead) : doubled(this.#lead, leadMillis.most);
    this.request();
  }

  #choose(): void {
    const { member } = this;
    const { host, replica } = member;
    if (!this.#sweep) this.#sweepFrom = replica.position;
    try {
      const state = comparedIn(member);
      const allowance = allowancesOf(host).forPeers;
      allowance.draw(printsOf(state, hintsOf(member, this.#roundFrom)), this.#prints, [50, 2000]);
      if (allowance.draw((this.#sweep ??= printsOf(state)), this.#prints, [200, 20_000])) this.#sweep = undefined;
    } catch {
      // a getter has thrown, which transfer/state-checks.ts reports
      this.#sweep = undefined;
    }
  }

  /** False if the parts have to be compared again. */
  #compare(peer: NodeId, { paths, isWhole }: Plan): boolean {
    const { member, view } = this;
    const [own, other] = [this.#reports.get(member.host.incarnation.id), this.#reports.get(peer)];
    if (!own?.results || !other?.results) return false;
    const position = own.results.to;
    const isAligned = position === other.results.to;
    const differs = (hash: number, i: number): boolean => !mayBeEqual(hash, other.hashes?.[i] ?? hash);
    let path = isAligned ? paths[own.hashes?.findIndex(differs) ?? -1] : undefined;
    if (path && !isWhole && isOpaque(member)) [this.#suspect, path] = [path, undefined];
    const result = firstMismatch(own.results, other.results);
    const where = result
      ? `${result.what} ${placeOf(member, result.position)}`
      : path && `the state ${placeOf(member, position, path)}`;
    const repaired = member.replica.comparing.repairs?.at(-1)?.position ?? 0;
    if (where !== undefined && (result?.position ?? position) > repaired) {
      noteDifference(member, peer, where);
      post(member, peer, view.id, { differs: where });
    }
    return isAligned || !other.hashes;
  }
}
