/**
 * Voters that all remember nothing, and reach nobody who does, cannot tell their situation from a first start. So they
 * begin a second history. Without `voters`, any one node does. This file finds the times in which two histories may exist,
 * and tells to which a result belongs.
 */
import type { Conditions, Incarnation, Stretch } from './conditions.js';
import { type Fact, only } from './facts.js';
import type { Group } from './findings.js';

/** What a caller was told about a group's state. */
export type Result = Fact<'wrote' | 'read' | 'leased'>;

/** It begins with such nodes, and ends when all members write to one history again. */
interface Episode {
  readonly from: number;
  readonly to: number;
  /** The origin of that history. */
  readonly winner?: string | undefined;
}

function isAmnesic({ from, to, awake, carries }: Stretch, conditions: Conditions): boolean {
  const { hasVoters, notice } = conditions.setup;
  const knowing = conditions.machines.filter((machine) => conditions.remembers(machine, from));
  // without a stated size, nodes do not listen for a while before they begin
  const lately = hasVoters ? [{ carries }] : conditions.during(from - notice, from);
  const isLinked = (one: string, other: string): boolean =>
    lately.every((stretch) => stretch.carries(one, other) && stretch.carries(other, one));
  const hearsOne = (machine: string): boolean => knowing.some((other) => awake.has(other) && isLinked(machine, other));
  const blank = [...awake.keys()].filter((machine) => !knowing.includes(machine) && !hearsOne(machine));
  if (to <= from || blank.length === 0) return false;
  if (!hasVoters) return knowing.length > 0 || !conditions.couldTalk(blank, from, to);
  return knowing.length > 0 && conditions.votersAmong(blank).length >= conditions.setup.machines.length;
}

/** The writes that the replica of a result's process shows at that time, the oldest first. */
function stateOf(shows: readonly Fact<'shows'>[], { process, at }: Result): string[] {
  const state = new Set<string>();
  for (const { gained, lost } of shows.filter((one) => one.process === process && one.at <= at)) {
    for (const write of lost) state.delete(write);
    for (const write of gained) state.add(write);
  }
  return [...state];
}

/** The second histories of one group. */
export class Amnesia {
  readonly #episodes: readonly Episode[];
  /** The *origin* of a result is the first write of its state. All states of one history have the same. */
  readonly #origins = new Map<Result, string | undefined>();
  /** Each time that a replica has taken up a history. */
  readonly #entries: Fact<'shows'>[] = [];

  constructor(
    private readonly group: Group,
    private readonly conditions: Conditions,
  ) {
    const firsts = new Map<string, string | undefined>();
    for (const fact of group.facts) {
      const first = firsts.get(fact.process);
      if (fact.kind === 'shows' && (first === undefined || fact.lost.includes(first))) {
        firsts.set(fact.process, fact.gained[0]);
        this.#entries.push(fact);
      }
      if ('asked' in fact) this.#origins.set(fact, fact.saw && !('about' in fact) ? fact.saw[0] : first);
    }
    this.#episodes = conditions.stretches
      .filter((stretch) => isAmnesic(stretch, conditions))
      .map(({ from, to }) => ({ from, ...this.#meetingAfter(to) }));
  }

  #meetingAfter(since: number): Omit<Episode, 'from'> {
    const { conditions, group } = this;
    for (const stretch of conditions.stretches.filter((each) => each.from >= since && conditions.isWhole(each))) {
      const members = [...stretch.awake.values()].filter(({ machine }) => group.members?.includes(machine) ?? true);
      const latest = new Map<string, string | undefined>();
      for (const wrote of group.writes.filter(({ asked, at }) => asked >= stretch.from && at <= stretch.to)) {
        const winner = this.#origins.get(wrote);
        latest.set(wrote.process, winner);
        if (members.every(({ process }) => latest.get(process) === winner)) return { to: wrote.at, winner };
      }
    }
    return { to: Infinity };
  }

  /** True if two histories may have existed at some moment of this time. */
  touches(from: number, to: number): boolean {
    return this.#episodes.some((episode) => episode.from <= to && episode.to >= from);
  }

  /** True if a second history explains why a result lacks a write. `holders` still have the write at that time. */
  explains(write: string, told: Result, result: Result, holders: readonly Incarnation[]): boolean {
    return (
      this.#differInOrigin(told, result) ||
      this.#beginsFromVoter(holders, told.at, result.at) ||
      this.#isGivenUp(write, holders, told.at, result)
    );
  }

  /** True if the two results belong to different histories, which have not met yet, or of which the earlier has lost. */
  #differInOrigin(earlier: Result, later: Result): boolean {
    const origin = this.#origins.get(earlier);
    if (origin === this.#origins.get(later)) return false;
    return this.#episodes.some(
      ({ from, to, winner }) => from <= later.at && earlier.asked <= to && (later.asked <= to || origin !== winner),
    );
  }

  /**
   * True if all voters have met in this time, most of them without memory, and the rest had never heard of these holders.
   * They then go on from the state of the rest.
   */
  #beginsFromVoter(holders: readonly Incarnation[], from: number, to: number): boolean {
    const { conditions, group } = this;
    const knows = (machine: string, at: number): boolean =>
      holders.some((holder) => holder.machine === machine) ||
      group.writes.some(
        ({ write, asked }) =>
          holders.some(({ learnt }) => learnt < asked) &&
          group.holders.ever(write, at).some((one) => one.machine === machine && conditions.isRemembered(one, at)),
      );
    return conditions.during(from, to).some((stretch) =>
      conditions.majorities(stretch).some((machines) => {
        const voters = conditions.votersAmong(machines);
        const blank = voters.filter((machine) => !conditions.remembers(machine, stretch.from));
        const areAllThere = voters.length >= conditions.setup.machines.length && blank.length < voters.length;
        return areAllThere && blank.length >= conditions.majority && !machines.some((one) => knows(one, stretch.from));
      }),
    );
  }

