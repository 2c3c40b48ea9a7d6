/**
 * One domain has one history. These properties say so for all its processes and over the whole run, from the
 * {@link Fact}s alone.
 *
 * - `ONE-WRITER`: of two confirmed writes, one sees the other: the later one, if it began after the earlier was confirmed.
 * - `KEPT`: a confirmed write is in every confirmed result that began later.
 * - `LATEST`: a read under a lease sees each write that was confirmed, or seen by such a read, before it began.
 * - `ONE-HOLDER`: a lock has one holder, and its fence rises. Only a holder that was frozen or cut off may be told late.
 * - `RESUMES`: a majority of the machines that runs and can talk confirms writes within the bound.
 * - `MINORITY`: with a stated number of voters, a part without a majority confirms nothing, once it could notice.
 *
 * The first three excuse a write if every process and disk that held it is gone, or if an operator has forced.
 */
import { Conditions, type Incarnation, type Stretch } from './conditions.js';
import { type Fact, type GroupSetup, only, type Setup } from './facts.js';
import { Holders } from './holders.js';

/** The names of the properties. */
export const properties = ['ONE-WRITER', 'KEPT', 'LATEST', 'ONE-HOLDER', 'RESUMES', 'MINORITY'] as const;

/** A broken property. */
export interface Violation {
  readonly property: (typeof properties)[number];
  readonly at: number;
  readonly detail: string;
  /**
   * True if machines had lost all their memory, by a restart without a disk or by a wipe, and could not ask those that
   * had not, or if a wipe took a group's only copy. They cannot know then whether to wait or to go on, so a design
   * has to give up one of the two.
   */
  readonly isAfterAmnesia: boolean;
}

type Finding = Omit<Violation, 'isAfterAmnesia'> & Partial<Violation>;

/** A group with its facts. */
interface Group extends GroupSetup {
  readonly facts: readonly Fact<'shows' | 'wrote' | 'read'>[];
  readonly writes: readonly Fact<'wrote'>[];
  readonly holders: Holders;
}

/** All violations, in the order of their times. Facts with equal times count in the order in which they are given. */
export function violationsIn(given: readonly Fact[], setup: Setup): Violation[] {
  const facts = [...given].sort((one, other) => one.at - other.at);
  const conditions = new Conditions(facts, setup);
  const forcings = only(facts, 'forced');
  const told = only(facts, 'shows', 'wrote', 'read');
  const stray = told.find(({ group }) => !setup.groups.some(({ name }) => name === group));
  if (stray) throw new Error(`the setup lacks the group '${stray.group}'`);
  const groups = setup.groups.map((group): Group => {
    const own = told.filter((fact) => fact.group === group.name);
    return { ...group, facts: own, writes: only(own, 'wrote'), holders: new Holders(own, conditions, group.isDurable) };
  });
  const findings = [
    ...groups.flatMap((group) => [...oneHistory(group, forcings), ...resumes(group, conditions)]),
    ...groups.flatMap((group) => [...latest(group, only(facts, 'wrote', 'leased'), forcings)]),
    ...oneHolder(facts, conditions),
    ...minority(facts, conditions),
  ];
  const amnesia = conditions.firstAmnesia();
  return findings
    .map((finding) => ({ ...finding, isAfterAmnesia: finding.isAfterAmnesia === true || finding.at >= amnesia }))
    .sort((one, other) => one.at - other.at);
}

const time = (at: number): string => `${(at / 1000).toFixed(3)} s`;
const namesOf = (incarnations: readonly Incarnation[]): string => incarnations.map(({ process }) => process).join(', ');

// ONE-WRITER and KEPT ---------------------------------------------------------------------------------------------

/** Each confirmed result, with the writes that were confirmed before it and that it lacks. */
function* resultsOf({ facts }: Group): Iterable<[Fact<'wrote' | 'read'>, Fact<'wrote'>[]]> {
  const confirmed = new Map<string, Fact<'wrote'>>();
  const replicas = new Map<string, { has: Set<string>; lacks: Map<string, Fact<'wrote'>> }>();
  for (const fact of facts) {
    if (fact.kind === 'shows') {
      const replica = replicas.get(fact.process) ?? { has: new Set(), lacks: new Map(confirmed) };
      replicas.set(fact.process, replica);
      for (const write of fact.gained) replica.has.add(write);
      for (const write of fact.gained) replica.lacks.delete(write);
      for (const write of fact.lost) {
        const wrote = confirmed.get(write);
        replica.has.delete(write);
        if (wrote) replica.lacks.set(write, wrote);
      }
      continue;
    }
    const saw = fact.saw && new Set(fact.saw);
    if (saw) yield [fact, [...confirmed.values()].filter(({ write }) => !saw.has(write))];
    else yield [fact, [...(replicas.get(fact.process)?.lacks.values() ?? [])]];
    if (fact.kind === 'read') continue;
    confirmed.set(fact.write, fact);
    for (const { has, lacks } of replicas.values()) if (!has.has(fact.write)) lacks.set(fact.write, fact);
  }
}

