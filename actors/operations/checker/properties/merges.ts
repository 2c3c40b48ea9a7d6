/** Checks merges after a partition: the members of a group merge the same states, none twice, and lose none. */
import type { Content, MergingGroup, ReplicaPoint, TracedReplica } from '../partitions/replicas.js';
import { contentOf, nameOf, ordersOf, pointOf } from '../partitions/replicas.js';
import { violate, type Finding } from '../finding.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { type History, type Of, only } from '../history.js';

/** The replicas of the correct processes at a quiet end. */
function finalOnes({ processes }: History, { current }: MergingGroup): TracedReplica[] {
  return [...current.values()].filter(({ process }) => processes.get(process)?.correct);
}

/** MERGE-AGREE: members that go on together from a view have merged the same states at the same positions in it. */
export function mergeAgreement(found: Finding, history: History, groups: readonly MergingGroup[]): void {
  for (const group of groups) {
    const final = finalOnes(history, group);
    const firsts = new Map<string, Passage>();
    for (const passage of group.replicas.flatMap((replica) => passagesOf(replica, final.includes(replica)))) {
      const { way, view, merges } = passage;
      const first = firsts.getOrInsertComputed(way, () => passage);
      if (first !== passage) found.held += merges.length;
      if (spell(first) === spell(passage)) continue;
      const both = `${first.view.p} merges ${spell(first)} and ${view.p} merges ${spell(passage)}`;
      violate(found, `in view ${view.v} of ${view.g}, ${both}`, ...first.merges, ...merges);
    }
  }
}

/** The merges of a member in a view that its actor has finished. */
interface Passage {
  /** Names the view and the next one. */
  readonly way: string;
  readonly view: Of<'view'>;
  readonly merges: readonly Of<'merge'>[];
}

function passagesOf({ steps, merges, reached }: TracedReplica, isFinal: boolean): Passage[] {
  const views = (isFinal ? steps : steps.slice(0, reached + 1)).filter((step) => step.e === 'view');
  const all = merges.map(({ record }) => record).filter((record) => record.e === 'merge');
  const names = views.map(nameOf);
  return (isFinal ? views : views.slice(0, -1)).map((view, i) => ({
    way: names.slice(i, i + 2).join(' '),
    view,
    merges: all.filter(({ dom, v }) => dom === view.dom && v === view.v),
  }));
}

function spell({ merges }: Passage): string {
  return merges.map(({ c, pos }) => `'${c}' at ${pos}`).join(', ') || 'nothing';
}

/**
 * MERGE-ONCE: each state that a member merges has something that the member's own state lacks: a view, a multicast, or
 * the order in which a sender has applied its own multicast.
 */
export function mergeOnce(found: Finding, groups: readonly MergingGroup[]): void {
  for (const group of groups) for (const replica of group.replicas) checkNews(found, group, replica);
}

function checkNews(found: Finding, group: MergingGroup, replica: TracedReplica): void {
  const states = replica.merges.map(({ record }) => group.carried.get(record.c));
  for (const [i, { step, record }] of replica.merges.entries()) {
    const other = contentOf(group, [states[i]]);
    if (record.e !== 'merge' || !other.isKnown) continue;
    found.held += 1;
    const own = contentOf(group, [{ replica, step: step - 1 }, ...states.slice(0, i)]);
    if ([...other.orders].some(([name, isOwn]) => isOwn && !own.orders.has(name))) continue;
    if ([...other.steps.keys()].every((key) => own.steps.has(key)))
      violate(found, `${record.p} merges '${record.c}', which its state contains`, record);
  }
}

/**
 * MERGE-ALL: a member drops a carried state only if its own contains all multicasts of that one. At a quiet end, its
 * state contains all that it has delivered since it last left the group, in whichever component and incarnation of its
 * node. Neither holds for a state that a member has reported as `unmerged`.
 */
export function mergeAll(found: Finding, history: History, groups: MergingGroup[], rebirths: Of<'reborn'>[]): void {
  const formerOf = new Map(rebirths.map(({ p, was }) => [p, was]));
  for (const group of groups) {
    const reported = only('unmerged', group.records).flatMap(({ c }) => group.carried.get(c) ?? []);
    for (const record of only('contained', group.records)) {
      const carried = group.carried.get(record.c);
      const own = contentOf(group, [pointOf(group, record), ...reported]);
      if (!carried || !own.isKnown) continue;
      checkContains(found, contentOf(group, [carried]), own, record);
      // a member has told its user the results of its own multicasts, and these depend on their order (X10)
      const { replica, step } = carried;
      const lost = ordersOf(group, replica).find((one) => one.isOwn && one.step <= step && !own.orders.has(one.name));
      const sentence = `${record.p} drops a state with its own multicast in an order that the group lacks`;
      if (lost) violate(found, sentence, replica.steps[lost.step], record);
    }
    for (const replica of finalOnes(history, group)) {
      const owed = contentOf(group, sinceLeaving(group, replica.process, formerOf).map(endOf));
      const own = contentOf(group, [endOf(replica), ...reported]);
      if (own.isKnown) checkContains(found, owed, own, replica.view);
    }
  }
}

function endOf(replica: TracedReplica): ReplicaPoint {
  return { replica, step: replica.steps.length - 1 };
}

/** The replicas of a process and its former incarnations, back to the last time that it left the group. */
function sinceLeaving(group: MergingGroup, process: string, formerOf: ReadonlyMap<string, string>): TracedReplica[] {
  const incarnations = new Set([process]);
  for (const incarnation of incarnations) incarnations.add(formerOf.get(incarnation) ?? incarnation);
  const own = [...incarnations].reverse().flatMap((incarnation) => group.records.filter(({ p }) => p === incarnation));
  const since = new Set(own.slice(own.findLastIndex(({ e }) => e === 'leave' || e === 'left') + 1));
  return group.replicas.filter(({ steps }) => since.has(steps[0]!));
}

function checkContains(found: Finding, owed: Content, own: Content, record: Traced): void {
  for (const [id, step] of owed.steps) {
    if (step.e === 'view') continue;
    found.held += 1;
    if (own.steps.has(id)) continue;
    return violate(found, `${record.p} has lost ${id} of ${step.g}, and no member reports that`, step, record);
  }
}
