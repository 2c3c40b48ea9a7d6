/**
 * Plays a program in a simulated domain, ends all its faults, and checks these properties:
 *
 * - CONVERGE: within {@link convergeWithin} of the last fault, all running processes are in one domain with one state, and
 *   the traces keep every guarantee of docs/reference/guarantees.md.
 * - KEPT: this state contains all messages that were acknowledged, or dispatched by running processes; see `ledger.ts`.
 * - ONCE: it contains no message twice.
 * - LEAVE: a `leaveDomain` ends within `leaveWithin`; with a last copy and no quorum, {@link handOverWithin} later,
 *   or {@link restWithin} after the quorum's return.
 */
import { read } from '../../../../actors/index.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { NotInTime } from '../../../../actors/testkit/index.js';
import { forceOrphans, orphansIn } from '../../../verification/excusing/orphans.js';
import type { Excused } from '../../../verification/excusing/tally.js';
import { excuses } from './excuses.js';
import { doStep, endStalls, heal, leaveWithin } from './deeds.js';
import type { Program } from './program.js';
import { type Incarnation } from './incarnation.js';
import { openStage, reach, startNew, type Stage } from './stage.js';

/** In simulated milliseconds, as all times here. */
const convergeWithin = 20_000;
/** Limit for the first processes to join. */
const beginWithin = 10_000;
/** A hand-over may stand still for so long. */
const handOverWithin = 20_000;
/** What is left of the time to leave after a hand-over, and time to close. */
const restWithin = 4000;
/** What a node logs when it is first in a domain with a majority of the voters. */
const hasVoters = 'the domain has \\d+ voters';

/** A property that does not hold. */
export interface Problem {
  readonly property: 'CONVERGE' | 'KEPT' | 'ONCE' | 'LEAVE';
  readonly detail: string;
}

/** Plays a program. Returns the problems, if there are any, and the log of the nodes. */
export async function play(program: Program): Promise<{
  readonly problems: readonly Problem[];
  readonly excused: readonly Excused[];
  readonly missed: Stage['missed'];
  readonly log: readonly string[];
}> {
  const stage = await openStage(program);
  const { domain } = stage;
  startNew(stage, program.begin);
  await reach(stage, () => domain.missing() === undefined, program.begin < (program.voters ?? 1) ? 0 : beginWithin);
  // all machines may be taken now, and then no later start would leave the other parts to these processes
  if (program.voters !== undefined) stage.newcomers = stage.newcomers.slice(-1);
  for (const step of program.steps) {
    await doStep(stage, step);
    await domain.advance(0);
  }
  const excused: Excused[] = [];
  const problems = await conclude(stage, excused);
  // free the memory; the trace was checked before
  for (const node of domain.nodes) domain.crash(node);
  return { problems, excused, missed: stage.missed, log: domain.log };
}

async function conclude(stage: Stage, excused: Excused[]): Promise<Problem[]> {
  const { domain, leaving, program } = stage;
  endStalls(stage);
  heal(stage);
  if (!(await endLeaves(stage, excused))) {
    const who = [...leaving.keys()].map(({ label }) => label).join(', ');
    return [{ property: 'LEAVE', detail: `${who} cannot leave` }];
  }
  const lacking = (program.voters ?? 1) - domain.nodes.length;
  if (domain.nodes.length > 0 && lacking > 0) startNew(stage, lacking);
  try {
    await converge(stage, excused);
  } catch (error) {
    return [{ property: 'CONVERGE', detail: error instanceof Error ? error.message : String(error) }];
  }
  return judgeState(stage, excused);
}

/** Waits for convergence. Ends one wait that needs an operator by design. */
async function converge(stage: Stage, excused: Excused[]): Promise<void> {
  try {
    await stage.domain.expectConverged(convergeWithin);
  } catch (error) {
    const wait = error instanceof NotInTime ? await endWait(stage) : undefined;
    if (!wait) throw error;
    excused.push(wait);
    await stage.domain.expectConverged(convergeWithin);
  }
}

/** Acts as an operator if only excluded nodes are left. Returns that wait. */
async function endWait(stage: Stage): Promise<Excused | undefined> {
  const { domain, program, incarnations } = stage;
  const orphans = program.quorum === 'majority' && program.voters === undefined ? orphansIn(domain) : [];
  const one = incarnations.find(({ name, phase, log }) => phase === 'up' && log && orphans.includes(name));
  return one?.log && { name: excuses.orphans, covers: [await forceOrphans(domain, one.name, one.log)] };
}

/** Waits for the leaves. False if one takes too long. */
async function endLeaves(stage: Stage, excused: Excused[]): Promise<boolean> {
  const { domain, leaving } = stage;
  const bound = Math.max(domain.now, ...leaving.values());
  if (await reach(stage, () => leaving.size === 0, bound - domain.now)) return true;
  const ends = new Map<Incarnation, () => number>();
  for (const [leaver, due] of leaving) {
    const { name, label, node } = leaver;
    const saidAt = (words: string): number =>
      parseFloat(domain.log.findLast((line) => new RegExp(` ${name} \\w+ ${words}`).test(line)) ?? '-Infinity');
    if (saidAt('this node stays (to hand over|until)') < due - leaveWithin) return false;
    // all faults are over, so only the lack of a quorum may hold a hand-over up
    const isWedged = hostOf(node.system).incarnation.core?.quorate === false;
    const hasGivenWay = saidAt('the domain .* goes on instead') >= due - leaveWithin;
    const regained = saidAt('in touch with a quorum again');
    // a domain with voters has no quorum before its first majority
    const lacksQuorum = (): boolean =>
      isWedged || (stage.program.voters !== undefined && saidAt(hasVoters) === -Infinity);
    // a node that has given way may still be joining the other domain
    const gained = (): number => Math.max(regained, saidAt(hasGivenWay ? '\\S+ is in domain' : hasVoters));
    ends.set(leaver, () => (lacksQuorum() ? bound + handOverWithin : gained() + restWithin));
    excused.push({ name: excuses.lastCopy, covers: [`the leave of ${label}`] });
  }
  await reach(stage, () => leaving.size === 0, handOverWithin);
  return leaving.size === 0 && [...ends].every(([{ endedAt }, end]) => endedAt <= end());
}

async function judgeState({ domain, ledger, incarnations }: Stage, excused: Excused[]): Promise<Problem[]> {
  const one = incarnations.find(({ phase, log }) => phase === 'up' && log !== undefined);
  if (one?.log === undefined) return [];
  const state = await domain.until(read(one.log, (list) => list));
  excused.push(...ledger.excused(state));
  const twice = state.filter((id, i) => state.indexOf(id) !== i);
  return [
    ...ledger.lost(state).map((detail) => ({ property: 'KEPT' as const, detail })),
    ...twice.map((id) => ({ property: 'ONCE' as const, detail: `${id} is in the state twice` })),
  ];
}
