/**
 * The actor of the random programs. It sends, sets and cancels as a hash of its history says, and keeps books of that
 * in its state. The oracle reads only these books.
 */
import { createHash } from 'node:crypto';
import type { Ref } from 'nact';
import { type GroupRef, groupRef, type ReplicatedContext, spawnReplicated, type View } from '../../../actors/index.js';
import { chance, createRandom, integer, pick } from '../../../transport/simulation/random.js';
import type { Conductor } from '../ticking/conductor.js';
import { type Order, planned, type Score } from '../ticking/metronome.js';
import type { GroupPlan } from './plan.js';

/** A message from outside, a send, or the message of a timer. */
export interface Message {
  /** No other history makes a message with the same id. */
  readonly id: string;
  /** How many more steps may follow from it. */
  readonly hops: number;
  readonly from?: string;
  /** The id of the source's send before it to the same target. */
  readonly previous?: string | undefined;
  readonly isTimer?: true;
  /** The call that has made it has thrown, so it must never arrive. */
  readonly isVoid?: boolean;
  readonly padding?: string;
  /** Such a message is only for the actor's metronome. */
  readonly order?: Order;
}

/** A timer that has to fire. One of `onView` fires at `at` or later, and has no known turn. */
interface Pending {
  readonly id: string;
  readonly at: number;
  readonly name: string | undefined;
  readonly isOfView: boolean;
}

/** The state. */
export interface Books {
  /** A hash of all that the state has been through. */
  history: string;
  /** Names the first view. */
  life: string | undefined;
  /** The ids of the sends by target, and the sends that have come by source. */
  readonly sent: Record<string, string[]>;
  readonly got: Record<string, Pick<Message, 'id' | 'previous'>[]>;
  /** In the order of their creation. */
  pending: Pending[];
  fired: number;
  score?: Score;
  readonly faults: string[];
  readonly ballast: string;
}

/** What any replica of a group has seen, also one that has died. */
export interface Witness {
  readonly now: () => number;
  /** When each state has begun, by its first view. */
  readonly lives: Map<string, number>;
  /** By the id of a send: when it was first made, and when it last arrived. */
  readonly made: Map<string, number>;
  readonly arrivals: Map<string, { readonly from: string; readonly at: number }>;
}

/** The ref of such an actor. */
export type Actor = GroupRef<Message, Books>;

/** No run lasts so long, and no timer of the runtime. */
export const farMillis = 2 ** 32;
const delays = [0, 0, 1, 5, 5, 40, 300, 2500, farMillis];

/** Spawns a member. */
export function spawnActor(system: Ref<never>, plan: GroupPlan, witness: Witness, conductor?: Conductor): Actor {
  const targets = plan.targets.map((name) => ({ name, ref: groupRef<Message>(system, name) }));
  const take = (books: Books, message: Message, ctx: ReplicatedContext<Message>): Books => {
    if (message.order) return { ...books, score: conductor!.runActor(books.score, message, ctx) };
    noteArrival(books, message, ctx.time, witness);
    return act(books, message, ctx, { targets, witness });
  };
  const onView = (books: Books, view: View, ctx: ReplicatedContext<Message>): Books => {
    const id = `${view.id} ${view.members.map((member) => member.id).join()}`;
    books.life ??= id;
    if (!witness.lives.has(books.life)) witness.lives.set(books.life, witness.now());
    return act(books, { id, hops: 1 }, ctx, { targets, witness }, true);
  };
  const slowly =
    <Input>(f: (books: Books, input: Input, ctx: ReplicatedContext<Message>) => Books) =>
    async (books: Books, input: Input, ctx: ReplicatedContext<Message>) => {
      await Promise.resolve();
      return f(books, input, ctx);
    };
  return spawnReplicated<Books, Message>(system, plan.isAsync ? slowly(take) : take, plan.name, {
    initialStateFunc: () => emptyBooks(plan),
    onView: plan.isAsync ? slowly(onView) : onView,
    queueLengthMax: plan.queueLengthMax,
    durable: plan.isDurable,
    ...(plan.isDurable && { snapshotEvery: plan.snapshotEvery }),
  });
}

function emptyBooks({ name, ballast }: GroupPlan): Books {
  return {
    history: name,
    life: undefined,
    sent: {},
    got: {},
    pending: [],
    fired: 0,
    faults: [],
    ballast: 'x'.repeat(ballast),
  };
}

function noteArrival(
  books: Books,
  { id, from, previous, isTimer, isVoid }: Message,
  time: number,
  witness: Witness,
): void {
  if (isVoid) return void books.faults.push(`${id} comes from a call that threw`);
  if (from !== undefined) {
    (books.got[from] ??= []).push({ id, previous });
    witness.arrivals.set(id, { from, at: witness.now() });
  }
  if (!isTimer) return;
  const own = books.pending.find((timer) => timer.id === id);
  if (!own) return void books.faults.push(`timer ${id} fires and is not pending`);
  const known = books.pending.filter(({ isOfView }) => !isOfView);
  const next = known.find(({ at }) => known.every((other) => at <= other.at));
  if (time < own.at) books.faults.push(`timer ${id} fires ${own.at - time} ms early`);
  if (!own.isOfView && next !== own) books.faults.push(`timer ${id} fires before ${String(next?.id)}`);
  books.pending = books.pending.filter((timer) => timer !== own);
  books.fired += 1;
}

function act(
  books: Books,
  { id, hops }: Message,
  ctx: ReplicatedContext<Message>,
  { targets, witness }: { targets: readonly { readonly name: string; readonly ref: Ref<Message> }[]; witness: Witness },
  isOfView = false,
): Books {
  books.history = createHash('sha1').update(`${books.history} ${id} ${ctx.time}`).digest('hex').slice(0, 12);
  const random = createRandom(parseInt(books.history.slice(0, 7), 16));
  const isVoid = chance(random, 0.07);
  for (let left = hops > 0 ? integer(random, 1, 3) : 0; left > 0; left--) {
    const message = { id: `${books.history}.${left}`, hops: hops - 1, isVoid };
    const name = pick(random, ['x', 'y', 'z', undefined, undefined]);
    if (targets.length > 0 && chance(random, 0.65)) {
      const target = pick(random, targets);
      const sent = (books.sent[target.name] ??= []);
      // a few of these fill a batch
      const padding = chance(random, 0.03) ? 'x'.repeat(30_000) : '';
      ctx.send(target.ref, { ...message, from: ctx.name, previous: sent.at(-1), padding });
      if (!isVoid) sent.push(message.id);
      if (!witness.made.has(message.id)) witness.made.set(message.id, witness.now());
      continue;
    }
    const delay = name !== undefined && chance(random, 0.3) ? undefined : pick(random, delays);
    if (delay === undefined) ctx.cancel(name as string);
    else ctx.after(delay, { ...message, isTimer: true }, { name });
    if (isVoid) continue;
    if (name !== undefined) books.pending = books.pending.filter((timer) => timer.name !== name);
    if (delay !== undefined) books.pending.push({ id: message.id, at: ctx.time + delay, name, isOfView });
  }
  if (isVoid) throw new Error(planned);
  return books;
}
