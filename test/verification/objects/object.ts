/** The objects of the workload. No two runs of a method do the same: chance picks their pauses, errors and effects. */
import type { ObjectContext, ObjectDefinition, SpawnedObjects } from '../../../actors/objects/index.js';
import { type Errand, type Errands, rootKeys } from './errand.js';
import { book } from './booking.js';
import type { Place } from './surroundings.js';
import type { Call, Effect, Seen, Verb } from './told.js';

/** The argument of a method. */
export interface Order {
  readonly id: string;
  readonly verb: Verb;
  /** So many generations of sends and timers may follow. */
  readonly hops: number;
  /** The method calls the first of these keys, that one the next, and so on. */
  readonly chain: readonly string[];
}

/** A method's result, and the fields of its own error. */
export interface Answer {
  readonly mark: string;
  readonly seen: Seen;
}

/** Each version keeps the marks in a field of another name. */
export type State = Record<string, string[]>;
type Context = ObjectContext<State, string>;

/** The methods. */
export interface Methods {
  act(ctx: Context, order: Order): Answer | Promise<Answer>;
  keep(ctx: Context, lines: readonly string[]): void;
  /** The root of an errand. */
  insist(ctx: Context, errand: Errand): Promise<void>;
  /** Makes the send or timer that is the root of an errand. */
  post(ctx: Context, errand: Errand): void;
  /** Books a payment, or throws. Gives or throws the mark of its run. */
  pay(ctx: Context, id: string, amount: number): Promise<string>;
  /** Changes nothing itself, and awaits the payment at the object `to`. */
  forward(ctx: Context, id: string, amount: number, to: string): Promise<string>;
}

/** What the methods need of their process. */
export interface Home extends Place {
  readonly errands: Errands;
  readonly objects: SpawnedObjects<State, Methods, string>;
  readonly keys: readonly string[];
  readonly timeLimit: number;
  order(id: string, key: string, hops: number): Order;
  /** Makes a call and tells its end. Rejects only with an error of the library. */
  call(how: Call['how'], key: string, order: Order): Promise<void>;
}

/** An object that is removed sends its marks to this one, as `key mark`. */
export const archive = 'archive';

/** An odd release changes the methods, and drops `previous`. An even one changes the shape of the state too. */
export const versionOf = (release: number): number => release >> 1;

/** The marks in a state. Throws if that has another shape than this release knows. */
export function marksIn(state: State, release: number): string[] {
  const marks = state[`v${versionOf(release)}`];
  if (!marks) throw new TypeError(`release ${release} has got a state of the shape ${Object.keys(state).join()}`);
  return marks;
}

/** The code of a release. */
export function definitionOf(home: Home, release: number): ObjectDefinition<State, Methods, string> {
  const version = versionOf(release);
  const { tell, clock, random } = home.around;
  return {
    version,
    previous: release > 0 && release % 2 === 0 ? definitionOf(home, release - 1) : undefined,
    upgrade: (old: State, from) => ({ [`v${version}`]: marksIn(old, 2 * from.version) }),
    state: () => ({ [`v${version}`]: [] }),
    methods: {
      act(ctx, order) {
        const { id, verb, chain } = order;
        const marks = marksIn(ctx.state, release);
        const [mark, seen] = [home.fresh(), marks.at(-1) ?? null];
        tell({ event: 'run', mark, id, verb, seen, version, key: ctx.key, contextId: ctx.id, clock: clock() });
        // the changes come first, so that an error or a fault has something to take back
        if (verb !== 'look') marks.push(mark);
        if (verb !== 'look') ctx.emit(mark);
        const effects = verb === 'write' && order.hops > 0 ? affect(home, ctx, this, order.hops - 1, release) : [];
        if (verb === 'remove') {
          ctx.send(home.objects.of(archive)).keep(marks.map((each) => `${ctx.key} ${each}`));
          ctx.remove();
        }
        const end = (): Answer => {
          if (random() < 0.1) throw Object.assign(new Error('bad luck'), { mark, seen });
          if (verb !== 'look' && verb !== 'hang') tell({ event: 'return', mark, effects });
          return { mark, seen };
        };
        const isQuick = chain.length === 0 && verb !== 'hang' && random() < 0.5;
        return isQuick ? end() : wait(home, ctx, order, seen).then(end);
      },
      keep: (ctx, lines) => void marksIn(ctx.state, release).push(...lines),
      async insist(ctx, errand) {
        const mark = await home.errands.run(errand);
        marksIn(ctx.state, release).push(mark);
      },
      async pay(ctx, id, amount) {
        const booking = await book(home, id, amount);
        marksIn(ctx.state, release).push(JSON.stringify(booking));
        return booking.mark;
      },
      forward: (_, id, amount, to) => home.objects.of(to).pay(id, amount),
      post(ctx, errand) {
        if (errand.how === 'timer') ctx.after(home.pick([0, 5, 200]), this).insist(errand);
        else ctx.send(home.objects.of(home.pick(rootKeys))).insist(errand);
      },
    },
  };
}

/** Makes sends and timers. Their ids belong to this run, so those of a run that does not commit stand out. */
function affect(home: Home, ctx: Context, self: Methods, hops: number, release: number): Effect[] {
  const to = home.pick(home.keys);
  return Array.from({ length: 1 + (release % 2) }, (): Effect => {
    const [id, kind] = [home.fresh(), home.pick(['send', 'send', 'send', 'timer', 'alarm', 'cancel'] as const)];
    if (kind === 'cancel') {
      ctx.cancel('alarm');
      return { kind, slot: 'alarm' };
    }
    if (kind === 'send') {
      ctx.send(home.objects.of(to)).act(home.order(id, to, hops));
      return { kind, id, to };
    }
    const millis = home.pick([0, 5, 200, 1500]);
    const due = home.around.clock() + millis;
    ctx.after(millis, self, kind === 'alarm' ? { name: kind } : {}).act(home.order(id, ctx.key, hops));
    return { kind: 'timer', id, due, slot: kind === 'alarm' ? kind : id };
  });
}

/** Awaits other objects and I/O. It ignores `ctx.signal`, so a deposed run goes on. */
async function wait(home: Home, ctx: Context, { id, verb, hops, chain }: Order, seen: Seen): Promise<void> {
  const { io, random, tell } = home.around;
  const [next, ...rest] = chain;
  if (verb === 'hang') return io(home.timeLimit + 100);
  if (next !== undefined) {
    const verbs = hops > 0 ? (['write', 'look', 'write'] as const) : (['write'] as const);
    const orders = verbs.map((each, i): Order => ({ id: `${id}/${i}`, verb: each, hops: 0, chain: i ? [] : rest }));
    await Promise.all(orders.map((order) => home.call('nested', next, order)));
    tell({ event: 'confirmed', key: ctx.key, seen });
  } else if (random() < 0.3) {
    await ctx.confirmed();
    tell({ event: 'confirmed', key: ctx.key, seen });
  }
  await io(random() < 0.03 ? 400 : home.pick([0, 1, 5, 20]));
}
