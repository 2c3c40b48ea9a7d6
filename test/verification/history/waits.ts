/**
 * When a majority that runs and can talk may wait: only while it cannot know that it has the latest state. It learns of
 * the end of a process from its goodbye, from a successor on its directory or at its address, or from its system.
 */
import { amnesiaOfDomain } from './amnesia.js';
import type { Conditions, Incarnation, Stretch } from './conditions.js';
import { type Excuse, excuses } from './excuses.js';
import { only } from './facts.js';
import type { Group } from './findings.js';

/** What some machines that run and can talk are able to know at one time. */
export class Majority {
  /** Their processes, and the earlier ones whose directories these have. */
  readonly #memories: readonly Incarnation[];
  /** The other processes since an operator last forced, living or not. */
  readonly #others: readonly Incarnation[];

  constructor(
    private readonly machines: readonly string[],
    private readonly at: number,
    private readonly conditions: Conditions,
    private readonly groups: readonly Group[],
  ) {
    const all = [...conditions.incarnations.values()].filter(({ started }) => started <= at);
    const forced = conditions.forcings.findLast((forcing) => forcing.at <= at)?.at ?? -Infinity;
    this.#memories = all.filter((one) => this.#isHere(one) && conditions.isRemembered(one, at));
    this.#others = all.filter((one) => !this.#memories.includes(one) && one.ended > forced);
  }

  /** Why the group may have had no write since this time; undefined if the machines owe one. */
  excuseFor(group: Group, since: number): Excuse | undefined {
    const { hasVoters } = this.conditions.setup;
    // a write to another group shows that the domain itself does not wait
    if (
      this.#lastWrite((holders) => holders.some((one) => this.#isHere(one))) <=
      since + this.conditions.setup.notice
    ) {
      if (!hasVoters && this.#mayBeOutvoted()) return excuses.noVoters;
      if (hasVoters && this.#awaitsFounding()) return excuses.founding;
      if (hasVoters && this.#lacksVotes()) return this.#whyNoVotes();
      if (hasVoters && this.#lacksVotes(this.#replaced())) return excuses.replaced;
    }
    if (this.#lacksHolder(group)) return excuses.holders;
    return group.isDurable && this.#lacksLog(group) ? excuses.wiped : undefined;
  }

  #isHere({ machine }: Incarnation): boolean {
    return this.machines.includes(machine);
  }

  /** When the last write began, among those to groups on all machines whose holders pass the test. */
  #lastWrite(test: (holders: Incarnation[]) => boolean): number {
    const times = this.groups
      .filter(({ members }) => members === undefined)
      .flatMap(
        ({ writes, holders }) =>
          writes.findLast(({ write, at }) => at <= this.at && test(holders.ever(write, at)))?.asked ?? [],
      );
    return Math.max(...times);
  }

  /** True if the process left in good order, and one of these nodes remembers having heard that. */
  #hasSaidGoodbye(leaver: Incarnation): boolean {
    const { hasStopped, machine, learnt, leaves, ended } = leaver;
    const hasHeard = (one: Incarnation): boolean =>
      (this.conditions.isVoter(one.machine) || this.#hasSeenLeave(one, leaver)) &&
      one.learnt <= leaves &&
      one.leaves > this.at &&
      this.conditions.couldTalk(
        [machine, one.machine],
        Math.max(one.learnt, learnt, leaves - this.conditions.setup.notice),
        ended,
      );
    return hasStopped && learnt <= leaves && ended <= this.at && this.#memories.some(hasHeard);
  }

  /** A goodbye goes to a voter (Q8). Any other node learns of the leave if their domain works, and so decides it. */
  #hasSeenLeave(one: Incarnation, leaver: Incarnation): boolean {
    const { conditions } = this;
    const since = this.#lastWrite((holders) => holders.includes(one) && holders.includes(leaver));
    const staying = [...conditions.incarnations.values()]
      .filter(({ learnt, leaves }) => learnt <= since && leaves > leaver.ended)
      .map(({ machine }) => machine);
    return (
      conditions.votersAmong(staying).length >= conditions.majority &&
      conditions.couldTalk([leaver.machine, ...staying], since, leaver.ended)
    );
  }

  #isKnownEnded(one: Incarnation): boolean {
    const succeeds = (next: Incarnation): boolean =>
      next.machine === one.machine &&
      next.started >= one.ended &&
      (next.port === one.port || next.system === one.system || this.conditions.isRemembered(one, next.started));
    const hasMet = (next: Incarnation): boolean =>
      (this.#isHere(next) && next.ended > this.at) ||
      this.#lastWrite((holders) => holders.includes(next) && holders.some((each) => this.#memories.includes(each))) >
        -Infinity;
    return (
      this.#hasSaidGoodbye(one) || [...this.#memories, ...this.#others].some((next) => succeeds(next) && hasMet(next))
    );
  }

  /** True if too few of these voters have their votes, and the others are not all accounted for. */
  #lacksVotes(replaced?: string): boolean {
    const { conditions, at } = this;
    const stated = conditions.setup.machines.length;
    const voters = conditions.votersAmong(this.machines);
    if (
      voters.filter((machine) => machine !== replaced && conditions.remembers(machine, at)).length >=
      conditions.majority
    )
      return false;
    const since = this.#lastWrite(
      (holders) => conditions.votersAmong(holders.map(({ machine }) => machine)).length >= stated,
    );
    const absent = this.#others.filter(({ machine, ended }) => conditions.isVoter(machine) && ended >= since);
    // only an operator gives up the votes on a disk that may have logs
    const needsAll = voters.length < stated || this.groups.some(({ isDurable }) => isDurable);
    return absent.some((one) => needsAll || !this.#isKnownEnded(one));
  }

  /** True if a voter is missing, and none of those that are here remembers a domain that has had groups (Q13). */
  #awaitsFounding(): boolean {
    const { conditions, machines, at } = this;
    const voters = conditions.votersAmong(machines);
    return voters.length < conditions.setup.machines.length && !voters.some((one) => conditions.remembers(one, at));
  }

