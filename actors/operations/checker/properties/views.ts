/**
 * Checks who is in a view, that the members agree on their views, and that at most one chain of views is primary.
 *
 * The first three properties are Self Inclusion, Local Monotonicity and the agreement on membership of Chockler,
 * Keidar, Vitenberg, ACM CSUR 33(4), 2001. The primary ones are their Primary Component Membership, for the
 * configurations of the domain.
 */
import { violate, type Finding } from '../finding.js';
import type { History, GroupLineage, Of, TracedView } from '../history.js';
import { domainGroup, nodeName, only, tracksIn, viewsIn } from '../history.js';

/**
 * SELF-INCL: a view names the process that installs it. It names no member twice, and never two incarnations of one
 * node.
 */
export function selfInclusion(found: Finding, history: History): void {
  for (const { record } of history.stays) {
    found.held += 1;
    if (!record.m.includes(record.p)) violate(found, `${record.p} is in a view that does not name it`, record);
    const names = new Set<string>();
    for (const member of record.m) {
      const name = nodeName(member);
      if (names.has(name)) violate(found, `${name} is twice in view ${record.v} of ${record.g}`, record);
      names.add(name);
    }
  }
}

/** VIEW-MONO: view ids rise at each process, within one lineage of the domain. */
export function viewMonotonicity(found: Finding, history: History): void {
  for (const { process, memberships } of tracksIn(history)) {
    const stays = memberships.flatMap((membership) => membership.stays);
    for (const [i, { view, record }] of stays.entries()) {
      const before = stays[i - 1];
      if (before?.view.lineage !== view.lineage) continue;
      found.held += 1;
      if (rises(before.record, record)) continue;
      const step = `from view ${before.record.v} to ${record.v} of ${record.g}`;
      violate(found, `${process.id} goes ${step}, and ids do not rise`, before.record, record);
    }
  }
}

/** True if the view's number rises, and so does its id where ids are spelled as numbers. */
function rises(before: { k: number; v: string }, after: { k: number; v: string }): boolean {
  return after.k > before.k && !(Number(after.v) <= Number(before.v));
}

/**
 * VIEW-AGREE: two views with the same group and id have the same members in the same order, the same number and the
 * same primary flag, everywhere and for ever.
 */
export function viewAgreement(found: Finding, history: History): void {
  for (const { id, lineage, stays, record: first } of viewsIn(history)) {
    for (const { record } of stays.slice(1)) {
      found.held += 1;
      const agreed = record.k === first.k && record.primary === first.primary && sameMembers(record.m, first.m);
      if (!agreed) violate(found, `view ${id} of ${lineage.group.name} is two different views`, first, record);
    }
  }
}

function sameMembers(one: readonly string[], other: readonly string[]): boolean {
  return one === other || (one.length === other.length && one.every((member, rank) => member === other[rank]));
}

/** PRIMARY-UNIQ: over all processes ever, each number has at most one primary configuration of the domain. */
export function primaryUniqueness(found: Finding, history: History): void {
  for (const lineage of domains(history)) {
    const byNumber = new Map<number, Of<'view'>>();
    for (const { record } of [...lineage.views.values()].flatMap(({ stays }) => stays)) {
      if (!record.primary) continue;
      found.held += 1;
      const first = byNumber.getOrInsertComputed(record.k, () => record);
      if (!sameMembers(first.m, record.m) || first.v !== record.v) {
        violate(found, `the domain has two primary states of number ${record.k}`, first, record);
      }
    }
  }
}

/**
 * PRIMARY-CHAIN: each primary configuration of the domain keeps a quorum of the one before it, not counting graceful
 * leavers and the confirmed dead. After a restart, folders
 * stand in for their dead nodes, and processes for their earlier incarnations. With a stated number of voters, each
 * configuration has a majority of that number instead.
 */
