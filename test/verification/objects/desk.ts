/** The objects that errands call. Their `timeout` is short, so a slow method makes the calls behind it time out. */
import type { ObjectContext, ObjectDefinition, Objects } from '../../../actors/objects/index.js';
import type { Place } from './surroundings.js';
import type { Entry } from './told.js';

type Context = ObjectContext<Entry[], never>;

/** The methods. Each gives or throws the mark of the run that has decided. */
export interface DeskMethods {
  /** Adds an entry for this errand, or throws. */
  enter(ctx: Context, id: string): Promise<string>;
  /** Changes nothing itself. It throws before it calls, or else awaits an entry at the desk `to`. */
  relay(ctx: Context, id: string, to: string): Promise<string>;
  /** Keeps the key to itself for so long. */
  hold(ctx: Context, millis: number): Promise<void>;
}

/** The spawned desks. */
export type Desks = Objects<Entry[], DeskMethods, never>;

/** The code of the desks. */
export function deskOf(place: Place, desks: () => Desks): ObjectDefinition<Entry[], DeskMethods, never> {
  const { io, random, tell } = place.around;
  const decide = async (ctx: Context, method: 'enter' | 'relay', id: string, badLuck: number): Promise<string> => {
    const [mark, throws] = [place.fresh(), random() < badLuck];
    tell({ event: 'desk', id, mark, method, throws, contextId: ctx.id });
    await io(place.pick([0, 0, 1, 5]));
    if (throws) throw Object.assign(new Error('bad luck'), { mark });
    return mark;
  };
  return {
    state: () => [],
    methods: {
      async enter(ctx, id) {
        const mark = await decide(ctx, 'enter', id, 0.45);
        ctx.state.push({ id, mark });
        return mark;
      },
      async relay(ctx, id, to) {
        await decide(ctx, 'relay', id, 0.3);
        return desks().of(to).enter(id);
      },
      hold: (_, millis) => io(millis),
    },
  };
}