/** Reports each write once for each property. */
function* oneHistory(group: Group, forcings: readonly Fact<'forced'>[]): Iterable<Finding> {
  const { holders, name } = group;
  const [lost, passed] = [new Set<string>(), new Set<string>()];
  const isOwed = (wrote: Fact<'wrote'>, at: number): boolean =>
    holders.left(wrote, at).length > 0 && !forcings.some((forced) => forced.at >= wrote.asked && forced.at <= at);
  const mayHaveSeen = ({ saw, process, at }: Fact<'wrote'>, write: string): boolean => {
    const showed = (what: string): boolean =>
      holders.ever(what, at).some((incarnation) => incarnation.process === process);
    if (saw) return saw.includes(write);
    return showed(write) || !group.facts.some((fact) => fact.kind === 'shows' && fact.process === process);
  };
  for (const [result, lacking] of resultsOf(group)) {
    const { at, process } = result;
    for (const wrote of lacking) {
      const isNew = !lost.has(wrote.write) || (result.kind === 'wrote' && !passed.has(wrote.write));
      if (!isNew || !isOwed(wrote, at)) continue;
      const isLater = result.asked > wrote.at;
      const what = `${wrote.write} of '${name}', which was confirmed to ${wrote.process} at ${time(wrote.at)}`;
      if (isLater && !lost.has(wrote.write)) {
        lost.add(wrote.write);
        const left = namesOf(holders.left(wrote, at));
        yield { property: 'KEPT', at, detail: `a result at ${process} lacks ${what}; not gone: ${left}` };
      }
      if (result.kind === 'read' || passed.has(wrote.write)) continue;
      if (!isLater && (mayHaveSeen(wrote, result.write) || !isOwed(result, at))) continue;
      passed.add(wrote.write);
      yield { property: 'ONE-WRITER', at, detail: `${process} has ${result.write} confirmed without ${what}` };
    }
  }
}

// LATEST ----------------------------------------------------------------------------------------------------------

/** Reports each write once. */
function* latest(
  { name, holders }: Group,
  facts: readonly Fact<'wrote' | 'leased'>[],
  forcings: readonly Fact<'forced'>[],
): Iterable<Finding> {
  /** By write: the first read that saw it, and its confirmation. */
  const known = new Map<string, { leased?: Fact<'leased'>; wrote?: Fact<'wrote'> }>();
  const reported = new Set<string>();
  for (const fact of facts.filter(({ group }) => group === name)) {
    const { at, asked, process } = fact;
    if (fact.kind === 'wrote') {
      known.set(fact.write, { ...known.get(fact.write), wrote: fact });
      continue;
    }
    const saw = new Set(fact.saw);
    for (const write of fact.about === undefined ? known.keys() : [fact.about]) {
      if (saw.has(write) || reported.has(write)) continue;
      const { wrote, leased } = known.get(write) ?? {};
      const told = [wrote, leased].find((each) => each && each.at < asked);
      if (!told || forcings.some((forced) => forced.at >= told.asked && forced.at <= at)) continue;
      // a write that was only read need not be on any disk
      const left = told.kind === 'wrote' ? holders.left(told, at) : holders.running(write, at);
      if (left.length === 0) continue;
      reported.add(write);
      const how = `${told.kind === 'wrote' ? 'confirmed to' : 'read by'} ${told.process} at ${time(told.at)}`;
      const detail = `a read of ${process} from ${time(asked)} lacks ${write} of '${name}', which was ${how}`;
      yield { property: 'LATEST', at, detail };
    }
    for (const write of saw) if (!known.has(write)) known.set(write, { leased: fact });
  }
}

// ONE-HOLDER ------------------------------------------------------------------------------------------------------

/** A grant, and the time at which its holder knew that it was over. */
type Hold = Fact<'granted'> & { until: number };

function holdsIn(facts: readonly Fact[], conditions: Conditions): Hold[] {
  const holds: Hold[] = [];
  for (const fact of only(facts, 'granted', 'released')) {
    const { process, lock, fence, at } = fact;
    if (fact.kind === 'granted') holds.push({ ...fact, until: conditions.incarnationOf(process).ended });
    else {
      const hold = holds.findLast((each) => each.process === process && each.lock === lock && each.fence === fence);
      if (hold) hold.until = Math.min(hold.until, at);
    }
  }
  return holds;
}

