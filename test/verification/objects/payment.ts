/** A *payment* is a call with an idempotency key. This is one process's part: it makes single tries, as a gateway does. */
import { read } from '../../../actors/index.js';
import { callAs } from '../../../actors/objects/index.js';
import { endOf } from './errand.js';
import type { Booking, TryEnd } from './told.js';
import type { Workload } from './workload.js';

/** What all tries of a payment have in common. Others have the same idempotency key, with another user or object. */
export interface Payment {
  readonly id: string;
  readonly user: string | undefined;
  readonly idempotencyKey: string;
  /** The lists get new code in a deploy, and calls of the desks time out. A relay is a list that calls another. */
  readonly at: 'list' | 'desk' | 'relay';
  readonly key: string;
}

/** The keys that take payments, among the lists and among the desks. */
export const tillKeys = ['p0', 'p1'];

/** Makes one try at this process, and tells its beginning and its end. Never rejects. */
export async function tryPayment(
  home: Workload,
  { id, user, idempotencyKey, at, key }: Payment,
  amount: number,
  isRepetition: boolean,
): Promise<TryEnd> {
  const { objects, errands, around, program } = home;
  const caller = { user: user === undefined ? undefined : { id: user }, idempotencyKey, isRepetition };
  const call = async (): Promise<string> => {
    if (at === 'relay') return callAs(objects.of(`before ${key}`), caller).forward(id, amount, key);
    if (at === 'list') return callAs(objects.of(key), caller).pay(id, amount);
    const desk = errands.desks.of(key);
    if (around.random() < 0.1) desk.hold(1.1 * program.errands.props.timeout).catch(() => undefined);
    return callAs(desk, caller).pay(id, amount);
  };
  const ticket = home.fresh();
  around.tell({ event: 'pay', id, ticket, amount, isRepetition, isRelayed: at === 'relay' });
  const end = await call().then((mark): TryEnd => ({ end: 'entered', mark }), endOf);
  around.tell({ event: 'paid', ticket, ...end });
  return end;
}

/** Reads the bookings that have committed. A list keeps them as JSON, in place of marks. */
export async function bookingsAt(home: Workload): Promise<Booking[]> {
  const atLists = tillKeys.map(async (key) => (await home.marksOf(key)).map((line) => JSON.parse(line) as Booking));
  const atDesks = tillKeys.map((key) =>
    read(home.errands.desks.of(key), (entries) => entries as Booking[], { linearizable: true }),
  );
  return (await Promise.all([...atLists, ...atDesks])).flat();
}
