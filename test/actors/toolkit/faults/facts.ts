/** What the processes of a run under faults write down, for the checkers. */

/** The terms that the workload uses and the checkers expect. */
export const terms = { limit: 5, window: 400, ttl: 150, permits: 2 } as const;

/** The fields of each kind of fact. */
export interface Fields {
  /** The process has seen this view of the domain. */
  domain: { number: number; nodes: string[] };
  /** `permits` is 0 for a reader. `asked` is the time of the call. */
  granted: { hold: string; lock: string; fence: number; permits: number; asked: number };
  /** The holder is about to release, or has learnt that its claim is void. */
  ended: { hold: string };
  wrote: { how: 'set' | 'update'; token: string; outcome: 'confirmed' | 'refused' | 'unknown' };
  counted: { sum: number };
  added: { job: string };
  began: { job: string; attempt: number };
  returned: { job: string; attempt: number; isSuccess: boolean; wasAborted: boolean };
  result: { job: string; attempt: number };
  /** A job is about to crash its process, which runs so many other jobs. */
  crashing: { job: string; neighbours: number };
  /** A map has taken so many of `tried` entries, after a deploy that gave all processes this limit; 0 is none. */
  filled: { cap: number; tried: number; accepted: number };
  took: { allowed: boolean; used: number; resetAt: number };
  /** A change of the map with a ttl, and the change before it. */
  changed: { change: string; after: string; age: number };
  /** A message of the topic, and the message before it. */
  heard: { publisher: string; n: number; after: string | null };
  /** What the process reads when all work has ended. */
  final: { set: string[]; update: string[]; sum: number; brief: number };
  /** An error that no fault explains. */
  surprise: { error: string };
}

/** A fact, with the id of its node and a time that all processes share. */
export type Fact<Kind extends keyof Fields = keyof Fields> = Fields[Kind] & { kind: Kind; node: string; at: number };

/** The facts of one kind. */
export function only<Kind extends keyof Fields>(facts: readonly Fact[], kind: Kind): Fact<Kind>[] {
  return facts.filter((fact): fact is Fact & Fact<Kind> => fact.kind === kind);
}
