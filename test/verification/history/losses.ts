/** `ONE-WRITER`, `KEPT`, `LATEST` and `SET-ASIDE`: what results lack, and whether that has an excuse. */
import { Amnesia, type Result } from './amnesia.js';
import type { Conditions } from './conditions.js';
import { type Excuse, excuses } from './excuses.js';
import { type Fact, only } from './facts.js';
import { type Finding, type Group, time } from './findings.js';

/** Why a later result may lack a write that a caller was told of; undefined if it may not. */
type Excusing = (write: string, told: Fact<'wrote' | 'leased'>, result: Result) => Excuse | undefined;

/** The findings of one group. An excuse is granted anew for each write and each result that lacks it. */
export function* lossesOf(group: Group, conditions: Conditions): Iterable<Finding> {
  const amnesia = new Amnesia(group, conditions);
  const excuseFor: Excusing = (write, told, result) => {
    const holdersAt = (at: number) =>
      // a write that was only read need not be on any disk
      told.kind === 'wrote' ? group.holders.left(told, at) : group.holders.running(write, at);
    if (holdersAt(result.at).length === 0) return excuses.allGone;
    if (amnesia.explains(write, told, result, holdersAt(result.at))) return excuses.amnesia;
    const givesUp = ({ at, machines }: Fact<'forced'>): boolean =>
      at >= told.asked &&
      at <= result.at &&
      !holdersAt(at).some((one) => one.ended > at && machines.includes(one.machine));
    return conditions.forcings.some(givesUp) ? excuses.forced : undefined;
  };
  const covered = new Map<Excuse, Set<string>>();
  const excuse: Excusing = (write, told, result) => {
    const name = excuseFor(write, told, result);
    if (name) covered.set(name, (covered.get(name) ?? new Set<string>()).add(write));
    return name;
  };
  yield* oneHistory(group, excuse);
  yield* latest(group, excuse);
  yield* setAside(group, covered.get(excuses.amnesia) ?? new Set());
  for (const [name, writes] of covered)
    yield { name, covers: [...writes].map((write) => `${write} of '${group.name}'`) };
}

// ONE-WRITER and KEPT ---------------------------------------------------------------------------------------------

/** Each confirmed result, with the writes that were confirmed before it and that it lacks. */
function* resultsOf({ facts }: Group): Iterable<[Fact<'wrote' | 'read'>, Fact<'wrote'>[]]> {
  const confirmed = new Map<string, Fact<'wrote'>>();
  const replicas = new Map<string, { has: Set<string>; lacks: Map<string, Fact<'wrote'>> }>();
  for (const fact of only(facts, 'shows', 'wrote', 'read')) {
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
function* oneHistory(group: Group, excuse: Excusing): Iterable<Finding> {
  const { holders, name } = group;
  const [lost, passed] = [new Set<string>(), new Set<string>()];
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
      const isLater = result.asked > wrote.at;
      if (!isNew || (!isLater && (result.kind === 'read' || mayHaveSeen(wrote, result.write)))) continue;
      if (excuse(wrote.write, wrote, result)) continue;
      const what = `${wrote.write} of '${name}', which was confirmed to ${wrote.process} at ${time(wrote.at)}`;
      if (isLater && !lost.has(wrote.write)) {
        lost.add(wrote.write);
        const left = holders
          .left(wrote, at)
          .map((holder) => holder.process)
          .join(', ');
        yield { property: 'KEPT', at, detail: `a result at ${process} lacks ${what}; not gone: ${left}` };
      }
      if (result.kind === 'read' || passed.has(wrote.write)) continue;
      if (!isLater && excuse(result.write, result, result)) continue;
      passed.add(wrote.write);
      yield { property: 'ONE-WRITER', at, detail: `${process} has ${result.write} confirmed without ${what}` };
    }
  }
}

// LATEST ----------------------------------------------------------------------------------------------------------

/** Reports each write once. */
function* latest({ name, facts }: Group, excuse: Excusing): Iterable<Finding> {
  /** By write: the first read that saw it, and its confirmation. */
  const known = new Map<string, { leased?: Fact<'leased'>; wrote?: Fact<'wrote'> }>();
  const reported = new Set<string>();
  for (const fact of only(facts, 'wrote', 'leased')) {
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
      if (!told || excuse(write, told, fact)) continue;
      reported.add(write);
      const how = `${told.kind === 'wrote' ? 'confirmed to' : 'read by'} ${told.process} at ${time(told.at)}`;
      const detail = `a read of ${process} from ${time(asked)} lacks ${write} of '${name}', which was ${how}`;
      yield { property: 'LATEST', at, detail };
    }
    for (const write of saw) if (!known.has(write)) known.set(write, { leased: fact });
  }
}

// SET-ASIDE -------------------------------------------------------------------------------------------------------

/** A replica in memory that drops these writes for another history has to keep them, and to log an error. */
function* setAside({ name, facts, isDurable }: Group, displaced: ReadonlySet<string>): Iterable<Finding> {
  if (isDurable) return;
  for (const { process, lost, at } of only(facts, 'shows')) {
    const isKept = (write: string): boolean =>
      only(facts, 'setAside').some((aside) => aside.process === process && aside.writes.includes(write));
    const write = lost.find((each) => displaced.has(each) && !isKept(each));
    if (write === undefined) continue;
    yield {
      property: 'SET-ASIDE',
      at,
      detail: `${process} drops ${write} of '${name}', and has not set it aside with an error`,
    };
  }
}
