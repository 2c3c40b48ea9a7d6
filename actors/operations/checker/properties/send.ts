/**
 * Checks the messages of `ctx.send`, along the history of each replica's state (../copies.ts). A *stream* is the sends
 * of one epoch of a source to one target. A target is an address: in a split it may pass to another group.
 */
import { groupAtOrBelow, ownerOfGroup, partIn } from '../../../../lib/shard-names.js';
import { followSplits } from '../bequests.js';
import { Agreement, type Copies, type Copy, keyOf, mayBeLost, type Step } from '../copies.js';
import { violate, type Finding, type Violation } from '../finding.js';
import { forkMark, retrySource } from '../../../../lib/trace/format.js';
import type { Of } from '../history.js';

/** What a group may lack after it has lost a part of its history, in the words of docs/reference/guarantees.md. */
export const sendExcuses = {
  lostCause: 'Its targets keep the sends of the lost steps',
  lostAtTarget: 'It lacks the sends that it had confirmed',
} as const;

type Posted = Of<'posted'>;
type Taken = Of<'taken'>;

/** What all replicas of source and target have done with a stream. */
interface Stream {
  readonly source: string;
  /** By number, one for each content and view. Replicas that die may have posted something else than the others. */
  readonly posted: Map<number, Posted[]>;
  readonly taken: Map<number, Taken[]>;
  /** The lowest number that was posted while the traces ran. They show what became of all from there on. */
  first: number;
  /** The source's last send to the target before this stream. */
  after: Posted | null;
  /** The last sends of the source's ancestors to the target, as of their splits. */
  precedents: readonly Posted[];
  /** For each stream that a hold has released, the first number of this one that was posted afterwards. */
  readonly behind: Map<Stream, number>;
}

/** What the next sends of a state have to follow. */
class Order {
  /** By target: its own last send, and those of its ancestors. */
  readonly latest = new Map<string, Posted>();
  readonly precedents = new Map<string, Posted[]>();
  /** The last sends that a hold has taken out of `latest`, and those of them that it has released. */
  readonly aside = new Map<Stream, Posted>();
  readonly released = new Map<Stream, Posted>();

  constructor(public isKnown: boolean) {}
}

/** What a state has posted and taken. */
class Mail {
  /** The last send of each stream. */
  readonly posted = new Map<Stream, Posted>();
  readonly confirmed = new Map<Stream, number>();
  /** The streams that wait for the release of a hold. */
  readonly aside = new Set<Stream>();
  readonly taken = new Map<Stream, Taken>();
  /** The streams of which the state has taken a successor, with a send of that. */
  readonly closed = new Map<Stream, Taken>();
  /** The first send of each stream under whose number the target has taken another. */
  readonly displaced = new Map<Stream, Posted>();
  last: Taken | null = null;
  /** The last displaced send that it has taken, by source and epoch. Such numbers may have gaps. */
  readonly retaken = new Map<string, Taken>();
  /** The last send of each stream that had to come before one which it has taken of a descendant. */
  readonly overtaken = new Map<Stream, { readonly n: number; readonly by: Taken }>();
  /** Its last split. */
  split: Of<'split'> | null = null;
  /** The group in which the state began empty. */
  founder: string | undefined;

  constructor(public isKnown: boolean) {}
}

interface Judging {
  readonly found: Finding;
  readonly copies: Copies;
  readonly streams: Map<string, Stream>;
  /** The streams whose relay waits at the end. */
  readonly held: Set<Stream>;
  readonly excused: Map<Step, Violation>;
  /** The types of which a group is seen to hold several shards. */
  readonly packed: Set<string>;
}

/**
 * SEND: a state of the target takes a send at most once, in order, with the content that was posted, and at the same
 * position in all replicas. The source keeps the cause of a send that was taken, and forgets no send that was not. At
 * the end of a quiesced run a send waits only if its target is absent or holds it up. A split changes none of
 * this for a shard, and the sends of a new group follow those that its ancestors made before. In a restored copy, only
 * the sends that are made during the hold may pass those that it has set aside.
 *
 * A group that has lost a part of its history may lack causes, and sends that it once took. Only those from before
 * the loss are excused, and the finding names each.
 */
