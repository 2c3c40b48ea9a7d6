/**
 * RPC, the rules for group asks:
 *
 * - A member that answers is in a view in which the question was delivered.
 * - A result that lacks replies names the members that are missing. Each of them has gone, has said that it will not
 *   reply, or has joined with a state in which the question was answered.
 * - Every ask ends, once.
 *
 * A member's question is one multicast. A node that asks through a member may send its question again if that member
 * goes, so the group may deliver the question more than once. The checker finds such a question by its name.
 */
import { violate, type Finding } from '../finding.js';
import type { TracedAnswer, TracedAsk, History, TracedMembership, Of, Serving, TracedView } from '../history.js';
import { originsOf } from '../origins.js';
import { keyOf } from '../copies.js';

class TracedAsks {
  readonly asks = new Map<string, Of<'ask'>>();
  /** The answers, by question and member. */
  readonly answers = new Map<string, TracedAnswer[]>();
  /** The questions that a member has said it will not answer, by question and member. */
  readonly silent = new Set<string>();
  readonly ended = new Map<string, Of<'asked'>>();

  constructor(
    readonly found: Finding,
    readonly history: History,
  ) {}
}

/** RPC, see the head of this file. */
export function rpc(found: Finding, history: History): void {
  const asks = new TracedAsks(found, history);
  for (const record of history.asks) {
    const key = keyOf(record.g, record.r);
    if (asks.asks.has(key)) violate(found, `ask ${record.r} begins twice`, asks.asks.get(key), record);
    else asks.asks.set(key, record);
    found.held += 1;
  }
  for (const answer of history.answers) checkAnswer(asks, answer);
  for (const end of history.asked) checkEnd(asks, end);
  for (const [key, record] of asks.asks) {
    const isAlive = history.quiesced && history.alive.has(record.p);
    if (isAlive && !asks.ended.has(key)) violate(found, `ask ${record.r} never ends`, record);
  }
}

function servingsOf(history: History, { g, r }: { readonly g: string; readonly r: string }): readonly Serving[] {
  return history.groups.get(g)?.requests.get(r) ?? [];
}

function checkAnswer({ found, history, asks, answers, silent }: TracedAsks, answer: TracedAnswer): void {
  const { record, isDelivered } = answer;
  const key = keyOf(record.g, record.r, record.p);
  if (record.silent) {
    silent.add(key);
    return;
  }
  const before = answers.get(key) ?? [];
  answers.set(key, [...before, answer]);
  if (before.length > 0 && before.length >= membershipsOf(history, record)) {
    violate(found, `${record.p} answers ${record.r} twice`, before[0]!.record, record);
  }
  const asker = record.r.slice(0, Math.max(0, record.r.lastIndexOf(':')));
  if (!asks.has(keyOf(record.g, record.r)) && history.processes.has(asker)) {
    violate(found, `${record.p} answers ${record.r}, which nobody asked`, record);
  }
  if (!isDelivered) violate(found, `${record.p} answers ${record.r}, which it was not delivered`, record);
}

/**
 * The number of memberships in which a member has applied a request. A group that all members left has forgotten what
 * it served.
 */
function membershipsOf(history: History, record: Of<'answered'>): number {
  const own = servingsOf(history, record).filter(({ record: { p, repeated } }) => p === record.p && repeated !== true);
  return new Set(own.map(({ stay }) => stay.membership)).size;
}

function checkEnd(all: TracedAsks, asked: TracedAsk): void {
  const { record } = asked;
  const ask = all.asks.get(keyOf(record.g, record.r));
  const before = all.ended.get(keyOf(record.g, record.r));
  if (ask === undefined) return violate(all.found, `${record.r} ends and never began`, record);
  if (before !== undefined) return violate(all.found, `ask ${record.r} ends twice`, before, record);
  all.ended.set(keyOf(record.g, record.r), record);
  const views = viewsOfDelivery(all.history, ask);
  checkReplies(all, ask, record, views);
  if (record.outcome === 'ok' && views.length > 0) checkMissing(all, ask, asked, views);
}

/** The views in which the question was delivered. */
function viewsOfDelivery(history: History, ask: Of<'ask'>): readonly TracedView[] {
  if (ask.id === null) return [...new Set(servingsOf(history, ask).map(({ stay }) => stay.view))];
  const view = history.groups.get(ask.g)?.multicasts.get(ask.id)?.stay?.view;
  return view === undefined ? [] : [view];
}

function checkReplies(all: TracedAsks, ask: Of<'ask'>, asked: Of<'asked'>, views: readonly TracedView[]): void {
  const names = new Set<string>();
  for (const member of asked.got) {
    if (names.has(member)) violate(all.found, `ask ${asked.r} counts ${member} twice`, ask, asked);
    names.add(member);
    if (views.length > 0 && !views.some(({ ranks }) => ranks.has(member))) {
      const where = views.map(({ id }) => id).join(', ');
      violate(all.found, `ask ${asked.r} has a reply of ${member}, not in view ${where}`, ask, asked);
    }
    if (asked.missing.includes(member)) violate(all.found, `ask ${asked.r} has and lacks ${member}`, ask, asked);
    if (!hasAnswered(all, ask, member)) {
      violate(all.found, `ask ${asked.r} has a reply of ${member}, which did not answer`, ask, asked);
    }
  }
}

