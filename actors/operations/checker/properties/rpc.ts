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
import type { TracedAnswer, TracedAsk, History, TracedMembership, Of, TracedDelivery, TracedView } from '../history.js';
import { only } from '../history.js';
import { originsOf } from '../origins.js';
import { keyOf } from '../copies.js';

/** What the traces say of one question. */
interface Question {
  ask?: Of<'ask'>;
  end?: Of<'asked'>;
  readonly servings: readonly TracedDelivery[];
  /** The answers, by member. */
  readonly answers: Map<string, Of<'answered'>[]>;
  /** The members that have said that they will not answer. */
  readonly silent: Set<string>;
}

/** RPC, see the head of this file. */
export function rpc(found: Finding, history: History): void {
  const questions = new Map<string, Question>();
  const questionOf = ({ g, r }: Of<'ask' | 'answered' | 'asked'>): Question =>
    questions.getOrInsertComputed(keyOf(g, r), () => {
      return { servings: history.groups.get(g)?.requests.get(r) ?? [], answers: new Map(), silent: new Set() };
    });
  for (const record of only('ask', history.records)) {
    const question = questionOf(record);
    if (question.ask) violate(found, `ask ${record.r} begins twice`, question.ask, record);
    question.ask ??= record;
    found.held += 1;
  }
  for (const answer of history.answers) checkAnswer(found, history, questionOf(answer.record), answer);
  for (const end of history.asked) checkEnd(found, history, questionOf(end.record), end);
  for (const { ask, end } of history.quiesced ? questions.values() : [])
    if (ask && !end && history.alive.has(ask.p)) violate(found, `ask ${ask.r} never ends`, ask);
}

function checkAnswer(found: Finding, history: History, question: Question, answer: TracedAnswer): void {
  const { record, isDelivered } = answer;
  const { p, r } = record;
  if (record.silent) return void question.silent.add(p);
  const answers = question.answers.getOrInsertComputed(p, () => []);
  // a group that all members left has forgotten what it served
  if (answers.length > 0 && answers.length >= applications(question, p).filter(Boolean).length)
    violate(found, `${p} answers ${r} twice`, answers[0], record);
  answers.push(record);
  const asker = r.slice(0, Math.max(0, r.lastIndexOf(':')));
  if (!question.ask && history.processes.has(asker)) violate(found, `${p} answers ${r}, which nobody asked`, record);
  if (!isDelivered) violate(found, `${p} answers ${r}, which it was not delivered`, record);
}

/** For each membership in which a member has delivered a question: false if that was only as a repetition. */
function applications({ servings }: Question, member: string): boolean[] {
  const own = servings.filter(({ record }) => record.p === member);
  const byMembership = Map.groupBy(own, ({ stay }) => stay.membership);
  return [...byMembership.values()].map((all) => all.some(({ record }) => record.repeated !== true));
}

function checkEnd(found: Finding, history: History, question: Question, asked: TracedAsk): void {
  const { ask, end } = question;
  const { r, got, missing, outcome } = asked.record;
  if (!ask) return violate(found, `${r} ends and never began`, asked.record);
  if (end) return violate(found, `ask ${r} ends twice`, end, asked.record);
  question.end = asked.record;
  const tell = (what: string): void => violate(found, `ask ${r} ${what}`, ask, asked.record);
  const views = viewsOfDelivery(history, question, ask);
  for (const [i, member] of got.entries()) {
    if (got.indexOf(member) < i) tell(`counts ${member} twice`);
    if (views.length > 0 && !views.some(({ ranks }) => ranks.has(member)))
      tell(`has a reply of ${member}, not in view ${views.map(({ id }) => id).join(', ')}`);
    if (missing.includes(member)) tell(`has and lacks ${member}`);
    if (!hasAnswered(history, question, ask, member)) tell(`has a reply of ${member}, which did not answer`);
  }
  const wrong = outcome === 'ok' && views.length > 0 && whatIsMissing(question, ask, asked, views);
  if (wrong) tell(`ends without ${wrong}`);
}

/** The views in which the question was delivered. */
function viewsOfDelivery(history: History, { servings }: Question, ask: Of<'ask'>): TracedView[] {
  if (ask.id === null) return [...new Set(servings.map(({ stay }) => stay.view))];
  const view = history.groups.get(ask.g)?.multicasts.get(ask.id)?.stay?.view;
  return view === undefined ? [] : [view];
}

/** True if a member has answered, or if it has its state, with the replies, from a member that has. */
function hasAnswered(history: History, { answers }: Question, ask: Of<'ask'>, member: string): boolean {
  const process = history.processes.get(member);
  if (process === undefined || answers.has(member)) return true;
  if (ask.id !== null) return false;
  const donors = (process.tracks.get(ask.g)?.memberships ?? []).flatMap((membership) => originsOf(history, membership));
  return donors.some(({ membership }) => answers.has(membership.track.process.id));
}

/**
 * What a result lacks, if anything. Each member of a view of delivery must have replied or be named as missing. If
 * there are too few replies, each missing member needs a reason.
 */
function whatIsMissing(question: Question, ask: Of<'ask'>, asked: TracedAsk, views: TracedView[]): string | null {
  const { got, missing } = asked.record;
  const named = new Set([...got, ...missing]);
  const expected = views.filter(
    ({ members, ranks }) =>
      members.every((member) => named.has(member)) && missing.every((member) => ranks.has(member)),
  );
  if (expected.length === 0) return 'telling of each member of the view of its delivery';
  if (expected.some(({ members }) => got.length >= wantedOf(ask.want, members.length))) return null;
  const there = expected.map((view) =>
    missing.find((one) => !isGone(view, asked, one) && !isSilent(question, ask, one)),
  );
  return there.includes(undefined) ? null : `${there[0]!}, which is still in the view`;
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
function isSilent(question: Question, ask: Of<'ask'>, member: string): boolean {
  return question.silent.has(member) || (ask.id === null && applications(question, member).includes(false));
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
  return gone !== null || membershipIn(view, member)?.stays.at(-1)?.until !== 'end';
}

/** The last installed view, from this one on, that still has the member, and the first one that does not. */
function departureOf(view: TracedView, member: string): { readonly last: number; readonly gone: number | null } {
  let last = view.k;
  let membership = membershipIn(view, member);
  for (const other of view.lineage.epochs.flat()) {
    if (other.k <= view.k) continue;
    const now = membershipIn(other, member);
    // if nobody goes on to a view, the view does not tell who has left: then the member's own trace must
    const isBack = now !== undefined && (membership ? membership !== now : now.track.excludedWaiting.has(view.id));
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
