/** How an operator takes a lock or a lead from a process that does not give it back. */
import { needsUpgrade } from '../base/errors.js';
import type { Link } from '../link/link.js';
import type { LockState } from './state.js';

/** Aborts the holders' signals, and hands the lock on at once. Resolves with the names of the holders. */
export async function revoke(link: Link<LockState>, title: string): Promise<string[]> {
  const holders = await link.call<string[] | undefined>(['revoke', title], 'refuse');
  if (holders === undefined) throw needsUpgrade(`releasing ${title}`);
  return holders;
}
