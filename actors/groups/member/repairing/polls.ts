/**
 * A poll: each member of a view says, in total order, what it has or what it did. The poll ends when the last member
 * has answered or left. That is at the same point of the order for all surviving members, so all of them see the same
 * result.
 */
import type { MemberInfo, ViewInfo } from '../../../../lib/events.js';
import { nameOf } from '../../../../lib/ids.js';
import type { MemberPoll } from '../../host/replica/replica.js';

/** Identifies a member among all that the group ever had. */
function keyOf({ id, joined }: Pick<MemberInfo, 'id' | 'joined'>): string {
  return `${id} ${joined}`;
}

/** The id of the node in such a key. */
function nodeOf(key: string): string {
  return key.slice(0, key.indexOf(' '));
}

/** Begins a poll among the members of a view. */
export function openPoll<Said>({ members }: ViewInfo): MemberPoll<Said> {
  return new Map(members.map((one) => [keyOf(one), undefined]));
}

/** Records the answer of a member. Returns false if the member does not belong to the poll. */
export function say<Said>(poll: MemberPoll<Said>, member: MemberInfo, said: Said): boolean {
  const key = keyOf(member);
  if (!poll.has(key)) return false;
  poll.set(key, said);
  return true;
}

/** Removes members that are not in the new view: the polls no longer wait for them, and their answers do not count. */
export function dropGone(polls: Iterable<MemberPoll<unknown>>, view: ViewInfo): void {
  const present = new Set(view.members.map(keyOf));
  for (const poll of polls) for (const key of poll.keys()) if (!present.has(key)) poll.delete(key);
}

/** The nodes that have not answered yet. */
export function missingFrom(poll: MemberPoll<unknown>): string[] {
  return [...poll].filter(([, said]) => said === undefined).map(([key]) => nodeOf(key));
}

/** True if a node of this name belongs to the poll. */
export function includesName(poll: MemberPoll<unknown>, name: string): boolean {
  return [...poll.keys()].some((key) => nameOf(nodeOf(key)) === name);
}

/** The result of a poll. */
export interface PollResult<Said> {
  /** The answer that counts. */
  readonly agreed: Said;
  /** The answer of this member; undefined if it does not belong to the poll. */
  readonly own: Said | undefined;
  /** The nodes with another answer than the one that counts. */
  readonly others: readonly string[];
}

/**
 * Returns the result when all members have answered, and undefined before. `abstention` is an answer that does not
 * count. The answer of the node with the name `keep` outweighs all others.
 */
export function resultOf<Said>(
  poll: MemberPoll<Said>,
  view: ViewInfo | undefined,
  abstention?: Said,
  keep?: string,
): PollResult<Said> | undefined {
  if ([...poll.values()].includes(undefined)) return undefined;
  const counted = ([...poll] as [string, Said][]).filter(([, said]) => said !== abstention);
  const agreed =
    counted.find(([key]) => nameOf(nodeOf(key)) === keep)?.[1] ?? agreedOf(counted.map(([, said]) => said));
  const me = view?.members[view.rank];
  return {
    agreed,
    own: me && poll.get(keyOf(me)),
    others: counted.filter(([, said]) => said !== agreed).map(([key]) => nodeOf(key)),
  };
}

/** The answer of more than half of the members. Without such a majority, the answer of the oldest member. */
function agreedOf<Said>(all: readonly Said[]): Said {
  const majority = all.find((one) => 2 * all.filter((other) => other === one).length > all.length);
  return majority ?? (all[0] as Said);
}
