/**
 * Tracks the processes that have left a group during a deploy, and may return with the old program. A switch to a new
 * version would lock them out, so the switch waits for them. *Scripts*, short-lived client processes, do not count.
 */
import type { ViewInfo } from '../../../../lib/events.js';
import type { Config } from '../../../../lib/membership/configuration.js';
import { votersOf, votingIn } from '../../../../lib/membership/quorum.js';
import { isCount } from '../../../storage/codec/send-batch.js';
import type { Announcement } from '../../../storage/codec/version-marks.js';
import type { LocalMember } from '../../host/local-member.js';

/** A switch waits so long after a view, and longer for a process that is missing. In milliseconds. */
const calmMillis = { usual: 500, missing: 30_000 };

/** The versions that each node has announced, by its id. */
type Heard = ReadonlyMap<string, Announcement>;

/** A member that has gone, and whose place no joiner has taken. */
interface Absence {
  readonly name: string;
  readonly until: number;
  /** It is awaited while the group has fewer members than this. */
  readonly awaitedBelow: number;
  readonly isVoter: boolean;
  /** False for what seems to be a script, and for a member of an earlier deploy. */
  readonly countsForSize: boolean;
}

/** A member that has joined after this one. */
interface Arrival {
  readonly at: number;
  /** How many members the group had before, with those that were about to return. */
  readonly size: number;
}

/**
 * The member's tracker. Members without versions have one too: only an old process can tell the first new one whether
 * it replaces a process or adds to the group.
 */
export function absencesOf(member: LocalMember): Absences {
  return member.extensions.get(Absences);
}

/** The ids of the nodes with the option `script`. No switch waits for them. */
export function scriptsIn(config: Config | undefined): ReadonlySet<string> {
  return new Set(config?.nodes.filter(({ isScript }) => isScript).map(({ id }) => id));
}

/** Follows the views of one group. */
export class Absences {
  /** The oldest first. */
  #all: Absence[] = [];
  readonly #arrivals = new Map<string, Arrival>();
  /** The members that vote. */
  #voting: readonly string[] = [];
  /** The last view, with and without scripts. */
  #whole: ViewInfo | undefined;
  #view: ViewInfo | undefined;
  #scripts: ReadonlySet<string> = new Set();
  #enteredAt = Infinity;

  /**
   * Takes a view, once. `said` has the announcements as of the view before, and `newest` is this process's newest
   * version.
   */
  enter(whole: ViewInfo, config: Config | undefined, now: number, said: Heard = new Map(), newest = 0): void {
    if (whole === this.#whole) return;
    const scripts = new Set([...this.#scripts, ...scriptsIn(config)]);
    const counts = ({ id }: { readonly id: string }): boolean => !scripts.has(id);
    const left = whole.left.filter(({ member }) => counts(member));
    const view = { ...whole, members: whole.members.filter(counts), joined: whole.joined.filter(counts), left };
    const heard = new Map([...said].filter(([id]) => counts({ id })));
    [this.#whole, this.#scripts] = [whole, new Set(whole.members.flatMap((each) => (counts(each) ? [] : each.id)))];
    const present = new Set(view.members.map(({ id }) => id));
    const voters = config ? votersOf(config) : 0;
    const voting = config ? votingIn(config).filter(({ id }) => present.has(id)) : [];
    for (const { member, cause } of view.left) {
      const isVoter = voters === 0 || this.#voting.includes(member.id);
      const isOutdated = !(heard.get(member.id)?.runs ?? [0]).includes(newest);
      const isMissed = isVoter ? cause !== 'left' || voting.length < voters : isOutdated;
      const awaitedBelow = isMissed ? Infinity : isOutdated ? this.#sizeBeforeDeploy(heard, newest, now) : 0;
      const isScript = member.id === this.#view?.members.at(-1)?.id && this.#isRecent(member.id, now);
      const countsForSize = !isScript && !isOutdated;
      this.#all.push({ name: member.name, until: now + calmMillis.missing, awaitedBelow, isVoter, countsForSize });
    }
    this.#noteArrivals(view, now);
    const strangers = view.joined.filter(({ name }) => !this.#all.some((each) => each.name === name));
    this.#all = this.#all.filter(({ name, until }) => until > now && !view.members.some((each) => each.name === name));
    // a default node name includes the process id, so a restarted process returns under another name
    for (const { id } of strangers) {
      const replaced = this.#all.findLast(({ isVoter }) => isVoter === voting.some((each) => each.id === id));
      this.#all = this.#all.filter((each) => each !== replaced);
    }
    this.#voting = voting.map(({ id }) => id);
    [this.#view, this.#enteredAt] = [view, now];
  }

  #noteArrivals({ members, joined, left, previous }: ViewInfo, now: number): void {
    for (const { member } of left) this.#arrivals.delete(member.id);
    if (previous === null) return this.#arrivals.clear();
    const returning = this.#all.filter(
      ({ name, until, countsForSize }) => until > now && (countsForSize || joined.some((each) => each.name === name)),
    );
    const size = members.length - joined.length + returning.length;
    for (const { id } of joined) this.#arrivals.set(id, { at: now, size });
  }

  #isRecent(node: string, now: number): boolean {
    return now < (this.#arrivals.get(node)?.at ?? -Infinity) + calmMillis.missing;
  }

  /**
   * The group's size before the deploy, as the old processes announce it. If none knows, their own number is a lower
   * bound, not counting recent joiners, which may be scripts.
   */
  #sizeBeforeDeploy(heard: Heard, newest: number, now: number): number {
    const outdated = [...heard].filter(([, { runs }]) => !runs.includes(newest));
    const said = outdated.flatMap(([, { size }]) => (isCount(size) ? size : []));
    return Math.max(outdated.filter(([node]) => !this.#isRecent(node, now)).length, ...said);
  }

  /** The size of the group before this node joined; undefined unless this process was there. */
  sizeBefore(node: string): number | undefined {
    return this.#arrivals.get(node)?.size;
  }

  /** The time from which a switch need not wait for absent processes. */
  dueAt(config: Config | undefined): number {
    const isShort = config !== undefined && votingIn(config).length < votersOf(config);
    const size = this.#view?.members.length ?? 0;
    const awaited = this.#all.flatMap(({ until, awaitedBelow }) => (size < awaitedBelow ? until : []));
    return Math.max(this.#enteredAt + calmMillis[isShort ? 'missing' : 'usual'], ...awaited);
  }
}