export function send(found: Finding, copies: Copies): void {
  const judging: Judging = {
    found,
    copies,
    streams: new Map(),
    held: new Set(),
    excused: new Map(),
    packed: new Set(),
  };
  for (const copy of copies.all) for (const step of copy.steps) gatherStep(judging, copy, step);
  orderStreams(judging);
  const agreement = new Agreement(
    copies,
    (step) => (step.e === 'taken' ? keyOf(step.from, targetOf(step), step.f, step.n, step.h) : ''),
    (one, other) => violate(found, `the replicas of ${one.g} differ in where they take send ${one.n}`, other, one),
  );
  followSplits<Mail>(copies, {
    begin: (isKnown) => new Mail(isKnown),
    inherit,
    step(mail, step) {
      mail.founder ??= step.g;
      if (step.e === 'entered' && mail.isKnown) agreement.meet(step, 'entry', mail.last);
      else if (step.e === 'split') mail.split = step;
      else if (step.e === 'posted') post(judging, mail, step);
      else if (step.e === 'outbox' && step.op === 'confirmed') forget(judging, mail, step);
      else if (step.e === 'outbox' && step.op === 'set-aside') mail.aside.add(streamOf(judging, step));
      else if (step.e === 'outbox' && step.op === 'released') mail.aside.delete(streamOf(judging, step));
      else if (step.e === 'taken') {
        agreement.place(step);
        checkSplits(judging, mail, step);
        if (step.f.includes(forkMark)) retake(found, mail, step);
        else if (step.from !== retrySource) take(judging, mail, step);
        mail.last = step;
      }
    },
    end(mail, { steps }) {
      if (mail.isKnown) agreement.meet(steps.at(-1)!, 'end', mail.last);
      checkCausesKept(judging, mail, steps.at(-1)!);
      checkNothingWaits(judging, mail);
    },
  });
  for (const stream of judging.streams.values())
    for (const taken of [...stream.taken.values()].flat()) checkContent(judging, stream, taken);
  found.excused = [...judging.excused.values(), ...agreement.excused('SEND')];
}

/** Finds what comes before each stream. A pass of its own, because a target may be followed before its source. */
function orderStreams(judging: Judging): void {
  followSplits<Order>(judging.copies, {
    begin: (isKnown) => new Order(isKnown),
    inherit({ precedents }, parent) {
      for (const [to, all] of parent?.precedents ?? []) precedents.set(to, all);
      for (const last of parent ? [...parent.latest.values(), ...parent.released.values()] : [])
        precedents.set(last.to, [...(precedents.get(last.to) ?? []), last]);
    },
    step(order, step) {
      if (step.e === 'outbox') followHold(judging, order, step);
      if (step.e !== 'posted') return;
      const { latest, precedents, released } = order;
      const stream = streamOf(judging, step);
      if (step.n === 1) {
        stream.after ??= latest.get(step.to) ?? null;
        stream.precedents = precedents.get(step.to) ?? stream.precedents;
      }
      for (const [earlier, { to }] of released)
        if (to === step.to && !stream.behind.has(earlier)) stream.behind.set(earlier, step.n);
      latest.set(step.to, step);
    },
  });
}

/** A stream that is set aside precedes no new send until its release. */
function followHold(judging: Judging, { latest, aside, released }: Order, step: Of<'outbox'>): void {
  const stream = streamOf(judging, step);
  const last = latest.get(step.to);
  const held = aside.get(stream);
  if (step.op === 'released' && held) released.set(stream, held);
  if (step.op !== 'set-aside') return;
  released.delete(stream);
  if (!last || streamOf(judging, last) !== stream) return;
  aside.set(stream, last);
  latest.delete(step.to);
}

/** A new group has taken what its parent had. The entries of the shards that stay behind do no harm. */
function inherit(mail: Mail, parent: Mail | undefined): void {
  mail.isKnown &&= parent?.isKnown === true;
  if (!parent) return;
  mail.founder = parent.founder;
  for (const [stream, step] of parent.taken) mail.taken.set(stream, step);
  for (const [stream, step] of parent.closed) mail.closed.set(stream, step);
  for (const [stream, last] of parent.overtaken) mail.overtaken.set(stream, last);
  for (const [key, step] of parent.retaken) mail.retaken.set(key, step);
}

function checkSplits(judging: Judging, { split, overtaken }: Mail, step: Taken): void {
  const { found } = judging;
  const stream = streamOf(judging, step);
  if (split && partIn(split.to, targetOf(step)) >= 0)
    violate(found, `${nameOf(step)} is taken by ${step.g}, which has given that shard up`, split, step);
  const last = overtaken.get(stream);
  if (last && step.n <= last.n && !isExcused(judging, stream.posted.get(last.n)))
    violate(found, `${nameOf(step)} is taken after a later send of ${last.by.from}`, last.by, step);
  for (const precedent of stream.precedents) {
    const earlier = streamOf(judging, precedent);
    if (precedent.n > (overtaken.get(earlier)?.n ?? 0)) overtaken.set(earlier, { n: precedent.n, by: step });
  }
}

