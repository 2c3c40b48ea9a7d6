/**
 * The messages of a program, and those among them that must be in the state at the end:
 *
 * - Messages that a receipt or a reply has acknowledged, as long as they have a *keeper*. A keeper is an incarnation that
 *   has the message in its state and continues without a pause, or one that was in the group's view when a keeper left
 *   gracefully.
 * - Messages that an incarnation has dispatched, if that incarnation is still up or has left gracefully. After a
 *   graceful leave the members that were in the view are the keepers.
 */
import { hasInState, isInDomain, type Incarnation } from './incarnation.js';
import type { Saying } from './program.js';

/** A message of a program. */
export interface Said {
  readonly id: string;
  readonly how: Saying;
  readonly by: Incarnation;
  /** The id that the sender's node had. An exclusion gives it another, and may lose what was under way. */
  readonly as: string;
  isAcknowledged: boolean;
  /** The sender was told that the message failed or may have failed. */
  isRefused: boolean;
  /** The sender has left the group. Only the members that remained can lose the message now. */
  isBequeathed: boolean;
  /** Another process than the sender had the message, so it was not lost on its way. */
  wasHeard: boolean;
  readonly keepers: Set<Incarnation>;
}

/**
 * For this time after a pause, in milliseconds, an incarnation does not count as a keeper: it may have been excluded
 * without knowing it yet.
 */
const calmMillis = 5000;

/** The messages of a program and their keepers. */
export class Ledger {
  readonly #said: Said[] = [];
  readonly #incarnations: readonly Incarnation[];
  #isWaived = false;

  constructor(incarnations: readonly Incarnation[]) {
    this.#incarnations = incarnations;
  }

  say(id: string, how: Saying, by: Incarnation): Said {
    const said: Said = {
      ...{ id, how, by, as: by.node.id },
      ...{ isAcknowledged: false, isRefused: false, isBequeathed: false, wasHeard: false },
      keepers: new Set(),
    };
    this.#said.push(said);
    return said;
  }

  acknowledge(said: Said, now: number): void {
    said.isAcknowledged = true;
    this.look(now);
  }

  /** Notes which incarnations have which messages. Call this before anything happens to an incarnation. */
  look(now: number): void {
    const there = this.#incarnations.filter(({ phase }) => phase === 'up');
    for (const said of this.#said) {
      for (const incarnation of there) {
        if (!hasInState(incarnation, said.id)) continue;
        said.wasHeard ||= incarnation !== said.by;
        if (isSteady(incarnation, now)) said.keepers.add(incarnation);
      }
    }
  }

  /** Notes that an incarnation has ended without a leave, or pauses for so long that it may be excluded. */
  interrupt(incarnation: Incarnation): void {
    for (const { keepers } of this.#said) keepers.delete(incarnation);
  }

  /** Notes that the domain may lose any message. */
  waive(): void {
    this.#isWaived = true;
  }

  /** Notes that any incarnation may be excluded, so that what it has dispatched so far may fail. */
  doubtDispatches(): void {
    for (const said of this.#said) said.isRefused ||= said.how === 'dispatch';
  }

  /** Notes that an incarnation has left the group gracefully. The remaining members keep its messages. */
  bequeath(incarnation: Incarnation, successors: readonly Incarnation[], now: number): void {
    const steady = successors.filter((successor) => isSteady(successor, now));
    for (const said of this.#said) {
      const isOwn = said.by === incarnation && said.how === 'dispatch' && !said.isBequeathed && !hasFailed(said);
      if (isOwn) said.isAcknowledged = said.isBequeathed = true;
      if (said.keepers.delete(incarnation) || isOwn) for (const successor of steady) said.keepers.add(successor);
    }
  }

  /** The messages that are missing in the common state at the end, although they must be there. */
  lost(state: readonly string[], now: number): string[] {
    if (this.#isWaived) return [];
    this.look(now);
    return this.#said
      .filter(({ id }) => !state.includes(id))
      .flatMap(({ id, how, by, isAcknowledged, isRefused, isBequeathed, wasHeard, keepers }) => {
        const who = [...keepers].map(({ label }) => label).join(', ');
        if (isAcknowledged && keepers.size > 0)
          return [`${id} (${how}) was acknowledged and is lost, though ${who} went on`];
        const isOwed = how === 'dispatch' && by.phase === 'up' && !isRefused && !isBequeathed && !wasHeard;
        return isOwed ? [`${id} was dispatched by ${by.label}, which lives, and is lost`] : [];
      });
  }
}

function hasFailed({ isRefused, as, by }: Said): boolean {
  return isRefused && as !== by.node.id;
}

function isSteady(incarnation: Incarnation, now: number): boolean {
  return (
    incarnation.phase === 'up' &&
    !incarnation.isStill &&
    now - incarnation.stoodStillAt >= calmMillis &&
    isInDomain(incarnation)
  );
}
