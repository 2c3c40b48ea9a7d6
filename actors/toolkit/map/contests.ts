/**
 * Makes `update` fair. The winner of a compare-and-set learns the result first, and would win every later one too. So
 * the sessions whose updates have lost stand in line, and only the first of them may update the key.
 */

/** By key: the sessions in line, and since when the first one is first. */
export type Contests = Map<string, { line: string[]; since: number }>;

/** The first session loses its place after this time, in milliseconds: its function may never return. */
const turnMillis = 1000;

/** True if the session may write now. Otherwise it stands in line. `isLatest`: it has seen the latest value. */
export function wins(contests: Contests, key: string, session: string, isLatest: boolean, time: number): boolean {
  const known = contests.get(key);
  if (known && time - known.since > turnMillis) stepOut(contests, key, known.line[0] as string, time);
  const line = contests.get(key)?.line;
  if (isLatest && (line?.[0] ?? session) === session) {
    stepOut(contests, key, session, time);
    return true;
  }
  if (!line) contests.set(key, { line: [session], since: time });
  else if (!line.includes(session)) line.push(session);
  return false;
}

/** Takes a session out of the line for a key. */
export function stepOut(contests: Contests, key: string, session: string, time: number): void {
  const contest = contests.get(key);
  if (!contest) return;
  if (contest.line[0] === session) contest.since = time;
  contest.line = contest.line.filter((other) => other !== session);
  if (contest.line.length === 0) contests.delete(key);
}
