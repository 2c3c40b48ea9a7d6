/** The members of the group whose views change. */
import { millis } from '../clock.js';
import { privateNetwork } from '../processes.js';
import type { Network } from '../processes.js';
import { startRemote } from '../remote.js';
import type { Remote } from '../remote.js';
import type { ChangesNode, NodeAssignment } from './node.js';

/** The present members by name, oldest first. */
export interface Crew {
  readonly network: Network;
  readonly nodes: Map<string, Remote<ChangesNode>>;
}

/** The times of a join, in milliseconds. */
export interface Joined {
  /** From the start of the join to the first view, with the state. */
  readonly join: number;
  /** From the start of the process. */
  readonly fromStart: number;
  /** Bytes of the state that it received. */
  readonly bytes: number;
}

/** Starts members one after the other. The first bootstraps the group with a state of this size. */
export async function assemble(members: number, stateBytes: number): Promise<Crew> {
  const crew: Crew = { network: privateNetwork(), nodes: new Map() };
  try {
    for (let i = 0; i < members; i++) await addMember(crew, `member-${i}`, i === 0 ? stateBytes : 0);
  } catch (error) {
    await dismiss(crew);
    throw error;
  }
  return crew;
}

/** Starts a member. Resolves when all members have the view with it. */
export async function addMember(crew: Crew, name: string, stateBytes = 0): Promise<Joined> {
  const startedAt = millis();
  const assignment: NodeAssignment = { ...crew.network, name, stateBytes };
  const node = startRemote<ChangesNode>(name, new URL('./node.js', import.meta.url), assignment);
  crew.nodes.set(name, node);
  const arrival = await node.call('arrived', null);
  await viewOfAll(crew);
  return { join: arrival.activeAt - arrival.startedAt, fromStart: arrival.activeAt - startedAt, bytes: arrival.bytes };
}

/**
 * Resolves when all members have a new view with exactly these members. Returns the time at which the last one had it.
 */
export async function viewOfAll({ nodes }: Crew, except?: string): Promise<number> {
  const seeing = [...nodes].filter(([name]) => name !== except);
  const names = seeing.map(([name]) => name);
  return Math.max(...(await Promise.all(seeing.map(([, node]) => node.call('view', names)))));
}

/** Makes the members forget their views, so that only later ones count. */
export async function forgetViews({ nodes }: Crew): Promise<void> {
  await Promise.all([...nodes.values()].map((node) => node.call('forget', null)));
}

/** Ends all processes. */
export async function dismiss({ nodes }: Crew): Promise<void> {
  await Promise.all([...nodes.values()].map((node) => node.kill()));
}
