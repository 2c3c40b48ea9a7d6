/**
 * The course of a partition: which processes went on in a component without a quorum, and which merge took in their
 * state.
 */
import { type PageHistory, type Merge, nameOf } from './history.js';
import { endFor, installedAt, type DrawnView } from './views.js';

/** A time that a process spent in a component without a quorum. */
interface ComponentMembership {
  readonly process: string;
  readonly from: number;
  /** Infinity while it lasts. */
  readonly to: number;
  /** The names of the members in its component. */
  readonly names: readonly string[];
  /** False if only the merge tells of it. */
  readonly isSeen: boolean;
}

/** All memberships of a group that has these views, and each merge with those whose state it takes in. */
export function componentsOf(history: PageHistory, group: string, views: readonly DrawnView[]) {
  const merges = [...history.merges.values()].filter((merge) => merge.group === group);
  const meetings = [...merges, ...views.flatMap((view) => missedMerge(view, merges))].map((merge) => ({
    merge,
    memberships: membershipsBefore(merge, views),
  }));
  const seen = views.filter(({ isPrimary }) => !isPrimary).flatMap((view) => membershipsIn(view, views));
  return {
    memberships: [...seen, ...meetings.flatMap(({ memberships }) => memberships.filter(({ isSeen }) => !isSeen))],
    meetings,
  };
}

/** A member that comes back late sees no merge, but finds its component's state contained in the group's. */
function missedMerge({ group, members, ended, contained }: DrawnView, merges: readonly Merge[]): Merge[] {
  if (contained.size === 0) return [];
  const names = members.map(nameOf);
  const isSeen = merges.some((merge) => merge.names.join() === names.join() && Math.min(...merge.at.values()) >= ended);
  return isSeen ? [] : [{ group, names, at: contained }];
}

function membershipsIn(view: DrawnView, views: readonly DrawnView[]): ComponentMembership[] {
  const names = view.members.map(nameOf);
  return view.members.map((process) => ({
    process,
    names,
    isSeen: true,
    from: installedAt(view, process),
    to: endFor(views, view, process),
  }));
}

/** A node of the majority sees no view of a component. It knows only when it lost that component's members. */
function membershipsBefore({ names, at }: Merge, views: readonly DrawnView[]): ComponentMembership[] {
  const to = Math.min(...at.values());
  const last = views.findLast(({ ended, members }) => ended <= to && members.map(nameOf).join() === names.join());
  if (last) return membershipsIn(last, views);
  return names.flatMap((name) => {
    const isNamed = (id: string) => nameOf(id) === name;
    const loss = views.findLast(({ known, left }) => known <= to && left.some(isNamed));
    return loss?.left.filter(isNamed).map((process) => ({ process, names, isSeen: false, from: loss.known, to })) ?? [];
  });
}
