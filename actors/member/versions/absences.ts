/** Which processes may be about to return with the old program. A switch would shut them out, so it waits for them. */
import type { ViewInfo } from '../../../lib/events.js';
import type { Config } from '../../../lib/membership/configuration.js';
import { votersOf, votingIn } from '../../../lib/membership/quorum.js';

/** A switch waits so long after a view, and longer for a process that is missing. In milliseconds. */
const calmMillis = { usual: 500, missing: 30_000 };

/** A member that has gone, and whose place no joiner has taken. */
interface Absence {
  readonly name: string;
  readonly until: number;
  readonly isAwaited: boolean;
  readonly isVoter: boolean;
}

/** Follows the views of one group. */
export class Absences {
  /** The oldest first. */
  #all: Absence[] = [];
  /** The members that vote. */
  #voting: readonly string[] = [];
  #enteredAt = Infinity;

  /** Takes a view. `isOutdated` is true for a node that has lacked the newest version. */
  enter(view: ViewInfo, config: Config | undefined, now: number, isOutdated: (node: string) => boolean): void {
    const voters = config ? votersOf(config) : 0;
    const voting = config ? votingIn(config).filter(({ id }) => view.members.some((each) => each.id === id)) : [];
    for (const { member, cause } of view.left) {
      const isVoter = voters === 0 || this.#voting.includes(member.id);
      const isAwaited = isVoter ? cause !== 'left' || voting.length < voters : isOutdated(member.id);
      this.#all.push({ name: member.name, until: now + calmMillis.missing, isAwaited, isVoter });
    }
    const strangers = view.joined.filter(({ name }) => !this.#all.some((each) => each.name === name));
    this.#all = this.#all.filter(({ name, until }) => until > now && !view.members.some((each) => each.name === name));
    // a default name has the process id, so a process returns under another
    for (const { id } of strangers) {
      const replaced = this.#all.findLast(({ isVoter }) => isVoter === voting.some((each) => each.id === id));
      this.#all = this.#all.filter((each) => each !== replaced);
    }
    this.#voting = voting.map(({ id }) => id);
    this.#enteredAt = now;
  }

  /** From when on a switch need not wait. */
  dueAt(config: Config | undefined): number {
    const isShort = config !== undefined && votingIn(config).length < votersOf(config);
    const awaited = this.#all.flatMap(({ until, isAwaited }) => (isAwaited ? until : []));
    return Math.max(this.#enteredAt + calmMillis[isShort ? 'missing' : 'usual'], ...awaited);
  }
}
