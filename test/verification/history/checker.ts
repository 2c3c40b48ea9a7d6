/**
 * One domain has one history. These properties say so for all its processes and over the whole run, from the
 * {@link Fact}s alone.
 *
 * - `ONE-WRITER`: of two confirmed writes, one sees the other: the later one, if it began after the earlier was confirmed.
 * - `KEPT`: a confirmed write is in every confirmed result that began later.
 * - `LATEST`: a read under a lease sees each write that was confirmed, or seen by such a read, before it began.
 * - `SET-ASIDE`: a replica that gives way to a second history keeps its confirmed writes, and logs an error.
 * - `ONE-HOLDER`: a lock has one holder, and its fence rises. Only a holder that was frozen or cut off may be told late.
 * - `RESUMES`: a majority of the machines that runs and can talk confirms writes within the bound.
 * - `EXPLAINS`: where such a majority of stated voters waits, `explain` gives the same cause at each of its members.
 * - `RESTARTS`: a node is refused for its name only while another process has that name.
 * - `RUNS`: no node ends by itself for another reason.
 * - `MINORITY`: with a stated number of voters, a part without a majority confirms nothing, once it could notice.
 *
 * `excuses.ts` lists the exceptions.
 */
import type { Excused } from '../excusing/tally.js';
import { amnesiaOfDomain } from './amnesia.js';
import { Conditions, type Stretch } from './conditions.js';
import { excuses } from './excuses.js';
import { type Fact, only, type Setup } from './facts.js';
import { type Finding, type Group, time, type Violation } from './findings.js';
import { Holders } from './holders.js';
import { lossesOf } from './losses.js';
import { Majority } from './waits.js';

/** What the checker says of a run. */
export interface Judgement {
  /** In the order of their times. */
  readonly violations: readonly Violation[];
  readonly excused: readonly Excused[];
  /** True if nodes without memory may have had a second domain at some moment of this time. */
  readonly mayBeTwo: (from: number, to: number) => boolean;
}

/** Judges a run. Facts with equal times count in the order in which they are given. */
export function judge(given: readonly Fact[], setup: Setup): Judgement {
  const facts = [...given].sort((one, other) => one.at - other.at);
  const conditions = new Conditions(facts, setup);
  const told = only(facts, 'shows', 'wrote', 'read', 'leased', 'setAside', 'explained');
  const stray = told.find(({ group }) => !setup.groups.some(({ name }) => name === group));
  if (stray) throw new Error(`the setup lacks the group '${stray.group}'`);
  const groups = setup.groups.map((group): Group => {
    const own = told.filter((fact) => fact.group === group.name);
    return { ...group, facts: own, writes: only(own, 'wrote'), holders: new Holders(own, conditions, group.isDurable) };
  });
  const amnesia = amnesiaOfDomain(groups, conditions);
  const mayBeTwo = (from: number, to: number): boolean => amnesia?.touches(from, to) ?? false;
  const findings = [
    ...groups.flatMap((group) => [...lossesOf(group, conditions), ...resumes(group, groups, conditions)]),
    ...oneHolder(facts, conditions, mayBeTwo),
    ...restarts(facts, conditions),
    ...runs(facts, setup, mayBeTwo),
    ...minority(facts, conditions),
  ];
  return {
    violations: findings.filter((each) => 'property' in each).sort((one, other) => one.at - other.at),
    excused: findings.filter((each) => 'covers' in each),
    mayBeTwo,
  };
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
  const { notice } = conditions.setup;
  const isHampered = ({ awake, carries }: Stretch): boolean =>
    !awake.has(machine) || conditions.machines.some((other) => !carries(machine, other) || !carries(other, machine));
  const running = conditions
    .during(from, hold.until)
    .filter(({ awake }) => awake.has(machine))
    .reduce((sum, stretch) => sum + Math.min(stretch.to, hold.until) - Math.max(stretch.from, from), 0);
  const since = Math.max(Math.min(hold.at, from) - notice, conditions.incarnationOf(hold.process).learnt);
  return (
    running <= notice && (conditions.during(since, from).some(isHampered) || conditions.wasBarred(machine, since, from))
  );
}

