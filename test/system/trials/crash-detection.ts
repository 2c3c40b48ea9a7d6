/**
 * How long a killed process is missed: `kill -9` of one member after the other, by rank, idle and under load.
 *
 * From the signal to the line in which the last survivor prints its new view, the printing and reading included.
 * That should cost what the system needs to close the victim's sockets, and one view change. So the trial measures those
 * too: it waits for the end of the victim's output, and lets a member leave after each kill.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Event } from '../../harness/event-process.js';
import { isViewOf, startMember, type MemberProcess } from '../../harness/member-process.js';
import { type Stage } from '../../harness/stage.js';
import { bareStart } from './references.js';
import { medianOf, most, spread, type Report, type Trial } from './trial.js';
import { freshDomain, monotonic } from '../../harness/waiting.js';

const names = ['a', 'b', 'c', 'd', 'e'];
/** Times a bare notice and a leave. A wait for a heartbeat or a retransmission exceeds it. */
const medianTimesMax = 1.5;
const longestTimesMax = 5 * medianTimesMax;
/** Times a bare start. A timer in each view change would slow kills and leaves alike, and shows only here. */
const leaveTimesMax = 0.75;
/** Between a full view and the next kill: nothing of the join is under way any more. */
const quietMillis = 300;

/** In milliseconds. */
interface Times {
  /** From the signal to the new view at the last survivor. */
  readonly kills: number[];
  readonly leaves: number[];
  /** From the signal to the end of a killed process's output. */
  readonly notices: number[];
  /** A bare start before each leave. */
  readonly starts: number[];
}

/** Kills each rank in turn, so many times, and lets as many members leave. */
async function killInTurn(stage: Stage, kills: number, load: readonly string[], ...flags: string[]): Promise<Times> {
  const domain = freshDomain();
  const start = (name: string) => startMember(stage, name, domain, flags);
  const members = new Map<string, MemberProcess>(names.map((name) => [name, start(name)]));
  await Promise.all([...members.values()].map((each) => each.event(isViewOf(names), 'full view')));
  for (const member of members.values()) load.forEach((line) => member.command(line));
  const times: Times = { kills: [], notices: [], leaves: [], starts: [] };
  for (let round = 0; round < 2 * kills; round++) {
    const isKill = round % 2 === 0;
    await sleep(quietMillis);
    if (!isKill) times.starts.push((await bareStart(1)).millis);
    const any = [...members.values()][0] as MemberProcess;
    const view = any.events.findLast(({ event }) => event === 'view') as Event;
    const victim = (view['members'] as string[])[(round >> 1) % names.length] as string;
    const survivors = names.filter((name) => name !== victim).map((name) => members.get(name) as MemberProcess);
    const marks = survivors.map(({ events }) => events.length);
    const rest = isViewOf(survivors.map(({ name }) => name));
    const { child, exited } = members.get(victim) as MemberProcess;
    const closed = once(child.stdout!, 'end').then(monotonic);
    const from = monotonic();
    child.kill(isKill ? 'SIGKILL' : 'SIGTERM');
    const views = await Promise.all(survivors.map((each, i) => each.event(rest, `view without ${victim}`, marks[i])));
    (isKill ? times.kills : times.leaves).push(most(views.map(({ at }) => at)) - from);
    if (isKill) times.notices.push((await closed) - from);
    await exited;
    const again = start(victim);
    members.set(victim, again);
    await Promise.all([...members.values()].map((each) => each.event(isViewOf(names), 'full view', lastIndex(each))));
    load.forEach((line) => again.command(line));
  }
  for (const { child } of members.values()) child.kill('SIGTERM');
  await Promise.all([...members.values()].map(({ exited }) => exited));
  return times;
}

/** The number of the last view that was read, or 0. */
function lastIndex({ events }: MemberProcess): number {
  return Math.max(
    0,
    events.findLastIndex(({ event }) => event === 'view'),
  );
}

/** Holds the times against the bars. */
function judge(report: Report, what: string, { kills, leaves, notices, starts }: Times): void {
  report.measure(`${what}: bare notice`, `${spread(notices)} ms`);
  const start = { name: 'the quickest bare start', millis: Math.min(...starts) };
  report.within(`${what}: quickest leave`, Math.min(...leaves), leaveTimesMax, start, spread(leaves));
  const bare = { name: 'a bare notice and a leave', millis: medianOf(notices) + medianOf(leaves) };
  report.within(`${what}: median`, medianOf(kills), medianTimesMax, bare);
  report.within(`${what}: longest`, most(kills), longestTimesMax, bare, spread(kills));
}

/** Kills that are noticed by the liveness connection. */
export const crashDetection: Trial = {
  name: 'kill-9',
  shows: 'a process that is killed is out of the view of all survivors nearly as soon as one that leaves',
  async run(stage, report, length) {
    const kills = length === 'long' ? 40 : 10;
    judge(report, 'idle', await killInTurn(stage, kills, []));
    const load = ['send 10000000 --size 256 --order total --rate 100'];
    judge(report, 'under load', await killInTurn(stage, kills, load));
  },
};
