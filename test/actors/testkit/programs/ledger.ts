/**
 * The messages of a program, and those among them that must be in the state at the end:
 *
 * - Messages that a receipt or a reply has acknowledged, as long as they have a *keeper*. A keeper is an incarnation that
 *   has the acknowledged message in its state and continues, or one that was in the group's view when a keeper left
 *   gracefully.
 * - Messages that an incarnation has dispatched, if that incarnation is still up or has left gracefully. After a
 *   graceful leave the members that were in the view are the keepers. A stable dispatch counts as acknowledged.
 *
 * `excuses.ts` lists the exceptions.
 */
import type { Excused } from '../../../verification/excusing/tally.js';
import { excuses } from './excuses.js';
import { hasInState, isAllStable, isInDomain, type Incarnation } from './incarnation.js';
import type { Saying } from './program.js';

/** A message of a program. */
export interface Said {
  readonly id: string;
  readonly how: Saying;
  readonly by: Incarnation;
  /** The id that the sender's node had. An exclusion gives it another, and may lose what was under way. */
  readonly as: string;
  isAcknowledged: boolean;
  /** The network was cut when the message was said, or later. */
  hasMetCut: boolean;
  /** Another process than the sender had the message, so it was not lost on its way. */
  wasHeard: boolean;
  readonly keepers: Set<Incarnation>;
}

/**
 * For this time after a pause, in milliseconds, an incarnation does not count as a successor: it may have been excluded
 * without knowing it yet.
 */
const calmMillis = 5000;

/** The messages of a program and their keepers. */
export class Ledger {
  readonly #said: Said[] = [];
  readonly #incarnations: readonly Incarnation[];
  readonly #givenUp = new Set<Said>();

  constructor(incarnations: readonly Incarnation[]) {
    this.#incarnations = incarnations;
  }

  say(id: string, how: Saying, by: Incarnation, isCut: boolean): Said {
    const said: Said = {
      ...{ id, how, by, as: by.node.id },
      ...{ isAcknowledged: false, hasMetCut: isCut, wasHeard: false },
      keepers: new Set(),
    };
    this.#said.push(said);
    return said;
  }

  acknowledge(said: Said): void {
    said.isAcknowledged = true;
    this.look();
  }

  /** Notes which incarnations have which messages. Call this before anything happens to an incarnation. */
  look(): void {
    const there = this.#incarnations.filter(({ phase }) => phase === 'up');
    for (const said of this.#said) {
      for (const incarnation of there) {
        if (!hasInState(incarnation, said.id)) continue;
        said.wasHeard ||= incarnation !== said.by;
        if (incarnation.log !== undefined) said.keepers.add(incarnation);
        if (incarnation === said.by && said.how === 'dispatch') said.isAcknowledged ||= isAllStable(incarnation);
      }
    }
  }

  /** Notes that an incarnation has ended without a leave. */
  interrupt(incarnation: Incarnation): void {
    for (const { keepers } of this.#said) keepers.delete(incarnation);
  }

  /** Notes that an incarnation has left while it was cut off, and has warned of that. */
  abandon(incarnation: Incarnation): void {
    this.interrupt(incarnation);
    this.giveUp(this.openOf(incarnation));
  }

  /** The messages of an incarnation that nothing has acknowledged so far. */
  openOf(incarnation: Incarnation): Said[] {
    return this.#said.filter(({ by, isAcknowledged }) => by === incarnation && !isAcknowledged);
  }

  /** Notes that a leaver could not pass these messages on, and has warned of that. */
  giveUp(messages: readonly Said[]): void {
    for (const said of messages) this.#givenUp.add(said);
  }

  /** Notes that an exclusion may make these dispatches fail; by default, all that were made so far. */
  doubtDispatches(messages: readonly Said[] = this.#said): void {
    for (const said of messages) said.hasMetCut = true;
  }

  /** Notes that an incarnation has left the group gracefully. The remaining members keep its messages. */
  bequeath(incarnation: Incarnation, successors: readonly Incarnation[], now: number): void {
    const steady = successors.filter((successor) => isSteady(successor, now));
    for (const said of this.#said) {
      const isOpen = !said.isAcknowledged && !mayHaveFailed(said) && !this.#givenUp.has(said);
      const isOwn = said.by === incarnation && said.how === 'dispatch' && isOpen;
      if (isOwn) said.isAcknowledged = true;
      if (said.keepers.delete(incarnation) || isOwn) for (const successor of steady) said.keepers.add(successor);
    }
  }

  /** The messages that are missing in the common state at the end, although they must be there. */
  lost(state: readonly string[]): string[] {
    this.look();
    return this.#said
      .filter((said) => !state.includes(said.id) && this.#excuseFor(said) === undefined)
      .filter(isOwed)
      .map(({ id, how, by, isAcknowledged, keepers }) => {
        const who = [...keepers].map(({ label }) => label).join(', ');
        if (isAcknowledged) return `${id} (${how}) was acknowledged and is lost, though ${who} went on`;
        return `${id} was dispatched by ${by.label}, which has not crashed, and is lost`;
      });
  }

  /** The messages that are missing in that state, and may be. */
  excused(state: readonly string[]): Excused[] {
    return this.#said.filter(isOwed).flatMap((said) => {
      const name = state.includes(said.id) ? undefined : this.#excuseFor(said);
      return name === undefined ? [] : [{ name, covers: [said.id] }];
    });
  }

  #excuseFor(said: Said): string | undefined {
    const { isAcknowledged, wasHeard, keepers } = said;
    if ((isAcknowledged || wasHeard) && keepers.size === 0) return excuses.allGone;
    if (isAcknowledged) return undefined;
    if (mayHaveFailed(said)) return excuses.underWay;
    return this.#givenUp.has(said) ? excuses.cutOffLeaver : undefined;
  }
}

function isOwed({ isAcknowledged, how, by }: Said): boolean {
  return isAcknowledged || (how === 'dispatch' && by.phase !== 'dead');
}

/** True if the sender was excluded, and could not tell whether others had delivered the message. */
function mayHaveFailed({ hasMetCut, wasHeard, as, by }: Said): boolean {
  return (hasMetCut || wasHeard) && as !== by.node.id;
}

function isSteady(incarnation: Incarnation, now: number): boolean {
  return (
    incarnation.phase === 'up' &&
    !incarnation.isStill &&
    now - incarnation.stoodStillAt >= calmMillis &&
    isInDomain(incarnation)
  );
}