  /**
   * True if the write has lost with its history: before the histories have met, each holder sets it aside or ends.
   * The result is of the history that wins, which may go on from any older state, even from one of the loser.
   */
  #isGivenUp(write: string, holders: readonly Incarnation[], told: number, result: Result): boolean {
    const { process, at } = result;
    const { facts, isDurable } = this.group;
    if (isDurable) return false;
    const asides = only(facts, 'setAside');
    const setsAside = (who: string, from: number, to: number): boolean =>
      asides.some((one) => one.process === who && one.at >= from && one.at <= to && one.writes.includes(write));
    return this.#episodes.some(({ from, to }) => {
      const isOfLoser = holders.some((holder) => holder.process === process)
        ? !setsAside(process, from, at)
        : asides.some((one) => one.process === process && one.at > at && one.at <= to);
      if (told > to || at < from || isOfLoser || this.#losesWith(write, result, { from, to })) return false;
      const givesUp = (holder: Incarnation): boolean =>
        setsAside(holder.process, from, to) || (told <= from && holder.leaves < to && !holder.isRefused);
      const hasReturned = facts.some(
        (fact) => fact.kind === 'shows' && fact.at > Math.max(from, told) && fact.gained.includes(write),
      );
      return !hasReturned && holders.every(givesUp);
    });
  }

  /**
   * True if a replica gives up both the write and the result's last one for another history: they were of one history.
   * A write from before the episode proves nothing, since both histories may have it.
   */
  #losesWith(write: string, result: Result, { from, to }: Episode): boolean {
    const shows = only(this.group.facts, 'shows');
    const last = (('about' in result ? undefined : result.saw) ?? stateOf(shows, result)).at(-1);
    if (last === undefined || this.group.holders.ever(last, from).length > 0) return false;
    return shows
      .filter(({ at, gained }) => at > result.at && at <= to && gained.length > 0)
      .some(({ lost }) => lost.includes(write) && lost.includes(last));
  }

  /** True if these machines belong to different histories at this time, and no history has a majority among them. */
  divides(machines: readonly string[], at: number): boolean {
    const { conditions } = this;
    const originOf = (machine: string): string | string[] => {
      const entry = this.#entries.findLast((each) => {
        const one = conditions.incarnationOf(each.process);
        return each.at <= at && one.machine === machine && conditions.isRemembered(one, at);
      });
      return entry?.gained[0] ?? [];
    };
    const votes = conditions.votersAmong(machines).flatMap(originOf);
    const isOfMost = (origin: string): boolean => votes.filter((each) => each === origin).length >= conditions.majority;
    return this.touches(at, at) && new Set(machines.flatMap(originOf)).size > 1 && !votes.some(isOfMost);
  }
}

/** The second histories of the domain. Only a group on all machines shows when they have met. */
export function amnesiaOfDomain(groups: readonly Group[], conditions: Conditions): Amnesia | undefined {
  const everywhere = groups.find(({ members }) => members === undefined);
  return everywhere && new Amnesia(everywhere, conditions);
}
