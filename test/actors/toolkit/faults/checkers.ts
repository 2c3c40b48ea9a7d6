/** The promises of the tools, each as a function that lists what breaks it in the facts of a run. */
import { type Fact, only, terms } from './facts.js';

type Checker = (facts: readonly Fact[]) => Iterable<string>;

const show = (...facts: unknown[]) => JSON.stringify(facts);

const idOf = ({ job, attempt }: Fact<'began' | 'returned' | 'result'>) => `${job} ${attempt}`;

function grouped<T>(items: readonly T[], keyOf: (item: T) => unknown): Map<unknown, T[]> {
  const groups = new Map<unknown, T[]>();
  for (const item of items) if (!groups.get(keyOf(item))?.push(item)) groups.set(keyOf(item), [item]);
  return groups;
}

function* repeated<T>(what: string, items: readonly T[], keyOf: (item: T) => unknown): Iterable<string> {
  for (const alike of grouped(items, keyOf).values()) if (alike.length > 1) yield `${what}: ${show(...alike)}`;
}

/** Returns when any process first knew that a node was out of the domain. */
function departures(facts: readonly Fact[]): (node: string) => number {
  const views = only(facts, 'domain');
  const times = new Map<string, number>();
  for (const { number, nodes } of views) {
    for (const node of nodes.filter((each) => !times.has(each))) {
      times.set(node, views.find((view) => view.number > number && !view.nodes.includes(node))?.at ?? Infinity);
    }
  }
  return (node) => times.get(node) ?? Infinity;
}

/** Two holders never have the same fence. The readers of one process count as one holder. */
function* fences(facts: readonly Fact[]): Iterable<string> {
  for (const alike of grouped(only(facts, 'granted'), ({ lock, fence }) => `${lock} ${fence}`).values()) {
    const holders = new Set(alike.map(({ permits, node, hold }) => (permits === 0 ? node : hold)));
    if (holders.size > 1) yield `one fence: ${show(...alike)}`;
  }
}

/** The order of the fences is a linearization: it agrees with real time, and each grant in it finds the lock free. */
function* locks(facts: readonly Fact[]): Iterable<string> {
  const outAt = departures(facts);
  const ends = grouped(only(facts, 'ended'), ({ hold }) => hold);
  const endOf = ({ hold, node }: Fact<'granted'>) => Math.min(ends.get(hold)?.[0]?.at ?? Infinity, outAt(node));
  for (const grants of grouped(only(facts, 'granted'), ({ lock }) => lock).values()) {
    grants.sort((one, other) => one.fence - other.fence);
    for (const [place, grant] of grants.entries()) {
      const rivals = grants.slice(0, place).filter(({ permits }) => permits + grant.permits > 0);
      const holding = rivals.filter((rival) => endOf(rival) > grant.at);
      if (holding.length >= Math.max(1, grant.permits)) yield `granted while held: ${show(grant, ...holding)}`;
      // a reader asks nobody, so it may begin just after the others have gone on without its process
      const later = rivals.find(({ asked, permits, node }) => asked > grant.at && (permits > 0 || asked < outAt(node)));
      if (later) yield `a later call has an earlier fence: ${show(grant, later)}`;
    }
  }
}

/** No confirmed write is lost, none is applied twice, and a refused one is not applied. */
function* writes(facts: readonly Fact[]): Iterable<string> {
  const counts = only(facts, 'counted');
  yield* repeated('one sum', counts, ({ sum }) => sum);
  for (const final of only(facts, 'final')) {
    const there = { set: new Set(final.set), update: new Set(final.update) };
    yield* repeated('applied twice', final.update, (token) => token);
    if (!counts.every(({ sum }) => sum <= final.sum)) yield `${final.node} has lost an increment`;
    for (const write of only(facts, 'wrote')) {
      const wrong = there[write.how].has(write.token) ? 'refused' : 'confirmed';
      if (write.outcome === wrong) yield `${final.node} contradicts ${show(write)}`;
    }
  }
}

/** Every added job is done. Its result is that of its last success, or came late from a process that was out of the view. */
function* jobsDone(facts: readonly Fact[]): Iterable<string> {
  const outAt = departures(facts);
  const beginnings = grouped(only(facts, 'began'), idOf);
  const successes = grouped(
    only(facts, 'returned').filter(({ isSuccess }) => isSuccess),
    ({ job }) => job,
  );
  for (const { job } of only(facts, 'added')) if (!successes.has(job)) yield `never done: ${job}`;
  for (const result of only(facts, 'result')) {
    const attempts = (successes.get(result.job) ?? []).map(({ attempt }) => attempt);
    const last = Math.max(...attempts);
    const isLate =
      attempts.includes(result.attempt) && outAt(beginnings.get(idOf(result))?.[0]?.node ?? '') < result.at;
    if (last !== result.attempt && !isLate) yield `not the result of attempt ${last}: ${show(result)}`;
  }
}

