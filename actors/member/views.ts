/** Makes the views that users see from the core's views, once for each view. */
import type { MemberInfo, ViewInfo } from '../../lib/events.js';
import { spellCause } from '../../lib/looking/causes.js';
import type { Departure, Member, View } from '../types/views.js';

/** Returns the view for users. `memberOf` makes a member with its ref. */
export function viewOf(info: ViewInfo, memberOf: (info: MemberInfo) => Member, missing?: readonly string[]): View {
  const members = info.members.map(memberOf);
  const joined = info.joined.map((joiner) => members.find((member) => member.id === joiner.id) ?? memberOf(joiner));
  const left = info.left.map(({ member, cause }): Departure => ({ ...memberOf(member), cause }));
  return Object.freeze({
    id: String(info.id),
    group: info.group,
    members: Object.freeze(members),
    rank: info.rank,
    coordinator: members[0] as Member,
    joined: Object.freeze(joined),
    left: Object.freeze(left),
    cause: causeOf(info),
    primary: info.primary,
    ...(missing && { missing }),
    previous: info.previous === null ? null : String(info.previous),
  });
}

/** Why there is a new view, in words. */
export function causeOf({ members, previous, joined, left }: ViewInfo): string {
  return spellCause({
    size: members.length,
    isFirst: previous === null,
    joined: joined.map(({ name }) => name),
    left: left.map(({ member, cause }) => [member.name, cause]),
  });
}
