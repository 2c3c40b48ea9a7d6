/**
 * An *errand* is one entry at a desk. A method, its *root*, asks for that in a loop of tries with the same arguments.
 * The root may fail after its loop, and the library then runs a send or timer again.
 */
import type { Ref } from 'nact';
import { read } from '../../../actors/index.js';
import { CallFailed, type ObjectProps, spawnObjects } from '../../../actors/objects/index.js';
import { deskOf, type Desks } from './desk.js';
import type { Place } from './surroundings.js';
import type { Entry, TryEnd } from './told.js';

/** The argument of a root. */
export interface Errand {
  readonly id: string;
  readonly how: 'call' | 'send' | 'timer';
  /** The desk that gets the entry, and the one that passes the tries on to it. */
  readonly desk: string;
  readonly relay: string | undefined;
  readonly tries: number;
  /** True if a try with an unknown outcome is repeated too. */
  readonly isBold: boolean;
  /** Until this time the root fails by chance. So a send or timer does not use up its attempts. */
  readonly unluckyUntil: number;
  /** From this time on the relay no longer throws by itself. */
  readonly luckyAt: number;
}

/** The errands of a run. A run without some of these parts shows the faults of the others alone. */
export interface ErrandPlan {
  /** The props in which the desks differ from the other objects. */
  readonly props: { readonly shards: number; readonly timeout: number };
  readonly hasRelays: boolean;
  readonly hasHolds: boolean;
}

/** The keys of the roots, among the other objects. */
export const rootKeys = ['r0', 'r1', 'r2'];
const deskKeys = ['d0', 'd1', 'd2', 'd3'];
const relayKeys = ['e0', 'e1', 'e2'];
const unluckyMillis = 10_000;

/** One process's part in the errands. */
export class Errands {
  readonly desks: Desks;

  constructor(
    system: Ref<never>,
    private readonly place: Place,
    private readonly plan: ErrandPlan,
    props: ObjectProps,
  ) {
    const definition = deskOf(place, () => this.desks);
    this.desks = spawnObjects(system, definition, 'desks', { ...props, ...plan.props });
  }

  /** A new errand. */
  draw(): Errand {
    const { place, plan } = this;
    const { random, clock } = place.around;
    return {
      id: place.fresh(),
      how: place.pick(['call', 'send', 'send', 'timer', 'timer'] as const),
      desk: place.pick(deskKeys),
      relay: plan.hasRelays && random() < 0.5 ? place.pick(relayKeys) : undefined,
      tries: place.pick([2, 3, 4, 4]),
      isBold: random() < (plan.hasHolds ? 0.8 : 0.4),
      unluckyUntil: clock() + unluckyMillis,
      luckyAt: clock() + place.pick([50, 100, 300, 2000]),
    };
  }

  /** One run of a root, up to its commit. Resolves with its mark. It may fail while a try is still open. */
  async run(errand: Errand): Promise<string> {
    const { random, clock, io, tell } = this.place.around;
    const { id, how, relay } = errand;
    const [run, isUnlucky] = [this.place.fresh(), clock() < errand.unluckyUntil && random() < 0.6];
    tell({ event: 'errand', id, run, how, isRelayed: relay !== undefined });
    const loop = this.#loop(errand, run);
    await (isUnlucky && random() < 0.15 ? Promise.race([loop, io(this.place.pick([1, 5, 20]))]) : loop);
    if (isUnlucky) throw new Error('bad luck');
    await io(this.place.pick([0, 1, 20]));
    return run;
  }

  /** Calls each desk once, with no effect. Resolves with what has gone wrong. */
  async callAll(): Promise<string[]> {
    const ends = await Promise.allSettled([...deskKeys, ...relayKeys].map((key) => this.desks.of(key).hold(0)));
    return ends.flatMap((end) => (end.status === 'rejected' ? String(end.reason) : []));
  }

  /** Reads the entries that have committed. */
  async entries(): Promise<Entry[]> {
    const all = deskKeys.map((key) => read(this.desks.of(key), (entries) => entries, { linearizable: true }));
    return (await Promise.all(all)).flat();
  }

  /** Resolves when a try has succeeded or none is left. Rejects with an error that it must not repeat. */
  async #loop(errand: Errand, run: string): Promise<void> {
    const { tell, random } = this.place.around;
    const { id, desk, relay, tries } = errand;
    const target = this.desks.of(relay ?? desk);
    for (let number = 1; number <= tries; number++) {
      // the next try times out without a run, and the one after it is in time
      if (this.plan.hasHolds && errand.isBold && number < tries && random() < (number === 2 ? 0.9 : 0.05))
        target.hold(1.5 * this.plan.props.timeout).catch(() => undefined);
      tell({ event: 'try', run, number });
      try {
        const mark = await (relay === undefined ? target.enter(id) : target.relay(id, desk, errand.luckyAt));
        return tell({ event: 'tried', run, number, end: 'entered', mark });
      } catch (error) {
        tell({ event: 'tried', run, number, ...endOf(error) });
        if (!mayRepeat(errand, error)) throw error;
      }
    }
  }
}

/** How a try has ended that has rejected with this. */
export function endOf(error: unknown): TryEnd {
  if (error instanceof CallFailed) return { end: error.mayHaveTakenEffect ? 'unknown' : 'refused', code: error.code };
  const { mark } = error as { mark?: string };
  return mark === undefined ? { end: 'broken', code: String(error) } : { end: 'thrown', mark };
}

/** A run that has ended can call no more. A relay that has met its time limit may have made its call before. */
function mayRepeat({ isBold, relay }: Errand, error: unknown): boolean {
  if (!(error instanceof CallFailed)) return endOf(error).end === 'thrown';
  if (error.mayHaveTakenEffect) return isBold;
  return error.code !== 'ended' && (error.code !== 'time-limit' || relay === undefined);
}