function* oneHolder(
  facts: readonly Fact[],
  conditions: Conditions,
  mayBeTwo: Judgement['mayBeTwo'],
): Iterable<Finding> {
  const holds = holdsIn(facts, conditions);
  for (const [i, hold] of holds.entries()) {
    const { at, lock, fence } = hold;
    const earlier = holds.slice(0, i).filter((other) => other.lock === lock);
    const got = `${hold.process} got '${lock}' with fence ${fence}`;
    const highers = earlier.filter((other) => other.fence === fence || (other.fence > fence && other.at < hold.asked));
    const rivals = earlier.filter(
      (other) => other.until > at && !isToldLate(other.fence < fence ? other : hold, at, conditions),
    );
    const isOfThisDomain = (other: Hold): boolean => !mayBeTwo(other.asked, other.until);
    if (![...highers, ...rivals].every(isOfThisDomain))
      yield { name: excuses.amnesia, covers: [`the fence ${fence} of '${lock}'`] };
    const [higher, rival] = [highers.find(isOfThisDomain), rivals.find(isOfThisDomain)];
    if (higher) {
      const detail = `${got}, after ${higher.process} got ${higher.fence} at ${time(higher.at)}`;
      yield { property: 'ONE-HOLDER', at, detail };
    }
    if (rival) {
      const until = rival.until === Infinity ? 'the end' : time(rival.until);
      const detail = `${got}, while ${rival.process} held it from ${time(rival.at)} to ${until}`;
      yield { property: 'ONE-HOLDER', at, detail };
    }
  }
}

// RESUMES and EXPLAINS --------------------------------------------------------------------------------------------

/** The beginning of the first time longer than the bound in which none of these writes is confirmed. */
function gapIn(writes: readonly Fact<'wrote'>[], { from, to }: Stretch, bound: number): number | undefined {
  const times = [from, ...writes.map(({ at }) => at).filter((at) => at > from && at < to)];
  return times.find((at, i) => (times[i + 1] ?? to) - at > bound);
}

/**
 * Without voters the domain may have shrunk to half of the machines or fewer. True if only such a domain writes within
 * the bound after `since`, it has no member of the group, and a broken link keeps each other machine out.
 */
function isShutOut(group: Group, groups: readonly Group[], conditions: Conditions, since: number): boolean {
  const { hasVoters, notice, bound } = conditions.setup;
  const until = since + bound;
  const everywhere = groups.find(({ members }) => members === undefined);
  if (hasVoters || !everywhere || !group.members) return false;
  const writes = everywhere.writes.filter(({ asked, at }) => asked > since + notice && at < until);
  const holders = writes.flatMap(({ write }) => everywhere.holders.running(write, until));
  const inside = [...new Set(holders.map(({ machine }) => machine))];
  const outside = conditions.machines.filter((machine) => !inside.includes(machine));
  return (
    inside.length > 0 &&
    inside.length < conditions.majority &&
    group.members.every((machine) => outside.includes(machine)) &&
    !outside.some((machine) => conditions.couldTalk([...inside, machine], since, until))
  );
}

function* resumes(group: Group, groups: readonly Group[], conditions: Conditions): Iterable<Finding> {
  const { bound, hasVoters } = conditions.setup;
  for (const stretch of conditions.stretches) {
    const majorities = stretch.to - stretch.from > bound ? conditions.majorities(stretch) : [];
    const [first] = majorities;
    if (!first) continue;
    // a majority that hears nobody else has no reason to leave one of its machines out
    const isClosed = conditions.partOf(first[0] ?? '', stretch.to - bound, stretch.to - bound).length === first.length;
    const writers = isClosed ? first.filter((machine) => group.members?.includes(machine) ?? true) : [];
    for (const writer of [undefined, ...writers]) {
      const writes = group.writes.filter(
        ({ process }) => !writer || conditions.incarnationOf(process).machine === writer,
      );
      const gap = gapIn(writes, stretch, bound);
      if (gap === undefined) continue;
      const at = gap + bound;
      // where others of them write, the group waits for nothing
      const isWaiting = !group.writes.some(
        (wrote) =>
          wrote.asked > gap + conditions.setup.notice &&
          wrote.at < at &&
          first.includes(conditions.incarnationOf(wrote.process).machine),
      );
      const [ofMajority] = majorities.flatMap(
        (machines) => new Majority(machines, at, conditions, groups).excuseFor(group, gap) ?? [],
      );
      // a member that is let in has one more bound until it must write
      const end = Math.min(stretch.to, writes.find((wrote) => wrote.at > gap)?.at ?? Infinity);
      const staysOut = [gap, Math.max(gap, end - 2 * bound)].every((since) =>
        isShutOut(group, groups, conditions, since),
      );
      const name = ofMajority ?? (staysOut ? excuses.holders : undefined);
      if (name && isWaiting) {
        yield { name, covers: [`the wait of '${group.name}' from ${time(gap)}`] };
        // nodes of two domains miss different voters
        const areTwo = namesOtherHistory(group, at, stretch) && amnesiaOfDomain(groups, conditions)?.divides(first, at);
        const parts = areTwo ? first.map((machine) => [machine]) : [first];
        if (isClosed && hasVoters) for (const part of parts) yield* explains(group, part, at, stretch);
        break;
      }
      const who = majorities.map((machines) => machines.join(' ')).join(', or ');
      const what = `${writer ?? 'nobody'} has ${writer ? 'no' : 'a'} write of '${group.name}' confirmed`;
      const detail = `${what} since ${time(gap)}, although ${who} run and can talk`;
      yield { property: 'RESUMES', at, detail };
      break;
    }
  }
}

