/** The objects that errands call. Their `timeout` is short, so a slow method makes the calls behind it time out. */
import { createHash } from 'node:crypto';
import type { ObjectContext, ObjectDefinition, SpawnedObjects } from '../../../actors/objects/index.js';
import { book } from './booking.js';
import type { Place } from './surroundings.js';
import type { Entry } from './told.js';

type Context = ObjectContext<Entry[], never>;

/** The methods. Each gives or throws the mark of the run that has decided. */
export interface DeskMethods {
  /** Adds an entry for this errand, or throws. */
  enter(ctx: Context, id: string): Promise<string>;
  /**
   * Changes nothing itself. It throws before it calls, or else awaits an entry at the desk `to`. It throws only until
   * `luckyAt`, and for some values of `ctx.id`. So no second run takes back the call of a first, as rule B4 would let it.
   */
  relay(ctx: Context, id: string, to: string, luckyAt: number): Promise<string>;
  /** Books a payment, or throws. */
  pay(ctx: Context, id: string, amount: number): Promise<string>;
  /** Keeps the key to itself for so long. */
  hold(ctx: Context, millis: number): Promise<void>;
}

/** The spawned desks. */
export type Desks = SpawnedObjects<Entry[], DeskMethods, never>;

/** The code of the desks. */
export function deskOf(place: Place, desks: () => Desks): ObjectDefinition<Entry[], DeskMethods, never> {
  const { io, random, clock, tell } = place.around;
  const decide = async (ctx: Context, method: 'enter' | 'relay', id: string, throws: boolean): Promise<string> => {
    const mark = place.fresh();
    tell({ event: 'desk', id, mark, method, throws, contextId: ctx.id });
    await io(place.pick([0, 0, 1, 5]));
    if (throws) throw Object.assign(new Error('bad luck'), { mark });
    return mark;
  };
  return {
    state: () => [],
    methods: {
      async enter(ctx, id) {
        const mark = await decide(ctx, 'enter', id, random() < 0.45);
        ctx.state.push({ id, mark });
        return mark;
      },
      async relay(ctx, id, to, luckyAt) {
        const isUnlucky = createHash('sha256').update(ctx.id).digest().readUInt8() < 100;
        await decide(ctx, 'relay', id, isUnlucky && clock() < luckyAt);
        return desks().of(to).enter(id);
      },
      async pay(ctx, id, amount) {
        const booking = await book(place, id, amount);
        ctx.state.push(booking);
        return booking.mark;
      },
      hold: (_, millis) => io(millis),
    },
  };
}