export function primaryChain(found: Finding, history: History): void {
  const nextOf = new Map(only('reborn', history.records).map(({ p, was }) => [was, p]));
  for (const lineage of domains(history)) {
    const primary = [...lineage.views.values()].filter((view) => view.record.primary);
    const byNumber = new Map(primary.map((view) => [view.k, view]));
    for (const view of primary) {
      const before = byNumber.get(view.k - 1);
      if (before === undefined) continue;
      found.held += 1;
      const isStated = before.record.voters !== undefined;
      const hasQuorum = isStated
        ? hasMajority(view.record)
        : keepsQuorum(before, view) || isRecoveryRound(before, view, nextOf);
      if (!hasQuorum) {
        const sentence = `state ${view.k} of the domain keeps no quorum of state ${before.k}`;
        violate(found, sentence, before.record, view.record);
      }
    }
  }
}

/** True if a configuration has a majority of its stated number of voters, or states none. */
function hasMajority({ voters = 0, seated = 1 }: Of<'view'>): boolean {
  return 2 * seated > voters;
}

/**
 * True if a configuration keeps more than half of the nodes of the one before, or half of them with the oldest (dynamic
 * linear voting). Nodes that left gracefully or are certainly dead do not count.
 */
function keepsQuorum(before: TracedView, view: TracedView): boolean {
  // a node that comes from an older configuration sums up everything that happened since
  const fromBefore = view.stays.filter(({ record }) => record.prev === before.id);
  const leavers = new Set<string>();
  for (const { record } of fromBefore.length > 0 ? fromBefore : view.stays) {
    for (const [member, cause] of record.left) {
      if (cause === 'left' && !view.ranks.has(member)) leavers.add(member);
    }
    // the dead cannot go on by themselves either
    for (const member of record.dead ?? []) leavers.add(member);
  }
  const counted = before.members.filter((member) => !leavers.has(member));
  return isQuorum(counted, (member) => view.ranks.has(member));
}

/**
 * True if the nodes that stay and the dead whose votes are kept are a quorum of the whole configuration before. A folder
 * keeps votes, and so does a process that is back as a later incarnation (J13).
 */
function isRecoveryRound(before: TracedView, view: TracedView, nextOf: ReadonlyMap<string, string>): boolean {
  const folders = before.record.folders ?? [];
  const isBack = (id: string): boolean => [...incarnationsAfter(id, nextOf)].some((one) => view.ranks.has(one));
  const voters = (view.record.dead ?? []).filter((member) => folders.includes(member) || isBack(member));
  return voters.length > 0 && isQuorum(before.members, (member) => view.ranks.has(member) || voters.includes(member));
}

/** The later incarnations of the same process. Ends on a damaged trace too, in which they form a cycle. */
function incarnationsAfter(id: string, nextOf: ReadonlyMap<string, string>): ReadonlySet<string> {
  const later = new Set<string>();
  for (let next = nextOf.get(id); next !== undefined && !later.has(next); next = nextOf.get(next)) later.add(next);
  return later;
}

function isQuorum(counted: readonly string[], isAmong: (member: string) => boolean): boolean {
  const stay = counted.filter(isAmong);
  if (2 * stay.length === counted.length) return counted[0] !== undefined && stay[0] === counted[0];
  return 2 * stay.length > counted.length;
}

/** PRIMARY-ONLY: no delivery in a non-primary view, and none in a component unless the group is partitionable. */
export function primaryOnly(found: Finding, history: History): void {
  for (const stay of history.stays) {
    found.held += stay.deliveries.length;
    const { primary, divisible: partitionable } = stay.record;
    for (const { record: delivery } of stay.deliveries) {
      if (primary && (delivery.side === undefined || partitionable)) continue;
      const sentence = `${stay.record.p} delivers ${delivery.id} in view ${delivery.v}, which is not primary`;
      violate(found, sentence, stay.record, delivery);
    }
  }
}

function domains(history: History): GroupLineage[] {
  return history.lineages.filter((lineage) => lineage.group.name === domainGroup);
}