/**
 * A job begins again only after it has thrown, or after its process is out of the view. If that process comes back and
 * takes the job again, the attempt in between is aborted.
 */
function* jobsOnce(facts: readonly Fact[]): Iterable<string> {
  const outAt = departures(facts);
  const returns = grouped(only(facts, 'returned'), idOf);
  yield* repeated('one attempt', only(facts, 'began'), idOf);
  for (const attempts of grouped(only(facts, 'began'), ({ job }) => job).values()) {
    for (const [place, next] of attempts.sort((one, other) => one.attempt - other.attempt).entries()) {
      const before = attempts[place - 1];
      if (!before || outAt(before.node) <= next.at) continue;
      const end = returns.get(idOf(before))?.[0];
      if (end?.wasAborted && attempts.slice(0, place - 1).some(({ node }) => outAt(node) <= before.at)) continue;
      if (!end || end.isSuccess || end.at > next.at) yield `begun again: ${show(before, end, next)}`;
    }
  }
}

/** A job that has crashed a process has no neighbours when it does so again. */
function* poison(facts: readonly Fact[]): Iterable<string> {
  for (const crashes of grouped(only(facts, 'crashing'), ({ job }) => job).values()) {
    for (const crash of crashes.slice(1)) if (crash.neighbours > 0) yield `not alone: ${show(crash)}`;
  }
}

/** After a deploy, the limit of the new program holds. */
function* settings(facts: readonly Fact[]): Iterable<string> {
  for (const fact of only(facts, 'filled')) if (fact.accepted !== (fact.cap || fact.tried)) yield show(fact);
}

/** Each window allows exactly its limit, and windows do not overlap. */
function* limits(facts: readonly Fact[]): Iterable<string> {
  const takes = only(facts, 'took');
  yield* repeated(
    'counted as one',
    takes.filter(({ allowed }) => allowed),
    ({ resetAt, used }) => `${resetAt} ${used}`,
  );
  for (const take of takes) if (take.allowed ? take.used > terms.limit : take.used !== terms.limit) yield show(take);
  const ends = [...new Set(takes.map(({ resetAt }) => resetAt))].sort((one, other) => one - other);
  for (const [place, end] of ends.entries()) if (end - (ends[place - 1] ?? 0) < terms.window) yield `overlap at ${end}`;
}

/** An entry expires between the same changes everywhere, and not early. */
function* expiry(facts: readonly Fact[]): Iterable<string> {
  for (const alike of grouped(only(facts, 'changed'), ({ change }) => change).values()) {
    if (new Set(alike.map(({ after }) => after)).size > 1) yield `at different points: ${show(...alike)}`;
    // the group's time follows each of two wall clocks to within ten milliseconds
    if (alike.some(({ change, age }) => change.startsWith('expired') && age < terms.ttl - 22))
      yield `early: ${show(...alike)}`;
  }
  for (const { node, brief } of only(facts, 'final')) if (brief > 0) yield `${node} keeps ${brief} entries`;
}

/** All subscribers hear one sequence without unreported gaps, and each publisher's messages in its order. */
function* topics(facts: readonly Fact[]): Iterable<string> {
  const heard = only(facts, 'heard');
  for (const alike of grouped(heard, ({ publisher, n }) => `${publisher} ${n}`).values()) {
    if (new Set(alike.flatMap(({ after }) => after ?? [])).size > 1) yield `different orders: ${show(...alike)}`;
  }
  for (const row of grouped(heard, ({ node, publisher }) => `${node} ${publisher}`).values()) {
    for (const [place, fact] of row.entries())
      if (fact.n <= (row[place - 1]?.n ?? 0)) yield `out of order: ${show(fact)}`;
  }
}

/** The run has done everything that the checkers look at, and has met no strange error. */
function* run(facts: readonly Fact[]): Iterable<string> {
  const kinds = ['granted', 'wrote', 'counted', 'result', 'took', 'changed', 'heard', 'final'] as const;
  for (const kind of kinds) if (only(facts, kind).length === 0) yield `no fact of the kind '${kind}'`;
  for (const { node, error } of only(facts, 'surprise')) yield `${node}: ${error}`;
}

/** The checkers by the names of their promises. */
export const checkers = {
  FENCE: fences,
  LOCK: locks,
  WRITE: writes,
  DONE: jobsDone,
  ONCE: jobsOnce,
  ALONE: poison,
  SETTING: settings,
  LIMIT: limits,
  TTL: expiry,
  TOPIC: topics,
  RUN: run,
} satisfies Record<string, Checker>;

/** The first violations of each promise. */
export function violationsIn(facts: readonly Fact[]): string[] {
  const sorted = facts.toSorted((one, other) => one.at - other.at);
  return Object.entries(checkers).flatMap(([name, check]) =>
    [...check(sorted)].slice(0, 2).map((what) => `${name} ${what}`),
  );
}