/** True if a member has answered, or if it has its state, with the replies, from a member that has. */
function hasAnswered({ history, answers }: TracedAsks, ask: Of<'ask'>, member: string): boolean {
  const process = history.processes.get(member);
  if (process === undefined || answers.has(keyOf(ask.g, ask.r, member))) return true;
  if (ask.id !== null) return false;
  const donors = (process.tracks.get(ask.g)?.memberships ?? []).flatMap((membership) => originsOf(history, membership));
  return donors.some(({ membership }) => answers.has(keyOf(ask.g, ask.r, membership.track.process.id)));
}

/**
 * Checks that each member of a view of delivery has replied or is named as missing. If there are too few replies, each
 * missing member needs a reason.
 */
function checkMissing(all: TracedAsks, ask: Of<'ask'>, asked: TracedAsk, views: readonly TracedView[]): void {
  const { got, missing } = asked.record;
  const named = new Set([...got, ...missing]);
  const expected = views.filter(
    ({ members, ranks }) =>
      members.every((member) => named.has(member)) && missing.every((member) => ranks.has(member)),
  );
  if (expected.length === 0) {
    const sentence = `ask ${ask.r} ends without telling of each member of the view of its delivery`;
    return violate(all.found, sentence, ask, asked.record);
  }
  const there = expected.map((view) => missingWithout(all, ask, asked, view));
  if (there.some((member) => member === null)) return;
  violate(all.found, `ask ${ask.r} ends without ${there[0] ?? ''}, which is still in the view`, ask, asked.record);
}

/** A member that is missing without a reason; null if there is none, or if there are enough replies. */
function missingWithout(all: TracedAsks, ask: Of<'ask'>, asked: TracedAsk, view: TracedView): string | null {
  const { got, missing } = asked.record;
  if (got.length >= wantedOf(ask.want, view.members.length)) return null;
  return missing.find((member) => !isGone(view, asked, member) && !isSilent(all, ask, member)) ?? null;
}

function wantedOf(want: string | number, members: number): number {
  if (typeof want === 'number') return want;
  if (want === 'one') return 1;
  return want === 'majority' ? Math.floor(members / 2) + 1 : members;
}

/**
 * True if a member has said that it will not reply, or has delivered the question only as a repetition. In the second
 * case the member has joined since, and may not know the reply.
 */
function isSilent({ history, silent }: TracedAsks, ask: Of<'ask'>, member: string): boolean {
  if (silent.has(keyOf(ask.g, ask.r, member))) return true;
  if (ask.id !== null) return false;
  const own = servingsOf(history, ask).filter(({ record }) => record.p === member);
  const memberships = new Set(own.map(({ stay }) => stay.membership));
  return [...memberships].some((membership) =>
    own.every(({ stay, record }) => stay.membership !== membership || record.repeated === true),
  );
}

/**
 * True if the asker may know that a member of the view has gone. An asker that is a member knows it from the view that
 * it has installed; any other node knows it from its configuration of the domain.
 */
function isGone(view: TracedView, { record, view: later, domain }: TracedAsk, member: string): boolean {
  // an asker that has left the group is gone before any other member sees that
  if (member === record.p && later === null) return true;
  const { last, gone } = departureOf(view, member);
  if (later !== null && later.lineage === view.lineage) return gone !== null && gone <= later.k;
  if (domain !== null && domain.lineage.dom === view.lineage.dom && domain.k <= last) return false;
  return gone !== null || !staysToEnd(view, member);
}

/** The last installed view, from this one on, that still has the member, and the first one that does not. */
function departureOf(view: TracedView, member: string): { readonly last: number; readonly gone: number | null } {
  let last = view.k;
  let membership = membershipIn(view, member);
  for (const other of view.lineage.epochs.flat()) {
    if (other.k <= view.k) continue;
    const now = membershipIn(other, member);
    // if nobody goes on to a view, the view does not tell who has left: then the member's own trace must
    const isBack = membership !== undefined && now !== undefined && membership !== now;
    if (!other.ranks.has(member) || hasLeft(view, other, member) || isBack) return { last, gone: other.k };
    last = other.k;
    membership = now ?? membership;
  }
  return { last, gone: null };
}

/** True if a member left between two views. A process that left and joined again in between is in both. */
function hasLeft(view: TracedView, later: TracedView, member: string): boolean {
  return later.stays.some(({ record: { prev, left } }) => {
    const before = prev === null ? undefined : view.lineage.views.get(prev);
    return before !== undefined && before.k >= view.k && left.some(([id]) => id === member);
  });
}

function membershipIn(view: TracedView, member: string): TracedMembership | undefined {
  return view.stays.find((stay) => stay.record.p === member)?.membership;
}

function staysToEnd(view: TracedView, member: string): boolean {
  return membershipIn(view, member)?.stays.at(-1)?.until === 'end';
}