/** True if the holder was frozen or cut off before `from`, and was told after at most `notice` of its own running. */
function isToldLate(hold: Hold, from: number, conditions: Conditions): boolean {
  const { machine } = conditions.incarnationOf(hold.process);
  const { machines, notice } = conditions.setup;
  const isHampered = ({ awake, carries }: Stretch): boolean =>
    !awake.has(machine) || machines.some((other) => !carries(machine, other) || !carries(other, machine));
  const running = conditions
    .during(from, hold.until)
    .filter(({ awake }) => awake.has(machine))
    .reduce((sum, stretch) => sum + Math.min(stretch.to, hold.until) - Math.max(stretch.from, from), 0);
  const since = Math.max(Math.min(hold.at, from) - notice, conditions.incarnationOf(hold.process).learnt);
  return running <= notice && conditions.during(since, from).some(isHampered);
}

function* oneHolder(facts: readonly Fact[], conditions: Conditions): Iterable<Finding> {
  const holds = holdsIn(facts, conditions);
  for (const [i, hold] of holds.entries()) {
    const { at, lock, fence } = hold;
    const earlier = holds.slice(0, i).filter((other) => other.lock === lock);
    const got = `${hold.process} got '${lock}' with fence ${fence}`;
    const higher = earlier.find((other) => other.fence === fence || (other.fence > fence && other.at < hold.asked));
    if (higher) {
      const detail = `${got}, after ${higher.process} got ${higher.fence} at ${time(higher.at)}`;
      yield { property: 'ONE-HOLDER', at, detail };
    }
    const rival = earlier.find(
      (other) => other.until > at && !isToldLate(other.fence < fence ? other : hold, at, conditions),
    );
    if (rival) {
      const until = rival.until === Infinity ? 'the end' : time(rival.until);
      const detail = `${got}, while ${rival.process} held it from ${time(rival.at)} to ${until}`;
      yield { property: 'ONE-HOLDER', at, detail };
    }
  }
}

// RESUMES ---------------------------------------------------------------------------------------------------------

/** The machines whose process has ended since this time, and that pass the test. */
function endedSince(
  conditions: Conditions,
  from: number,
  to: number,
  test: (incarnation: Incarnation) => boolean,
): Set<string> {
  const incarnations = [...conditions.incarnations.values()].filter(
    (incarnation) => incarnation.ended >= from && incarnation.ended <= to && test(incarnation),
  );
  return new Set(incarnations.map(({ machine }) => machine));
}

/** Whether these machines, which run and can talk, owe the group a write at this time. */
function dutyOf(group: Group, machines: string[], at: number, conditions: Conditions): 'owed' | 'amnesia' | 'excused' {
  const { setup, majority } = conditions;
  const last = group.writes.findLast((wrote) => wrote.at <= at);
  const since = last?.asked ?? -Infinity;
  const isWhole = machines.length === setup.machines.length;
  // a wiped disk looks like a wrong directory, and in a group on some machines one member may have been the last
  const isWipedOut =
    (group.members ?? setup.machines).some((machine) => conditions.wasWiped(machine, since, at)) &&
    (!last || group.members !== undefined || group.holders.left(last, at).length === 0);
  const owed = isWipedOut ? 'amnesia' : 'owed';
  const isForgotten = (incarnation: Incarnation): boolean =>
    !setup.hasDisks || conditions.wasWiped(incarnation.machine, incarnation.ended, at);
  if (!setup.hasVoters) {
    const crashed = endedSince(conditions, since, at, (incarnation) => incarnation.hasCrashed);
    // without a stated size a domain may have shrunk, and waits if half of what was left has forgotten its votes
    const forgetful = endedSince(
      conditions,
      since,
      at,
      (incarnation) => incarnation.hasCrashed && isForgotten(incarnation),
    ).size;
    const isOutvoted =
      last !== undefined && forgetful > 0 && 2 * forgetful >= group.holders.ever(last.write, at).length;
    // or if a process has ended behind a partition, where it may have let others in
    const unseen = endedSince(
      conditions,
      since,
      at,
      (incarnation) => isForgotten(incarnation) && conditions.isAnyCut(incarnation.ended),
    );
    return isWhole && crashed.size < majority && !isOutvoted && unseen.size === 0 ? owed : 'excused';
  }
  const wiped = setup.machines.filter((machine) => setup.hasDisks && conditions.wasWiped(machine, since, at));
  if (isWhole) return setup.machines.length - wiped.length < majority ? 'amnesia' : owed;
  const isHere = ({ machine }: Incarnation): boolean => machines.includes(machine);
  if (!machines.some((machine) => group.members?.includes(machine) ?? true)) return 'excused';
  const members = group.members ?? setup.machines;
  const holders = last ? group.holders.ever(last.write, at).map(({ machine }) => machine) : members;
  const away = members.filter((machine) => !machines.includes(machine));
  const witnesses = machines.filter((machine) => holders.includes(machine));
  if (conditions.mayHaveGoneOn(away, witnesses, since, at)) return 'excused';
  // a group on some machines has no majority in each view, so the absent members may have outlasted the present ones
  const restarted = endedSince(conditions, since, at, () => true);
  const hasStayed = witnesses.some((machine) => !restarted.has(machine));
  if (group.members && away.length > 0 && !hasStayed) return 'excused';
  // from here, a holder that has died looks like one that is cut off
  if (last && !group.holders.left(last, at).some(isHere) && !group.holders.ever(last.write, at).every(isHere))
    return 'excused';
  const isOnlyAway = (incarnations: readonly Incarnation[]): boolean =>
    incarnations.length > 0 && !incarnations.some(isHere);
  if (group.writes.some((wrote) => wrote.at <= at && isOnlyAway(group.holders.left(wrote, at)))) return 'excused';
  const forgetful = endedSince(conditions, since, at, isForgotten);
  if (forgetful.size >= majority) return 'excused';
  const knowing = machines.filter((machine) => !forgetful.has(machine) && conditions.remembers(machine, at));
  return last && knowing.length < majority ? 'amnesia' : owed;
}

