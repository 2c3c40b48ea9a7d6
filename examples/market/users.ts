/** Members and guests. */
import type { User } from 'nact-groups/objects';
import { Refused } from './errors.js';

declare module 'nact-groups/objects' {
  interface User {
    /** The name of the account. A guest has none. */
    readonly account?: string;
  }
}

/** The name of the member who calls. Throws `Refused` for anybody else. */
export function member(user: User | undefined): string {
  if (!user?.account) throw new Refused('Sign in first.');
  return user.account;
}
