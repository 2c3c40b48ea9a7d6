/** Checks the timers of `ctx.after`, along the history of each replica's state (../copies.ts). */
import { followSplits } from '../bequests.js';
import { Agreement, type Copies, type Step } from '../copies.js';
import { omits, violate, type Finding } from '../finding.js';
import type { Of } from '../history.js';

type Timer = Of<'timer'>;

/** What a state has done with timers. */
interface Clock {
  readonly isKnown: boolean;
  /** By number: the record that has set it, and how many had fired by then. */
  readonly pending: Map<number, { readonly set: Timer; readonly fires: number }>;
  /** If the state's past is unknown: the timers that have ended since. */
  readonly ended: Set<number>;
  fires: number;
  fired: Timer | null;
  /** The cancels at the position of its last step. */
  readonly cancels: Set<Timer>;
}

/**
 * TIMER: a timer fires at most once, not after a cancel, and not before its deadline. Timers fire by deadline, then by
 * creation, and at the same positions in all replicas. At the end of a quiesced run none is long overdue. A group
 * that is split off begins with the timers that its parent has given up.
 */
export function timer(found: Finding, copies: Copies): void {
  const agreement = new Agreement(
    copies,
    ({ n }) => String(n),
    (one, other) => violate(found, `the replicas of ${one.g} differ in where timer ${one.n} fires`, other, one),
  );
  followSplits<Clock>(copies, {
    begin: (isKnown) => ({ isKnown, pending: new Map(), ended: new Set(), fires: 0, fired: null, cancels: new Set() }),
    inherit: (clock, parent, step) => parent && checkInherited(found, clock, parent, step),
    step(clock, step) {
      if (step.e === 'entered' && clock.isKnown) agreement.meet(step, 'entry', clock.fired);
      noteCancel(clock, step);
      if (step.e !== 'timer') return;
      if (step.op === 'set') return void clock.pending.set(step.n, { set: step, fires: clock.fires });
      if (step.op === 'fire') {
        found.held += 1;
        agreement.place(step);
        checkFire(found, copies, clock, step);
      }
      endTimer(found, clock, step);
    },
    end(clock, { steps }) {
      if (clock.isKnown) agreement.meet(steps.at(-1)!, 'end', clock.fired);
      for (const { set } of clock.pending.values()) checkTurn(found, clock, set);
      checkOverdue(found, clock, steps);
    },
  });
  found.excused = agreement.excused('TIMER');
}

function noteCancel({ cancels }: Clock, step: Step): void {
  const [first] = cancels;
  if (first && (first.pos !== step.pos || first.v !== step.v)) cancels.clear();
  if (step.e === 'timer' && step.op === 'cancel') cancels.add(step);
}

function checkInherited(found: Finding, { pending, isKnown }: Clock, { cancels }: Clock, step: Step): void {
  const given = [...cancels].sort((one, other) => one.n - other.n).map(({ at }) => at);
  const got = [...pending.values()].map(({ set }) => set.at);
  if (isKnown && given.join() !== got.join())
    violate(found, `${step.g} begins with other timers than its parent has given up`, step);
}

/** A group that works fires a due timer within this time, in milliseconds. */
const patienceMillis = 10_000;

/** Only a view's own messages show that the group has worked, and a fire shows that it is catching up. */
function checkOverdue(found: Finding, { pending, fired }: Clock, steps: readonly Step[]): void {
  const end = steps.at(-1)!;
  const since = steps.findLast(({ time }) => time <= end.time - patienceMillis);
  if (since?.v !== end.v || since.e === 'entered' || (fired && fired.time >= since.time)) return;
  for (const { set } of pending.values())
    if (set.at >= 0 && set.at < since.time) violate(found, `timer ${set.n} of ${set.g} never fires`, set, end);
}

function checkFire(found: Finding, copies: Copies, clock: Clock, fire: Timer): void {
  const { g, n, time } = fire;
  const set = clock.pending.get(n)?.set;
  if (!set && (clock.isKnown || clock.ended.has(n))) return notPending(found, copies, fire);
  // the delay of a timer of `onView` begins at some time after the view
  const deadline = Math.max(fire.at, !set ? 0 : set.at < 0 ? set.time - 1 - set.at : set.at);
  if (time < deadline) violate(found, `timer ${n} of ${g} fires ${deadline - time} ms early`, set, fire);
}

function notPending(found: Finding, { all }: Copies, fire: Timer): void {
  if (omits(found)) return;
  const { g, n, c, i } = fire;
  const steps = all.flatMap((copy) => (copy.group === g ? copy.steps : []));
  const ends = steps.filter((step): step is Timer => step.e === 'timer' && step.n === n && step.op !== 'set');
  const end = ends.find((step) => step.c === c && step.i < i) ?? ends.find(({ pos }) => pos !== fire.pos);
  const how = !end ? 'and was never set' : end.op === 'fire' ? 'twice' : 'after it was cancelled';
  violate(found, `timer ${n} of ${g} fires ${how}`, end, fire);
}

function endTimer(found: Finding, clock: Clock, end: Timer): void {
  checkTurn(found, clock, end);
  clock.pending.delete(end.n);
  if (!clock.isKnown) clock.ended.add(end.n);
  if (end.op !== 'fire') return;
  clock.fires += 1;
  clock.fired = end;
}

/** The last timer that has fired while this one was pending must come before it. */
function checkTurn(found: Finding, { pending, fires, fired }: Clock, record: Timer): void {
  const { g, n, at } = record;
  if (!fired || at < 0 || (pending.get(n)?.fires ?? fires) === fires) return;
  if (at < fired.at || (at === fired.at && n < fired.n))
    violate(found, `timer ${fired.n} of ${g} fires before timer ${n}, whose turn it is`, fired, record);
}
