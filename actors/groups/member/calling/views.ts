/** Makes the views that users see from the core's views, once for each view. */
import type { MemberInfo, ViewInfo } from '../../../../lib/events.js';
import { viewRecordOf } from '../../../../lib/group/output.js';
import { spellCause } from '../../../../lib/inspection/causes.js';
import type { Departure, Member, View } from '../../types/views.js';

/** Returns the view for users. `memberOf` makes a member with its ref. */
export function viewOf(info: ViewInfo, memberOf: (info: MemberInfo) => Member, missing?: readonly string[]): View {
  const members = info.members.map(memberOf);
  const byId = new Map(members.map((one) => [one.id, one]));
  const joined = info.joined.map((joiner) => byId.get(joiner.id) ?? memberOf(joiner));
  const left = info.left.map(({ member, cause }): Departure => ({ ...memberOf(member), cause }));
  return Object.freeze({
    id: String(info.id),
    group: info.group,
    members: Object.freeze(members),
    rank: info.rank,
    coordinator: members[0] as Member,
    joined: Object.freeze(joined),
    left: Object.freeze(left),
    cause: spellCause(viewRecordOf(info)),
    primary: info.primary,
    ...(missing && { missing }),
    previous: info.previous === null ? null : String(info.previous),
  });
}
