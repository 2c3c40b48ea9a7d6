/**
 * What must hold of a deployment. The properties look at writes, links and whether a node acts as a quorum. They know
 * nothing of lineages.
 *
 * - ONE-WRITER and KEPT: of two confirmed writes, one has the other in its history. Otherwise all processes that had
 *   the earlier one have crashed. It is ONE-WRITER if a process still goes on with the earlier one.
 * - ONE-QUORUM: in a calm world, no two nodes act as quorums that have no machine in common.
 * - MINORITY: in a calm world, no node acts as a quorum or confirms a write while it reaches less than a majority.
 * - RESUMES: a majority that runs and can talk gets a quorum again, and confirms writes.
 */
import { majorityOf } from '../../../../lib/membership/quorum.js';
import type { Violation } from '../judge.js';
import { spell, subsets } from './faults.js';
import type { History } from './program.js';
import { type Machine, type Process, type World, canTalk, names } from './world.js';

/** Two confirmed writes of which neither follows the other. */
export interface Fork {
  readonly earlier: History;
  readonly later: History;
  /** The machines that run a process that has had the earlier write. */
  readonly holders: readonly Machine[];
}

/** The first confirmed write that this one's history lacks although a running process has had it. */
export function findFork({ machines, writes }: World, later: History): Fork | null {
  const [known, write] = [new Set(later), later.at(-1)!];
  for (const earlier of writes.confirmed) {
    if (earlier === later) break;
    const lacking = earlier.at(-1)!;
    if (known.has(lacking) || earlier.includes(write)) continue;
    const holders = machines.filter(({ process }) => process?.program.had.has(lacking));
    if (holders.length > 0) return { earlier, later, holders };
  }
  return null;
}

/** ONE-WRITER or KEPT. */
export function violationBy({ earlier, later, holders }: Fork): Violation {
  const lacking = earlier.at(-1)!;
  const goesOn = holders.some(({ process }) => actsAsQuorum(process) && process?.program.state?.includes(lacking));
  const who = spell(holders.map(({ index }) => index));
  return {
    property: goesOn ? 'ONE-WRITER' : 'KEPT',
    detail: `write ${later.at(-1)!} is confirmed without the confirmed write ${lacking}, which ${who} had`,
  };
}

/** True if the node would let its groups go on. */
function actsAsQuorum(process: Process | null): boolean {
  const m = process?.node.membership;
  return process?.node.quorate === true && m?.phase.kind === 'member' && m.complete;
}

/** The machines on which a node counts. */
function partOf({ node: { membership } }: Process): readonly string[] {
  return (membership.config?.nodes ?? []).filter(({ id }) => !membership.suspects.has(id)).map(({ name }) => name);
}

/** ONE-QUORUM, in a calm world. */
export function findTwoQuorums({ machines }: World): Violation | null {
  const parts = machines.flatMap(({ process }) => (process && actsAsQuorum(process) ? [partOf(process)] : []));
  for (const one of parts) {
    const other = parts.find((part) => !part.some((name) => one.includes(name)));
    if (other) return { property: 'ONE-QUORUM', detail: `both ${one.join('')} and ${other.join('')} act as quorums` };
  }
  return null;
}

/** MINORITY, in a world that has been calm since before the write with this number. */
export function findMinority(world: World, since: number): Violation | null {
  const { machines, options } = world;
  for (const { index, process } of machines) {
    if (process === null || (!actsAsQuorum(process) && process.program.confirmed < since)) continue;
    const reached = machines.filter((other) => other.process !== null && canTalk(world, index, other.index));
    if (reached.length < majorityOf(options.voters))
      return { property: 'MINORITY', detail: `${names[index]!} goes on, and reaches ${reached.length - 1} others` };
  }
  return null;
}

/** The majorities of the voters that run, and in which all can talk. */
export function majorities(world: World): Machine[][] {
  const { machines, options } = world;
  return subsets(machines.filter(({ process }) => process !== null)).filter(
    (some) =>
      some.length >= majorityOf(options.voters) &&
      some.every((a) => some.every((b) => canTalk(world, a.index, b.index))),
  );
}

/** True if each of these machines acts as a quorum. */
export function haveQuorum(machines: readonly Machine[]): boolean {
  return machines.every(({ process }) => actsAsQuorum(process));
}

/** True if each of these machines has confirmed the write with this number, or a later one. */
export function haveWritten(machines: readonly Machine[], since: number): boolean {
  return machines.every(({ process }) => process !== null && process.program.confirmed >= since);
}