/** The beginning of the first time longer than the bound in which none of these writes is confirmed. */
function gapIn(writes: readonly Fact<'wrote'>[], { from, to }: Stretch, bound: number): number | undefined {
  const times = [from, ...writes.map(({ at }) => at).filter((at) => at > from && at < to)];
  return times.find((at, i) => (times[i + 1] ?? to) - at > bound);
}

function* resumes(group: Group, conditions: Conditions): Iterable<Finding> {
  const { bound, machines: all } = conditions.setup;
  for (const stretch of conditions.stretches) {
    const majorities = stretch.to - stretch.from > bound ? conditions.majorities(stretch) : [];
    const [first] = majorities;
    if (!first) continue;
    // a majority that hears nobody else has no reason to leave one of its machines out
    const isClosed = conditions.partOf(first[0] ?? '', stretch.to - bound, stretch.to - bound).length === first.length;
    const writers = isClosed ? first.filter((machine) => (group.members ?? all).includes(machine)) : [];
    for (const writer of [undefined, ...writers]) {
      const writes = group.writes.filter(
        ({ process }) => !writer || conditions.incarnationOf(process).machine === writer,
      );
      const gap = gapIn(writes, stretch, bound);
      if (gap === undefined) continue;
      const at = gap + bound;
      const duties = majorities.map((machines) => dutyOf(group, machines, at, conditions));
      if (duties.includes('excused')) break;
      const who = majorities.map((machines) => machines.join(' ')).join(', or ');
      const what = `${writer ?? 'nobody'} has ${writer ? 'no' : 'a'} write of '${group.name}' confirmed`;
      const detail = `${what} since ${time(gap)}, although ${who} run and can talk`;
      yield { property: 'RESUMES', at, detail, isAfterAmnesia: duties.includes('amnesia') };
      break;
    }
  }
}

// MINORITY --------------------------------------------------------------------------------------------------------

/**
 * A group whose members are all in the part needs no packet from outside, and goes on until the part notices the
 * partition. So the part must have been without a majority for `notice` before the call. Reports each process once.
 */
function* minority(facts: readonly Fact[], conditions: Conditions): Iterable<Finding> {
  if (!conditions.setup.hasVoters) return;
  const forcings = only(facts, 'forced');
  const reported = new Set<string>();
  for (const fact of only(facts, 'wrote', 'granted')) {
    const { process, asked, at } = fact;
    const { machine } = conditions.incarnationOf(process);
    if (reported.has(process) || forcings.some((each) => each.at <= at && each.machines.includes(machine))) continue;
    const part = conditions.partOf(machine, asked - conditions.setup.notice, at);
    if (part.length >= conditions.majority) continue;
    reported.add(process);
    const what = fact.kind === 'wrote' ? `has ${fact.write} of '${fact.group}' confirmed` : `got '${fact.lock}'`;
    yield { property: 'MINORITY', at, detail: `${process} ${what}, with only ${part.join(' ')} in its part` };
  }
}
