/** What the tools' answers to operators have in common. Their forms are in `actors/groups/admin/requests.ts`. */
import { inspect } from 'node:util';
import type { Tool } from '../base/types.js';
import type { Handle } from '../link/handle.js';
import type { Machine } from '../link/machine.js';

/** An answer ends with the item that takes it beyond so many bytes. */
export const pageBytes = 1024 * 1024;

/** An action gives up its wait for the group after this time. */
export const patience = { timeout: 15_000 } as const;

/** Waits until the replica has all that the group has done so far. One that is cut off answers from what it has. */
export async function caughtUp(tool: Tool): Promise<{ readonly isCurrent: boolean }> {
  if (tool.status.state !== 'wedged') await tool.ready(patience);
  return { isCurrent: tool.status.isCurrent };
}

/** The state at this process. Throws while it has none. */
export function stateOf<M extends Machine>({ link, title }: Handle<M>): M {
  if (link.machine) return link.machine;
  throw new Error(`this process does not have the state of ${title} yet`);
}

/** Keys or ids for the log. */
export function quoted(value: unknown): string {
  return inspect(value, { maxStringLength: 200, maxArrayLength: 20, breakLength: Infinity, compact: true });
}
