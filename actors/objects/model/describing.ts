/** Words for errors and log lines about methods. */
import type { User } from './types.js';

/** Follows a method's title. It names only the user's id. */
export function forUser(user: User | undefined): string {
  return user ? ` for the user '${Buffer.from(user.id.slice(0, 80)).toString()}'` : '';
}
