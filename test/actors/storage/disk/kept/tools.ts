/** The durable tools in a kept directory. Their states and messages are part of the format too. */
import { cpSync } from 'node:fs';
import { start, type Ref } from 'nact';
import { groups, leaveDomain, memory, memoryHub } from '../../../../../actors/index.js';
import { jobs, rateLimit, sharedMap, type SharedMap } from '../../../../../actors/toolkit/index.js';

/** What the tools hold. */
export interface Used {
  readonly entries: readonly (readonly [string, unknown])[];
  readonly waiting: number;
  readonly used: number;
}

const durable = true;
/** A hundred years, so that the count outlasts every release. */
const window = 100 * 365 * 86_400_000;

/** Starts a node, uses each tool once more, and leaves. `copyTo` gets the files as a kill would leave them. */
export async function useTools(directory: string, name: string, copyTo?: string): Promise<Used> {
  const system: Ref<unknown> = start(groups({ domain: 'tools', name, directory, transport: memory(memoryHub()) }));
  const map: SharedMap<unknown> = sharedMap(system, 'carts', { durable });
  const queue = jobs(system, 'mails', { durable });
  await Promise.all([map.set(name, { tea: name }), map.increment('starts'), queue.add({ to: name })]);
  const { used } = await rateLimit(system, 'api', { durable, limit: 9, window }).take('ann');
  const { waiting } = await queue.counts();
  const entries = [...map];
  if (copyTo !== undefined) cpSync(directory, copyTo, { recursive: true });
  await leaveDomain(system);
  return { entries, waiting, used };
}
