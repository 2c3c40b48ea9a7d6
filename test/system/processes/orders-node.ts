/**
 * A process of `orders.ts`: it has a replica of orders, stock and payment, and places orders. Each actor keeps a letter
 * for every step of every order, so a step that is lost or doubled shows in its state.
 */
import { createInterface } from 'node:readline';
import { start } from 'nact';
import {
  explain,
  type GroupRef,
  groups,
  type GroupsOptions,
  multicast,
  read,
  type ReplicatedContext,
  spawnReplicated,
  tcp,
} from '../../../actors/index.js';

/** The argument, as JSON. */
export interface Setup {
  /** Makes this process's orders unique. */
  readonly label: string;
  readonly options: GroupsOptions;
  readonly network: { readonly listen: string; readonly seeds: string[] } | undefined;
  /** Half of the reservations end after so many milliseconds. */
  readonly expiry: number;
  readonly snapshotEvery: number;
}

/** The state of each actor. */
export interface Book {
  /** The first letters of the messages, by order. */
  readonly steps: Map<string, string>;
  /** The number of the last message to each actor, and from each. */
  readonly sent: Record<string, number>;
  readonly received: Record<string, number>;
  /** Messages out of order, and timers that came early. */
  readonly faults: string[];
}

interface Step {
  readonly type: 'open' | 'reserve' | 'charge' | 'paid' | 'expired' | 'back';
  readonly id: string;
  readonly from?: string;
  readonly number?: number;
  readonly due?: number;
}

type Name = 'orders' | 'stock' | 'payment';
type Rule = (step: Step, before: string, pass: (to: Name, type: Step['type']) => void, ctx: Ctx) => void;
type Ctx = ReplicatedContext<Step>;

const { label, options, network, expiry, snapshotEvery } = JSON.parse(process.argv[2] ?? '') as Setup;
const durable = options.directory !== undefined;
const system = start(groups({ ...options, ...(network && { transport: tcp(network), insecure: true }) }));
const tell = (event: string, fields: object = {}): void => console.log(JSON.stringify({ event, ...fields }));

function spawnBook(name: Name, rule: Rule): GroupRef<Step, Book> {
  const apply = (book: Book, step: Step, ctx: Ctx): Book => {
    const { type, id, from, number = 0, due = 0 } = step;
    const before = book.steps.get(id) ?? '';
    book.steps.set(id, before + type.charAt(0));
    if (ctx.time < due) book.faults.push(`${id} has expired ${due - ctx.time} ms early`);
    if (from !== undefined) {
      const last = book.received[from] ?? 0;
      if (number !== last + 1) book.faults.push(`message ${number} of ${from} has come after ${last}`);
      book.received[from] = number;
    }
    const pass = (to: Name, next: Step['type']): void =>
      ctx.send(actors[to], { type: next, id, from: name, number: (book.sent[to] = (book.sent[to] ?? 0) + 1) });
    rule(step, before, pass, ctx);
    return book;
  };
  const initialState: Book = { steps: new Map(), sent: {}, received: {}, faults: [] };
  return spawnReplicated(system, apply, name, { initialState, ...(durable && { durable, snapshotEvery }) });
}

const actors: Record<Name, GroupRef<Step, Book>> = {
  orders: spawnBook('orders', ({ type }, _, pass) => type === 'open' && pass('stock', 'reserve')),
  stock: spawnBook('stock', ({ type, id }, before, pass, ctx) => {
    if (type === 'reserve') {
      pass('payment', 'charge');
      // a payment races only with the short timers, so a busy machine still has paid orders
      const millis = /[0-4]$/.test(id) ? expiry : 3_600_000;
      ctx.after(millis, { type: 'expired', id, due: ctx.time + millis }, { name: id });
    } else if (before === 'r') {
      ctx.cancel(id);
      pass('orders', type);
    } else pass('payment', 'back');
  }),
  // every tenth card never answers
  payment: spawnBook(
    'payment',
    ({ type, id }, _, pass) => type === 'charge' && !id.endsWith('0') && pass('stock', 'paid'),
  ),
};
const refs = Object.values(actors);
const readAll = <T>(look: (book: Book) => T) => Promise.all(refs.map((ref) => read(ref, look, { linearizable: true })));

/** So many orders of this process wait for their confirmation. */
const window = 100;
let placed = 0;
let quota = 0;
let underway = 0;
const confirmed: string[] = [];

function place(): void {
  for (; placed < quota && underway < window; underway++) {
    const id = `${label}.${(placed += 1)}`;
    const receipt = multicast(actors.orders, { type: 'open', id });
    void (durable ? receipt.durable : receipt.stable)
      .then(
        () => confirmed.push(id) === 1 && setImmediate(() => tell('confirmed', { ids: confirmed.splice(0) })),
        (error: unknown) => tell('failed', { id, why: String(error) }),
      )
      .then(() => {
        underway -= 1;
        place();
      });
  }
}

/** Equal twice in a row only if nothing was left to do in between. */
async function progress(): Promise<object> {
  const counts = await readAll(({ sent, received }) => ({ sent: { ...sent }, received: { ...received } }));
  const pending = refs.map((ref) => explain(ref)).flatMap(({ timers, sends = [] }) => [timers ?? [], sends].flat());
  return { counts, pending, underway };
}

await readAll(() => undefined);
tell('ready');
for await (const line of createInterface({ input: process.stdin })) {
  const [command, count] = line.split(' ');
  if (command === 'place') {
    quota = placed + Number(count);
    place();
  } else if (command === 'progress') tell(command, await progress());
  else tell('books', { books: await readAll(({ steps, faults }) => ({ steps: [...steps], faults: [...faults] })) });
}
process.exit(1);
