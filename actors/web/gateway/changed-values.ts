/** Warns of values that JSON changes, once for each place. */
import type { Environment } from '../../groups/api/index.js';

/** Gives what `jsonOf` takes as `onChanged`. `where` is an exposed name or method, and never a client's text. */
export type ChangeWarner = (where: string) => (what: string) => void;

/** The warnings of one gateway. */
export function changeWarner(env: Environment): ChangeWarner {
  const warned = new Set<string>();
  return (where) => (what) => {
    if (warned.has(where)) return;
    warned.add(where);
    env.warn(`gateway JSON ${where}`, `JSON changes a value of ${where}: ${what}. Send such a value as a string`);
  };
}