  /** The machine here whose twin is away, and has been in the domain at least as lately. */
  #replaced(): string | undefined {
    const twins: readonly string[] = this.conditions.setup.twins ?? [];
    const here = twins.find((machine) => this.machines.includes(machine));
    const away = twins.find((machine) => !this.machines.includes(machine));
    const lastAt = (twin?: string): number =>
      this.#lastWrite((holders) => holders.some(({ machine }) => machine === twin));
    return lastAt(away) > -Infinity && lastAt(away) >= lastAt(here) ? here : undefined;
  }

  #whyNoVotes(): Excuse {
    const { conditions, at } = this;
    const voters = this.#others.filter(({ machine }) => conditions.isVoter(machine));
    if (voters.every((one) => conditions.isRemembered(one, at))) return excuses.unseated;
    return conditions.setup.hasDisks ? excuses.wiped : excuses.votes;
  }

  /** Without voters: true if the nodes that are missing may be half of what the domain has shrunk to. */
  #mayBeOutvoted(): boolean {
    const { conditions, at } = this;
    const lastWriteOf = (one: Incarnation): number => this.#lastWrite((holders) => holders.includes(one));
    // of two histories, the one that has been without a quorum for longer may win
    const times = this.#memories.map(lastWriteOf).filter((time) => time > -Infinity);
    const amnesia = amnesiaOfDomain(this.groups, conditions);
    const areTwo = amnesia?.touches(at, at);
    const since = Math.min(
      this.#lastWrite(() => true),
      ...(areTwo ? times : []),
    );
    const missing = this.#others.filter((one) => one.ended >= since && !this.#hasSaidGoodbye(one));
    const members = this.#memories.filter((one) => lastWriteOf(one) === since);
    const staying = members.filter(({ learnt }) => learnt <= at).map(({ machine }) => machine);
    // a node that hears another history may give way to it, and so give its vote up (J11)
    const hearsOther = ({ awake, carries }: Stretch): boolean =>
      missing.some(
        (one) =>
          awake.get(one.machine) === one &&
          staying.some((machine) => carries(one.machine, machine) && amnesia?.divides([one.machine, machine], at)),
      );
    const isSteady = conditions.couldTalk(staying, since, at) && !conditions.during(since, at).some(hearsOther);
    // nobody here has a vote any more if all that have written have given way
    const writers = this.#memories.filter((one) => lastWriteOf(one) > -Infinity);
    if (writers.length > 0 && writers.every((one) => this.#hasYieldedTo(one, missing, since))) return true;
    return missing.length > 0 && !(isSteady && staying.length > missing.length);
  }

  /** True if the process has given its vote up since this time, when it heard one of those that are missing now (J11). */
  #hasYieldedTo({ process, machine }: Incarnation, missing: readonly Incarnation[], since: number): boolean {
    const hearsOne = ({ awake, carries }: Stretch): boolean =>
      missing.some((one) => awake.get(one.machine) === one && carries(one.machine, machine));
    return this.conditions.givingsWay
      .filter((fact) => fact.process === process && fact.when >= since && fact.when <= this.at)
      .some(({ when }) => this.conditions.during(when, when).some(hearsOne));
  }

  /** True if a process that may be alive, or a disk that is away, may have writes that these machines lack. */
  #lacksHolder(group: Group): boolean {
    const { conditions, at } = this;
    const { members = conditions.machines, holders, isDurable } = group;
    if (!this.machines.some((machine) => members.includes(machine))) return true;
    const absent = this.#others.filter(
      (one) => members.includes(one.machine) && (isDurable ? !this.#isHere(one) : !this.#isKnownEnded(one)),
    );
    const held = group.writes.findLast(
      (wrote) => wrote.at <= at && holders.left(wrote, at).some((one) => this.#isHere(one)),
    );
    if (held === undefined) return absent.length > 0;
    // a domain that has begun anew cannot tell what the old one has decided last, and with whom
    const knowing = this.#memories.filter(({ learnt }) => learnt <= held.at).map(({ machine }) => machine);
    if (conditions.votersAmong(knowing).length < conditions.majority) return absent.length > 0;
    const witnesses = holders.left(held, at).filter((one) => this.#isHere(one));
    // the history that has won waits for its own holders, whatever state the loser had
    const isOfOtherHistory = (one: Incarnation): boolean =>
      group.writes
        .map(({ write }) => holders.ever(write, at))
        .some((all) => all.includes(one) && !witnesses.some((witness) => all.includes(witness)));
    const hasLost = !isDurable && witnesses.every((one) => this.#hasGivenWay(one, held.at));
    if (hasLost && absent.some(isOfOtherHistory)) return true;
    const hasLater = (one: Incarnation): boolean =>
      group.writes.some((wrote) => wrote.at > held.at && wrote.at <= at && holders.ever(wrote.write, at).includes(one));
    const mayHaveOutlasted = (one: Incarnation): boolean =>
      one.ended >= held.asked &&
      witnesses.every((witness) =>
        conditions
          .during(held.asked, Math.min(one.ended, at))
          .some(
            (stretch) => this.#mayBeLeftOut(witness, stretch, group) || this.#mayBeKeptAlone(one, witnesses, stretch),
          ),
      );
    // a proposer needs only its own links to a majority, and leaves out the machines that it cannot talk to
    const mayHaveBeenChosen = (one: Incarnation): boolean =>
      conditions
        .during(held.asked, at)
        .filter(({ awake }) => awake.get(one.machine) === one)
        .flatMap((stretch) => conditions.reaches(stretch))
        .some((reach) => reach.includes(one.machine) && witnesses.every(({ machine }) => !reach.includes(machine)));
    return absent.some((one) => hasLater(one) || mayHaveOutlasted(one) || mayHaveBeenChosen(one));
  }

  /** True if the process has set a state aside since this time, because its history has lost against another (J9). */
  #hasGivenWay({ process }: Incarnation, since: number): boolean {
    return this.groups
      .flatMap(({ facts }) => only(facts, 'setAside'))
      .some((fact) => fact.process === process && fact.at > since && fact.at <= this.at);
  }

  /** True if the group may have had a view without this member in that time. */
  #mayBeLeftOut({ machine, leaves, hasStopped }: Incarnation, stretch: Stretch, { members }: Group): boolean {
    // only stated voters keep a majority in each view while they stop (Q4), and only in a group on all machines
    const mayShrink = members !== undefined || (hasStopped && !this.conditions.setup.hasVoters);
    if (mayShrink && leaves <= stretch.from) return true;
    return this.conditions.majorities(stretch).some((machines) => !machines.includes(machine));
  }

  /**
   * True if all witnesses have ended, and a successor hears the survivor. With a majority in reach, its recovery round
   * may keep that one alone.
   */
  #mayBeKeptAlone(
    survivor: Incarnation,
    witnesses: readonly Incarnation[],
    { from, to, awake, carries }: Stretch,
  ): boolean {
    const { conditions } = this;
    const reach = conditions.partOf(survivor.machine, from, to + conditions.setup.notice);
    return (
      conditions.votersAmong(reach).length >= conditions.majority &&
      awake.get(survivor.machine) === survivor &&
      witnesses.every(({ ended }) => ended <= from) &&
      witnesses.some(({ machine }) => awake.has(machine) && carries(survivor.machine, machine))
    );
  }

  /** True if a wipe may have taken the longest log. A wiped disk looks like a wrong directory. */
  #lacksLog({ members, writes, holders }: Group): boolean {
    const { conditions, at } = this;
    const last = writes.findLast((wrote) => wrote.at <= at);
    const since = Math.max(
      last?.asked ?? -Infinity,
      conditions.forcings.findLast((each) => each.at <= at)?.at ?? -Infinity,
    );
    const isWiped = (members ?? conditions.machines).some((machine) => conditions.wasWiped(machine, since, at));
    return isWiped && (!last || members !== undefined || holders.left(last, at).length === 0);
  }
}
