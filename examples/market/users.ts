/** Members and guests. A member's id is the account's name, which never has a colon. */
import type { User } from 'nact-groups/objects';
import { Refused } from './refused.js';

/** A gateway limits each user's subscriptions, so guests do not share one id. */
export function guestAt(address = ''): User {
  return { id: `guest:${address}` };
}

/** The name of a member, or null for a guest. */
export function nameOf({ id }: User): string | null {
  return id.startsWith('guest:') ? null : id;
}

/** The name of the member who calls. Throws `Refused` for anybody else. */
export function member(user: User | undefined): string {
  const name = user && nameOf(user);
  if (!name) throw new Refused('Sign in first.');
  return name;
}
