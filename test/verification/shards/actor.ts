/** The actors of the random programs. Each lists the messages that it has got, and those that it has sent. */
import { createHash } from 'node:crypto';
import type { Ref } from 'nact';
import { type GroupRef, groupRef, type ReplicatedContext, spawnReplicated } from '../../../actors/index.js';
import { type KeyedContext, type SpawnedSharded, spawnSharded } from '../../../actors/sharding/index.js';
import { chance, createRandom, integer, pick } from '../../../transport/simulation/random.js';
import type { Conductor } from '../ticking/conductor.js';
import type { Order, Score } from '../ticking/metronome.js';
import type { Plan } from './plan.js';

/** The name of the keyed actors, and that of a plain group with a member in each host. */
export const name = 'keyed';
export const hub = 'hub';

/** A call, a send, or the message of a timer. */
export interface Message {
  /** `SOURCE:NAME`. A call's source is its process, and its name a rising number. A timer's source is `timer`. */
  readonly id: string;
  /** How many more steps may follow from it. */
  readonly hops: number;
  /** The hub answers to this ref of this key. */
  readonly replyTo?: readonly [key: string, ref: Ref<Message>];
  readonly removes?: true;
  /** Gives the actor a state that cannot be sent. */
  readonly spoils?: true;
  /** Such a message is only for the actor's metronome. */
  readonly order?: Order;
}

/** The state of a keyed actor, and of the hub. */
export interface Books {
  /** The ids of all its messages. */
  got: readonly string[];
  /** Its sends, with the key or group that each went to. */
  sent: readonly (readonly [target: string, id: string])[];
  /** The ids of the timers that have to fire. */
  pending: readonly string[];
  readonly score?: Score;
  readonly ballast: string;
}

/** The keyed actors. They reply with {@link Books.got}. */
export type Keyed = SpawnedSharded<Message, Books, readonly string[]>;

/** The keys that are never removed. */
export function lastingKeys({ keys }: Plan): string[] {
  return Array.from({ length: keys }, (_, i) => `k${i}`);
}

/** Spawns a node's part. `faults` gets what any replica finds wrong. */
export function spawnKeyed(
  system: Ref<never>,
  plan: Plan,
  replica: boolean,
  faults: string[],
  conductor?: Conductor,
): Keyed {
  const keys = lastingKeys(plan);
  const take = (before: Books, message: Message, ctx: KeyedContext<Message, readonly string[]>): Books => {
    if (message.order) return { ...before, score: conductor!.runActor(before.score, message, ctx) };
    const books = Object.assign(plan.isImmutable ? { ...before } : before, { got: [...before.got, message.id] });
    if (message.id.startsWith('timer:') && !books.pending.includes(message.id))
      faults.push(`${message.id} fires at ${ctx.key}, and is not pending`);
    books.pending = books.pending.filter((id) => id !== message.id);
    ctx.reply(books.got);
    if (keys.includes(ctx.key)) act(books, message, ctx);
    // this timer would bring a removed actor back
    else ctx.after(2 ** 32, { id: 'timer:far', hops: 0 });
    if (message.removes) {
      ctx.after(5, { id: 'timer:removed', hops: 0 });
      ctx.remove();
    }
    return message.spoils ? Object.assign(books, { page: new URL('https://shop.example') }) : books;
  };
  const act = (books: Books, { hops }: Message, ctx: KeyedContext<Message>): void => {
    const history = historyOf(books, ctx);
    const random = createRandom(parseInt(history.slice(0, 7), 16));
    for (let left = hops > 0 ? integer(random, 1, 2) : 0; left > 0; left--) {
      if (chance(random, 0.3)) {
        const id = `timer:${history}.${left}`;
        ctx.after(pick(random, [0, 5, 300, 2500]), { id, hops: hops - 1 });
        books.pending = [...books.pending, id];
        continue;
      }
      const message = { id: `${ctx.key}:${history}.${left}`, hops: hops - 1 };
      const target = chance(random, 0.3) ? hub : pick(random, keys);
      if (target === hub) ctx.send(toHub, { ...message, replyTo: [ctx.key, ctx.self] });
      else ctx.send(keyed.of(target), message);
      books.sent = [...books.sent, [target, message.id]];
    }
  };
  const slowly: typeof take = (...all) => Promise.resolve().then(() => take(...all)) as never;
  const toHub = groupRef<Message>(system, hub);
  const { shards, replicas, moves, rebalanceAfter } = plan;
  const keyed: Keyed = spawnSharded(system, plan.isAsync ? slowly : take, name, {
    ...{ shards, replicas, moves, rebalanceAfter, replica },
    initialState: { got: [], sent: [], pending: [], ballast: 'x'.repeat(plan.ballast) },
    immutable: plan.isImmutable,
    ...(plan.zones > 1 && { spreadBy: 'zone' }),
    durable: plan.isDurable,
    ...(plan.isDurable && { snapshotEvery: plan.snapshotEvery }),
  });
  return keyed;
}

/** Spawns a member of the hub. */
export function spawnHub(system: Ref<never>, { isDurable }: Plan): GroupRef<Message, Books> {
  const answer = (before: Books, { id, hops, replyTo }: Message, ctx: ReplicatedContext<Message>): Books => {
    const books = { ...before, got: [...before.got, id] };
    if (!replyTo) return books;
    const message = { id: `${hub}:${historyOf(books, ctx)}`, hops };
    ctx.send(replyTo[1], message);
    return { ...books, sent: [...books.sent, [replyTo[0], message.id]] };
  };
  const initialState: Books = { got: [], sent: [], pending: [], ballast: '' };
  return spawnReplicated(system, answer, hub, { initialState, durable: isDurable });
}

/** No other history has the same hash. */
function historyOf({ got }: Books, { time }: { readonly time: number }): string {
  return createHash('sha1').update(`${got.join()} ${time}`).digest('hex').slice(0, 10);
}