/** True if a node tells of a second history, between `from` and the end of the stretch. */
function namesOtherHistory({ facts }: Group, from: number, { to }: Stretch): boolean {
  const told = only(facts, 'explained').filter(({ at }) => at >= from && at <= to);
  return told.some(({ waiting }) => waiting.some((cause) => cause.includes('in this history or in another')));
}

/** Compares the first causes that these machines give for a wait, between `from` and the end of the stretch. */
function* explains(group: Group, machines: readonly string[], from: number, { to, awake }: Stretch): Iterable<Finding> {
  const told = only(group.facts, 'explained').filter(({ at }) => at >= from && at <= to);
  const causes = machines.flatMap((machine) => {
    const fact = told.find(({ process }) => process === awake.get(machine)?.process);
    return fact ? { process: fact.process, cause: fact.waiting[0]?.replace(/, for \d+ s$/, '') } : [];
  });
  if (causes.every(({ cause }) => cause !== undefined && cause === causes[0]?.cause)) return;
  const said = causes.map(({ process, cause }) => `${process} says "${cause ?? 'nothing'}"`);
  yield { property: 'EXPLAINS', at: from, detail: `'${group.name}' waits, and ${said.join(', and ')}` };
}

// RESTARTS --------------------------------------------------------------------------------------------------------

/** A refusal may be on its way for so many milliseconds. */
const refusalMillis = 100;

function* restarts(facts: readonly Fact[], conditions: Conditions): Iterable<Finding> {
  for (const { process, at } of only(facts, 'ended').filter(({ how }) => how === 'refused')) {
    const own = conditions.incarnationOf(process);
    const hasNamesake = [...conditions.incarnations.values()].some(
      ({ name, machine, started, ended }) =>
        name === own.name &&
        machine !== own.machine &&
        started <= at &&
        ended > Math.max(own.started, at - refusalMillis),
    );
    if (!hasNamesake)
      yield { property: 'RESTARTS', at, detail: `${process} is refused for a name that no other process has` };
  }
}

// RUNS ------------------------------------------------------------------------------------------------------------

/** The loser of two histories keeps its durable groups by stopping. */
function* runs(facts: readonly Fact[], { groups }: Setup, mayBeTwo: Judgement['mayBeTwo']): Iterable<Finding> {
  for (const { process, how, at } of only(facts, 'ended')) {
    if (how === 'displaced' && groups.some(({ isDurable }) => isDurable) && mayBeTwo(at, at))
      yield { name: excuses.amnesia, covers: [`the stop of ${process}`] };
    else if (how === 'displaced' || how === 'failed')
      yield { property: 'RUNS', at, detail: `${process} ends by itself` };
  }
}

// MINORITY --------------------------------------------------------------------------------------------------------

/**
 * A group whose members are all in the part needs no packet from outside, and goes on until the part notices the
 * partition. So the part must have been without a majority for `notice` before the call. Reports each process once.
 */
function* minority(facts: readonly Fact[], conditions: Conditions): Iterable<Finding> {
  if (!conditions.setup.hasVoters) return;
  const isMinority = (part: readonly string[]): boolean => conditions.votersAmong(part).length < conditions.majority;
  const reported = new Set<string>();
  for (const fact of only(facts, 'wrote', 'granted')) {
    const { process, asked, at } = fact;
    const { machine } = conditions.incarnationOf(process);
    if (reported.has(process)) continue;
    const part = conditions.partOf(machine, asked - conditions.setup.notice, at);
    if (!isMinority(part)) continue;
    // a force covers a minority until that meets the others again
    const forcing = conditions.forcings.findLast((each) => each.at <= at && each.machines.includes(machine));
    if (forcing && isMinority(conditions.partOf(machine, forcing.at, at))) {
      const covered =
        fact.kind === 'wrote' ? `${fact.write} of '${fact.group}'` : `the fence ${fact.fence} of '${fact.lock}'`;
      yield { name: excuses.forced, covers: [covered] };
      continue;
    }
    reported.add(process);
    const what = fact.kind === 'wrote' ? `has ${fact.write} of '${fact.group}' confirmed` : `got '${fact.lock}'`;
    yield { property: 'MINORITY', at, detail: `${process} ${what}, with only ${part.join(' ')} in its part` };
  }
}
