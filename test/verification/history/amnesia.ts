/**
 * A majority that remembers nothing, and reaches nobody who does, cannot tell its situation from a first start. So it
 * begins a second history. This file finds the times in which two may exist, and tells to which a result belongs.
 */
import type { Conditions, Incarnation, Stretch } from './conditions.js';
import { type Fact, only } from './facts.js';
import type { Group } from './findings.js';

/** What a caller was told about a group's state. */
export type Result = Fact<'wrote' | 'read' | 'leased'>;

/** It begins with such a majority, and ends when all members write to one history again. */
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
  const blank = new Map([...awake].filter(([machine]) => !knowing.includes(machine) && !hearsOne(machine)));
  return to > from && knowing.length > 0 && conditions.majorities({ from, to, awake: blank, carries }).length > 0;
}

/** A process that the domain has refused does not count: the domain cannot get rid of a holder in that way. */
function endsBefore({ leaves, isRefused }: Incarnation, at: number): boolean {
  return leaves < at && !isRefused;
}

/** The writes of a replica after a change. Reuses the list if the replica has lost nothing. */
function changed(state: string[], { gained, lost }: Fact<'shows'>): string[] {
  const gone = new Set(lost);
  const kept = gone.size > 0 ? state.filter((write) => !gone.has(write)) : state;
  for (const write of gained) kept.push(write);
  return kept;
}

/** The second histories of one group. */
export class Amnesia {
  readonly #episodes: readonly Episode[];
  /** The *origin* of a result is the first write of its state. All states of one history have the same. */
  readonly #origins = new Map<Result, string | undefined>();
  /** The last write of a result's state. */
  readonly #tips = new Map<Result, string | undefined>();
  /** Each time that a replica has taken up a history. */
  readonly #entries: Fact<'shows'>[] = [];

  constructor(
    private readonly group: Group,
    private readonly conditions: Conditions,
  ) {
    const firsts = new Map<string, string | undefined>();
    const states = new Map<string, string[]>();
    for (const fact of group.facts) {
      const first = firsts.get(fact.process);
      const state = states.get(fact.process) ?? [];
      if (fact.kind === 'shows') states.set(fact.process, changed(state, fact));
      if (fact.kind === 'shows' && (first === undefined || fact.lost.includes(first))) {
        firsts.set(fact.process, fact.gained[0]);
        this.#entries.push(fact);
      }
      if (!('asked' in fact)) continue;
      const saw = 'about' in fact ? undefined : fact.saw;
      this.#origins.set(fact, saw ? saw[0] : first);
      this.#tips.set(fact, (saw ?? state).at(-1));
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
    if (this.group.isDurable) return false;
    const { process, at } = result;
    return this.#episodes.some(({ from, to }) => {
      if (told > to || at < from) return false;
      const setsAside = (who: string, until: number): boolean =>
        this.#asides(from, until).some((one) => one.process === who && one.writes.includes(write));
      const isOfLoser = holders.some((holder) => holder.process === process)
        ? !setsAside(process, at)
        : this.#asides(at, to).some((one) => one.process === process && one.at > at);
      if (isOfLoser || this.#losesLater(result, to)) return false;
      const givesUp = (holder: Incarnation): boolean =>
        setsAside(holder.process, to) || (told <= from && endsBefore(holder, to));
      return holders.every(givesUp) && !this.#returns(write, Math.max(from, told));
    });
  }

  /** True if the last write of this result is set aside by this time, and neither stays anywhere nor returns. */
  #losesLater(result: Result, to: number): boolean {
    const tip = this.#tips.get(result);
    if (tip === undefined) return false;
    const asides = this.#asides(result.at, to).filter(({ writes }) => writes.includes(tip));
    const [first] = asides;
    if (first === undefined || this.#returns(tip, first.at)) return false;
    return this.group.holders
      .ever(tip, first.at)
      .every((holder) => asides.some((one) => one.process === holder.process) || endsBefore(holder, to));
  }

  #asides(from: number, to: number): Fact<'setAside'>[] {
    return only(this.group.facts, 'setAside').filter(({ at }) => at >= from && at <= to);
  }

  #returns(write: string, after: number): boolean {
    return this.group.facts.some((fact) => fact.kind === 'shows' && fact.at > after && fact.gained.includes(write));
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
