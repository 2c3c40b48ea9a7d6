/**
 * A version vector: which writes a map has seen. A merge tells from this, without any clock, whether one side or both
 * have changed a key. Every side applies the operations of a session in order and without gaps, so one count for each
 * session is enough.
 */

/** Names an operation, in the same way at every side. */
export type WriteId = readonly [session: string, number: number];

/** Where a value or a deletion comes from. */
export interface WriteOrigin {
  /** A timestamp that orders conflicting writes; finding conflicts ignores it. 0 for an initial entry. */
  readonly at: number;
  /** The writes that have made it, the latest last. */
  readonly writes: readonly WriteId[];
  /** Set if the last of them has only moved the entry's expiry. */
  readonly isTouched?: true;
}

/** The origin without its last write that only moved the expiry. */
export function untouched(origin: WriteOrigin): WriteOrigin {
  return origin.isTouched ? { at: origin.at, writes: origin.writes.slice(0, -1) } : origin;
}

interface Known {
  count: number;
  /** The latest writes that had no effect here. One in flight at a partition may have succeeded at the other side. */
  refused: number[];
  /** The last round in which the session was active or referred to. */
  round: number;
}

const refusedMax = 256;
/** A round lasts for so many new sessions. A session is forgotten after a whole round without use. */
const roundSessions = 4096;

/** A version vector by session, with the writes that were refused as exceptions. */
export class Knowledge {
  readonly sessions = new Map<string, Known>();
  /** The sessions that have sent operations to this state, and have not ended. */
  readonly open = new Set<string>();
  round = 0;
  newcomers = 0;

  /** Counts the next operation of a session. */
  next(session: string): WriteId {
    this.open.add(session);
    return [session, ++this.#renew(session).count];
  }

  refuse([session, number]: WriteId): void {
    const { refused } = this.#renew(session);
    if (refused.push(number) > refusedMax) refused.shift();
  }

  hasSeen({ writes }: WriteOrigin): boolean {
    return writes.every(([session, number]) => includes(this.sessions.get(session), number));
  }

  /** Adds what another side has seen. */
  learn(other: Knowledge): void {
    for (const [session, theirs] of other.sessions) {
      const own = this.sessions.get(session) ?? this.#renew(session);
      const refused = [...new Set([...own.refused, ...theirs.refused])];
      own.refused = refused.filter((number) => !includes(own, number) && !includes(theirs, number)).slice(-refusedMax);
      if (theirs.count > own.count) this.#renew(session).count = theirs.count;
    }
  }

  /** Forgets old sessions if a round is over. `inUse` has the origins that the map still holds. */
  tidy(inUse: Iterable<WriteOrigin>): void {
    if (this.newcomers < roundSessions) return;
    this.newcomers = 0;
    this.round += 1;
    for (const session of this.open) this.#renew(session);
    for (const { writes } of inUse) for (const [session] of writes) this.#renew(session);
    for (const [session, { round }] of this.sessions) if (round < this.round - 1) this.sessions.delete(session);
  }

  #renew(session: string): Known {
    let known = this.sessions.get(session);
    if (!known) {
      this.sessions.set(session, (known = { count: 0, refused: [], round: 0 }));
      this.newcomers += 1;
    }
    known.round = this.round;
    return known;
  }
}

function includes(known: Known | undefined, number: number): boolean {
  return known !== undefined && number <= known.count && !known.refused.includes(number);
}