function targetOf({ to, g }: Taken): string {
  return to ?? g;
}

function streamOf({ streams }: Judging, step: Posted | Taken | Of<'outbox'>): Stream {
  const [source, target] = step.e === 'taken' ? [step.from, targetOf(step)] : [step.g, step.to];
  return streams.getOrInsertComputed(keyOf(source, target, step.f.split(forkMark)[0]!), () => {
    return {
      source,
      posted: new Map(),
      taken: new Map(),
      first: Infinity,
      after: null,
      precedents: [],
      behind: new Map(),
    };
  });
}

function nameOf(step: Posted | Taken | Of<'outbox'>, n = step.n): string {
  return step.e === 'taken' ? `send ${n} of ${step.from} to ${targetOf(step)}` : `send ${n} of ${step.g} to ${step.to}`;
}

function gatherStep(judging: Judging, { isFinal }: Copy, step: Step): void {
  if (step.e === 'split' || (step.e === 'taken' && step.to)) judging.packed.add(ownerOfGroup(step.g));
  if (step.e !== 'posted' && step.e !== 'taken' && step.e !== 'outbox') return;
  const stream = streamOf(judging, step);
  if (step.e === 'posted') {
    addVariant(stream.posted, step);
    if (!step.replayed) stream.first = Math.min(stream.first, step.n);
  } else if (step.e === 'taken') addVariant(stream.taken, step);
  else if (isFinal && step.op === 'held') judging.held.add(stream);
  else if (isFinal && step.op === 'moving') judging.held.delete(stream);
}

function addVariant<Send extends Posted | Taken>(byNumber: Map<number, Send[]>, step: Send): void {
  const variants = byNumber.getOrInsertComputed(step.n, () => []);
  if (!variants.some(({ h, dom, v }) => h === step.h && dom === step.dom && v === step.v)) variants.push(step);
}

/** True if one of these steps with a send may be lost by the time of `later`. Then it notes the excuse. */
function isExcused({ excused, copies }: Judging, steps: readonly (Posted | Taken)[] = [], later?: Step): boolean {
  const lost = steps.find((step) => mayBeLost(copies, step, later));
  if (!lost) return false;
  const name = lost.e === 'posted' ? sendExcuses.lostCause : sendExcuses.lostAtTarget;
  excused.set(lost, { property: 'SEND', sentence: name, events: [lost] });
  return true;
}

function retake(found: Finding, { retaken }: Mail, step: Taken): void {
  const key = keyOf(step.from, targetOf(step), step.f);
  const before = retaken.get(key);
  found.held += 1;
  if (before && step.n <= before.n) violate(found, `${nameOf(step)} is taken after send ${before.n}`, before, step);
  retaken.set(key, step);
}

/** True if the traces would show it if anybody had taken this send, and they do not. */
function isUntaken({ copies }: Judging, stream: Stream, n: number): boolean {
  return copies.isComplete && n >= stream.first && !stream.taken.has(n);
}

function post(judging: Judging, mail: Mail, step: Posted): void {
  const stream = streamOf(judging, step);
  const before = mail.posted.get(stream);
  if ((before || mail.isKnown) && step.n !== (before?.n ?? 0) + 1)
    violate(judging.found, `${nameOf(step)} is posted after send ${before?.n ?? 0}`, before, step);
  mail.posted.set(stream, step);
  const isDisplaced = stream.taken.get(step.n)?.every(({ h }) => h !== step.h && h !== '');
  if (isDisplaced && !mail.displaced.has(stream)) mail.displaced.set(stream, step);
}

function forget(judging: Judging, mail: Mail, step: Of<'outbox'>): void {
  const stream = streamOf(judging, step);
  mail.confirmed.set(stream, step.n);
  const displaced = mail.displaced.get(stream);
  if (displaced && displaced.n <= step.n && mail.displaced.delete(stream) && !judging.copies.diverged.has(step.g)) {
    const other = stream.taken.get(displaced.n)?.[0];
    violate(judging.found, `${nameOf(displaced)} is dropped as a repetition of another`, other, displaced, step);
  }
  if (isUntaken(judging, stream, step.n))
    violate(judging.found, `${nameOf(step)} is forgotten, and was never taken`, stream.posted.get(step.n)?.[0], step);
}

