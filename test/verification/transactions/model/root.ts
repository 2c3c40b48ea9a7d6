/** The root of a transaction: its attempts, its decision, and its answers to inquiries. */
import type { Coordinator } from './coordinator.js';
import { freshId, merged, omit, type Retreat, type Root, type Run, type Settle, type Table } from './state.js';

/** No world has enough rivals and faults to justify more attempts in one term. */
const triesMax = 5;

/** Begins an attempt. */
export function beginAttempt(self: Coordinator, name: string, plan: Omit<Root, 'attempt' | 'locked'>): void {
  const { script, state, term } = self;
  const id = script.has('an attempt has a fresh id') ? freshId(state, name) : `${name}1`;
  const attempt = plan.tries === 1 || script.has('a retry keeps its age') ? id : `${id}+`;
  const root = { attempt, tries: plan.tries, isSerial: plan.isSerial, order: plan.order, locked: 0 };
  if (plan.tries > triesMax) state.flaw = 'starved';
  term.roots.push(root);
  lockNext(self, root);
}

/** Asks for the next lock of the attempt's order, or else runs the method. */
export function lockNext(self: Coordinator, { attempt, order, locked, isSerial }: Root): void {
  const to = order[locked];
  const isPatient = locked === 0;
  if (to === self.term.at) self.claim(attempt, isPatient);
  else if (to) self.send({ kind: 'visit', to, attempt, method: '', sender: attempt, tips: {}, isSerial, isPatient });
  else {
    const work = { bases: {}, tips: {}, seen: { [attempt.charAt(0)]: self.rows.value } };
    self.term.runs.push({ id: attempt, attempt, visit: undefined, isSerial, sent: 0, open: [], ...work });
  }
}

/** Aborts an attempt that still runs, and begins the next. */
export function giveWay(self: Coordinator, attempt: string, why: Retreat): void {
  const { script, state, term } = self;
  const root = term.roots.find((each) => each.attempt === attempt);
  if (!root) {
    if (script.has('a staged decision ignores wounds')) return;
    for (const to of Object.keys(self.rows.decisions[attempt] ?? {})) self.send(word(to, attempt));
    return;
  }
  if (why === 'wounded' && script.methodOf(attempt) === script.world.calls[0]) state.flaw = 'oldest wounded';
  for (const to of lockedBy(self, attempt)) self.send(word(to, attempt));
  self.release(attempt);
  // it would try until it learns of its end, so the model needs a bound
  if (term.isDeposed) return;
  const first = why.startsWith('blocked') && script.has('a retry locks the obstacle first') ? [why.slice(-1)] : [];
  const isSerial = root.isSerial || (why === 'overlap' && script.has('calls take turns after an overlap'));
  const order = [...new Set([...first, ...root.order])];
  beginAttempt(self, attempt.charAt(0), { tries: root.tries + 1, isSerial, order });
}

/** Stages the end of the root's method. */
export function decide(self: Coordinator, run: Run): void {
  const { attempt } = run;
  const { name, throws, onlyReads } = self.script.methodOf(attempt);
  const { value, decisions, answers } = self.rows;
  const tips = throws ? {} : run.tips;
  self.stage({
    value: throws || onlyReads ? value : value + name,
    decisions: Object.keys(tips).length > 0 ? merged(decisions, { [attempt]: tips }) : decisions,
    answers: merged(answers, { [name]: run.seen }),
  });
  announce(self, attempt, tips);
  const rule = throws ? 'an error frees when confirmed' : 'readers are freed when confirmed';
  for (const to of lockedBy(self, attempt))
    if (!tips[to]) self.safely(word(to, attempt), rule, 'a backup holds decisions');
  self.release(attempt);
}

/** Tells the writers of a decision. */
export function announce(self: Coordinator, attempt: string, tips: Table): void {
  for (const [to, tip] of Object.entries(tips)) {
    self.term.awaited = [...self.term.awaited, `${attempt} ${to}`];
    self.safely(word(to, attempt, tip), 'a decision leaves when confirmed', 'a backup holds decisions');
  }
}

/** A writer has the decision. */
export function takeSettled(self: Coordinator, attempt: string, from: string): void {
  const { script, term } = self;
  term.awaited = term.awaited.filter((each) => each !== `${attempt} ${from}`);
  const isAwaited = term.awaited.some((each) => each.startsWith(`${attempt} `));
  if (isAwaited && script.has('forgetting waits for all writers')) return;
  self.stage({ decisions: omit(self.rows.decisions, attempt) });
}

/** Answers a participant, unless the attempt runs or that answer already waits. */
export function answerInquiry(self: Coordinator, attempt: string, from: string): void {
  const { script, term } = self;
  if (term.roots.some((root) => root.attempt === attempt) && script.has('an inquiry waits for the attempt')) return;
  const answer = word(from, attempt, self.rows.decisions[attempt]?.[from]);
  const before = term.outbox;
  const rule = term.isDeposed ? 'an inquiry proves the term' : 'an inquiry answers when confirmed';
  self.safely(answer, rule, 'a backup holds answers of inquiries');
  if (before.some(({ message }) => JSON.stringify(message) === JSON.stringify(answer))) term.outbox = before;
}

function word(to: string, attempt: string, tip = ''): Settle {
  return { kind: 'settle', to, attempt, tip };
}

/** The other objects of which the root knows. */
function lockedBy({ term }: Coordinator, attempt: string): string[] {
  const { order, locked } = term.roots.find((root) => root.attempt === attempt) as Root;
  const visited = Object.keys(term.runs.find(({ id }) => id === attempt)?.bases ?? {});
  return [...new Set([...order.slice(0, locked + 1), ...visited])].filter((object) => object !== term.at);
}
