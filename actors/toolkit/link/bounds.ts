/**
 * Decides a map's limits when its processes give different ones, as they do during a deploy.
 *
 * Each session has a *claim*: the limits that its process gives, perhaps none. For each limit, the newest claim that
 * names it wins. If no claim names it, the default applies. A claim ends with its session, and keeps its age when its
 * process rejoins. A group without claims keeps its limits until a process makes one.
 *
 * Claims are stored as extra keys of the bounds.
 */
import { onePerLink } from './one-per-link.js';
import type { ToolLink } from './link.js';
import { nextStamp, timeOf } from './machine.js';

interface BoundsClaim {
  readonly given: object;
  /** Orders the claims. */
  readonly since: number;
  /** Asks the group to make this claim the newest, whatever the clocks say. */
  readonly isNew?: boolean;
}

const prefix = 'claim of ';

/** Its result claims limits in each session of this process. Every map object calls that, even without limits. */
export const claimantOf = onePerLink((link: ToolLink) => {
  let given: Readonly<Record<string, unknown>> | undefined;
  let since: number | undefined;
  const opened = () => {
    if (link.session === undefined) return;
    const isNew = since === undefined;
    since ??= nextStamp(0, timeOf(link));
    const claim = { given, since, isNew };
    link.tell(['bound', { ...given, [prefix + link.session]: claim }], (agreed?: number) => {
      if (claim.given === given) since = agreed ?? since;
    });
  };
  link.listeners.add({ opened });
  return (more: object = {}) => {
    if (given && Object.keys(more).length === 0) return;
    given = { ...given, ...more };
    since = undefined;
    opened();
  };
});

/** Computes a machine's bounds. Each method returns the next bounds. Keys without a default stay as they are. */
export class BoundsClaims<Bounds extends object> {
  constructor(private readonly defaults: Partial<Bounds>) {}

  /** For the operation `bound`. The second value is the operation's result. */
  bind(bounds: Bounds, told: Partial<Bounds>, session: string): [Bounds, number | undefined] {
    const next = { ...bounds, ...told };
    const claims = claimsIn(bounds);
    let claim = claimsIn(told).get(session);
    if (!claim) {
      // an old log may hold limits without a claim
      const given = this.#limitsIn(told);
      if (Object.keys(given).length === 0) return [next, undefined];
      claim = { given: { ...claims.get(session)?.given, ...given }, since: 0, isNew: true };
    }
    const since = Math.max(claim.since, ...(claim.isNew ? [...claims.values()].map((other) => other.since + 1) : []));
    return [this.#with(next, claims.set(session, { given: claim.given, since })), since];
  }

  /** For `Machine.drop`. */
  drop(bounds: Bounds, sessions: ReadonlySet<string>): Bounds {
    const claims = claimsIn(bounds);
    return [...sessions].filter((session) => claims.delete(session)).length > 0 ? this.#with(bounds, claims) : bounds;
  }

  /** Lets each of these sessions that has no claim claim the present limits. All other claims end. */
  grant(bounds: Bounds, sessions: Iterable<string>): Bounds {
    const claims = claimsIn(bounds);
    const assumed = { given: this.#limitsIn(bounds), since: 0 };
    return this.#with(bounds, new Map([...sessions].map((session) => [session, claims.get(session) ?? assumed])));
  }

  #limitsIn(bounds: object): object {
    return Object.fromEntries(Object.entries(bounds).filter(([key]) => key in this.defaults));
  }

  #with(bounds: Bounds, claims: ReadonlyMap<string, BoundsClaim>): Bounds {
    const next: Record<string, unknown> = Object.fromEntries(
      Object.entries(bounds).filter(([key]) => !key.startsWith(prefix)),
    );
    if (claims.size > 0) Object.assign(next, this.defaults);
    const oldestFirst = [...claims].sort(([a, one], [b, other]) => one.since - other.since || (a < b ? -1 : 1));
    for (const [session, claim] of oldestFirst) Object.assign(next, claim.given, { [prefix + session]: claim });
    return next as Bounds;
  }
}

/** The claims by session. */
function claimsIn(bounds: object): Map<string, BoundsClaim> {
  const entries = Object.entries(bounds).filter(([key]) => key.startsWith(prefix));
  return new Map(entries.map(([key, claim]) => [key.slice(prefix.length), claim as BoundsClaim]));
}