function take(judging: Judging, mail: Mail, step: Taken): void {
  const { found } = judging;
  const stream = streamOf(judging, step);
  const before = mail.taken.get(stream);
  const last = before?.n ?? 0;
  found.held += 1;
  if (step.n <= last)
    violate(found, `${nameOf(step)} is taken ${step.n === last ? 'twice' : `after send ${last}`}`, before, step);
  else if (step.n > last + 1 && !isGapExcused(judging, mail, stream, step))
    violate(found, `${nameOf(step)} is taken, and send ${step.n - 1} is left out`, before, step);
  const later = mail.closed.get(stream);
  // a source that has gone back in its history may repeat an earlier epoch
  if (later && !isExcused(judging, streamOf(judging, later).posted.get(later.n)))
    violate(found, `${nameOf(step)} is taken after a send of a later epoch`, later, step);
  if (stream.after && !before) mail.closed.set(streamOf(judging, stream.after), step);
  for (const [earlier, first] of stream.behind) if (step.n >= first) mail.closed.set(earlier, step);
  if (step.n > last) mail.taken.set(stream, step);
}

/** A state may lack sends that another state of the target has confirmed. */
function isGapExcused(judging: Judging, mail: Mail, stream: Stream, step: Taken): boolean {
  const { dom, v, n } = step;
  const before = mail.taken.get(stream);
  if ((before?.v === v && before.dom === dom) || isUntaken(judging, stream, n - 1)) return false;
  const isShown = judging.copies.isComplete && n > stream.first && (before !== undefined || mail.isKnown);
  for (let missing = Math.max(stream.first, (before?.n ?? 0) + 1); isShown && missing < n; missing++)
    if (
      !isExcused(judging, stream.taken.get(missing), step) &&
      !isLeftBehind(judging, mail, stream.taken.get(missing), step)
    )
      return false;
  return true;
}

/** True if an ancestor has taken a send, and the shard has begun empty since, because one of the two groups was lost. */
function isLeftBehind(judging: Judging, { founder }: Mail, steps: readonly Taken[] | undefined, later: Taken): boolean {
  const heir = founder ?? later.g;
  const before = steps?.filter(({ g }) => partIn(g, heir) > 0) ?? [];
  const handed = before.map((step) => ({ ...step, g: heir }));
  return isExcused(judging, before) || isExcused(judging, handed, later);
}

/** True if the group that holds an address has a member at the end. */
function isLiving({ copies: { all, living }, packed }: Judging, address: string): boolean {
  const isGroup = (name: string): boolean => all.some(({ group }) => group === name);
  return living.has((packed.has(ownerOfGroup(address)) ? groupAtOrBelow(address, isGroup) : undefined) ?? address);
}

function checkContent({ found, copies }: Judging, stream: Stream, taken: Taken): void {
  const variants = stream.posted.get(taken.n) ?? [];
  if (!copies.isComplete || taken.n < stream.first) return;
  if (variants.length === 0) violate(found, `${nameOf(taken)} is taken, and was never posted`, taken);
  else if (taken.h !== '' && variants.every(({ h }) => h !== taken.h))
    violate(found, `${nameOf(taken)} is taken with other content than was posted`, variants[0], taken);
}

function checkCausesKept(judging: Judging, mail: Mail, end: Step): void {
  const { found, copies, streams } = judging;
  if (!mail.isKnown || copies.diverged.has(end.g)) return;
  for (const stream of streams.values()) {
    const posted = mail.posted.get(stream);
    for (const taken of stream.source === end.g ? [...stream.taken.values()].flat() : []) {
      const { n, h } = taken;
      if (n < stream.first || (posted && (n < posted.n || (n === posted.n && (h === '' || h === posted.h))))) continue;
      if (!isExcused(judging, stream.posted.get(n), end))
        violate(found, `${nameOf(taken)} is taken, and its source has lost the cause`, posted, taken);
    }
  }
}

function checkNothingWaits(judging: Judging, mail: Mail): void {
  const busy = new Set<string>();
  for (const [stream, last] of mail.isKnown ? mail.posted : []) {
    if (mail.aside.has(stream)) continue;
    // an epoch leaves a moment after the one before it is confirmed
    if (busy.has(last.to) || mail.confirmed.get(stream) === last.n) continue;
    busy.add(last.to);
    if (isLiving(judging, last.to) && !judging.held.has(stream) && isUntaken(judging, stream, last.n))
      violate(judging.found, `${nameOf(last)} is never taken`, last);
  }
}
