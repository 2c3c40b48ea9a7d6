/** A ticket shows what a receipt would, whenever its caller looks at it. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { inspect } from 'node:util';
import test from 'ava';
import fc from 'fast-check';
import type { MulticastFailed, Receipt } from '../../actors/index.js';
import { OwnReceipt } from '../../actors/queues/own-receipt.js';
import {
  closeAll,
  createOutbox,
  failRest,
  failUndelivered,
  failUnsent,
  hasReceipt,
  nextNumber,
  noteAccepted,
  noteDelivered,
  noteFailed,
  noteStable,
  type Outbox,
  renumber,
} from '../../actors/queues/receipts.js';
import { receiptFor, type TicketOffice } from '../../actors/queues/tickets.js';

const [fifo, total] = [0, 2];
const newOutbox = (node: string): Outbox => createOutbox(node, 'g', { isOn: () => false, check: () => undefined });

function plainReceiptFor(outbox: TicketOffice, number: number): Receipt {
  const receipt = new OwnReceipt(outbox, number);
  outbox.receipts.add(number, receipt);
  return receipt;
}

const amount = fc.oneof(fc.integer({ min: 1, max: 5 }), fc.integer({ min: 60, max: 150 }));
const does = <Does extends string>(...names: Does[]) =>
  fc.record({ does: fc.constantFrom(...names), amount, kind: fc.constantFrom(total, total, fifo) });
const steps = fc.array(
  fc.oneof(
    { weight: 12, arbitrary: does('multicast', 'multicast', 'dispatch', 'accept', 'deliver', 'stabilize', 'look') },
    { weight: 1, arbitrary: does('pass over', 'fail', 'give up', 'discard', 'close', 'move', 'end', 'ask') },
  ),
  { maxLength: 40, size: 'max' },
);
type Step = (typeof steps extends fc.Arbitrary<infer List> ? List : never)[number];

/** An outbox with all that its callers have got and seen. */
class Sender {
  outbox = newOutbox('a#1');
  readonly receipts: Receipt[] = [];
  /** What each look has shown so far. */
  readonly seen: string[] = [];
  readonly #undelivered = new Map<number, number[]>([fifo, total].map((kind) => [kind, []]));
  #position = 0;

  constructor(private readonly receiptOf: typeof receiptFor) {}

  look(receipt: Receipt): void {
    this.seen.push(inspect(receipt));
    for (const name of ['accepted', 'delivered', 'stable'] as const) {
      const at = this.seen.push('pending') - 1;
      receipt[name].then(
        (value) => (this.seen[at] = `${name} ${String(value)}`),
        (error: MulticastFailed) => (this.seen[at] = error.message),
      );
    }
  }

  take({ does, amount, kind }: Step): void {
    const { outbox, receipts } = this;
    const { accepted, stable, last } = outbox;
    const undelivered = this.#undelivered.get(kind) ?? [];
    const before = Math.max(1, last - amount);
    if (does === 'multicast' || does === 'dispatch') this.#send(amount, kind, does === 'multicast');
    else if (does === 'accept') noteAccepted(outbox, Math.min(last, accepted + amount));
    else if (does === 'stabilize') noteStable(outbox, Math.min(last, stable + amount));
    else if (does === 'deliver') this.#deliver(undelivered.splice(0, amount), kind);
    else if (does === 'pass over') undelivered.shift();
    else if (does === 'look') for (const receipt of receipts.slice(-amount).slice(0, 3)) this.look(receipt);
    else if (does === 'fail') noteFailed(outbox, stable + 1, Math.min(last, stable + amount), 2, 'failed');
    else if (does === 'give up') failUnsent(outbox, before, 'given up');
    else if (does === 'discard') failUndelivered(outbox, 'discarded');
    else if (does === 'close') closeAll(outbox);
    else if (does === 'ask') this.seen.push(String(hasReceipt(outbox, before)));
    else this.#beginIncarnation(does === 'move');
  }

  #send(count: number, kind: number, withReceipts: boolean): void {
    for (let i = 0; i < count; i++) {
      const number = nextNumber(this.outbox, 1, kind);
      this.#undelivered.get(kind)?.push(number);
      if (withReceipts) this.receipts.push(this.receiptOf(this.outbox, number, kind));
    }
  }

  /** Multicasts of other senders come between some of them. */
  #deliver(numbers: readonly number[], kind: number): void {
    for (const number of numbers) {
      this.#position += number % 7 === 0 ? 3 : 1;
      noteDelivered(this.outbox, number, kind, kind === total ? this.#position : 0);
    }
  }

  #beginIncarnation(carriesOver: boolean): void {
    const former = this.outbox;
    this.outbox = newOutbox(`${former.node}0`);
    const moved: number[] = [];
    for (let old = former.accepted + 1; carriesOver && old <= former.last; old++)
      moved.push(renumber(former, old, this.outbox, 1, total));
    this.#undelivered.set(total, moved).set(fifo, []);
    failRest(former, 'ended');
  }
}

test('tickets and receipts show the same, whatever becomes of their multicasts', async (t) => {
  const property = fc.asyncProperty(steps, async (list) => {
    const both = [new Sender(receiptFor), new Sender(plainReceiptFor)] as const;
    for (const sender of both) {
      for (const step of list) sender.take(step);
      for (const receipt of sender.receipts) sender.look(receipt);
    }
    await nextTurn();
    return both[0].seen.join('\n') === both[1].seen.join('\n');
  });
  await t.notThrowsAsync(fc.assert(property, { numRuns: 300 }));
});

test('an outbox keeps no object for each multicast of a burst, and nothing once they are done', async (t) => {
  const sender = new Sender(receiptFor);
  const { outbox } = sender;
  sender.take({ does: 'multicast', amount: 10_000, kind: total });
  t.is(outbox.receipts.size, 64);
  t.is(outbox.tickets?.unstable.length, 10);
  for (const does of ['deliver', 'stabilize'] as const) sender.take({ does, amount: 10_000, kind: total });
  // seven multicasts take nine positions
  t.is(await sender.receipts[6999]?.delivered, 9000);
  t.deepEqual([outbox.receipts.size, outbox.tickets?.undelivered.length, outbox.tickets?.unstable.length], [0, 0, 0]);
});

test('a ticket works through a proxy, and both kinds can be logged as JSON', (t) => {
  const sender = new Sender(receiptFor);
  sender.take({ does: 'multicast', amount: 100, kind: total });
  const deep = <T extends object>(target: T): T =>
    new Proxy(target, {
      get(...args) {
        const value: unknown = Reflect.get(...args);
        return typeof value === 'object' && value !== null ? deep(value) : value;
      },
    });
  t.deepEqual(
    sender.receipts.map((receipt) => deep(receipt).id),
    sender.receipts.map((_, i) => `a#1:${i + 1}`),
  );
  t.notThrows(() => JSON.stringify(sender.receipts));
});

test('a multicast that was accepted says so after it has failed, however late its caller looks', async (t) => {
  const sender = new Sender(receiptFor);
  sender.take({ does: 'multicast', amount: 100, kind: total });
  noteAccepted(sender.outbox, 80);
  failRest(sender.outbox, 'ended');
  const outcomes = await Promise.allSettled(sender.receipts.map(({ accepted }) => accepted));
  t.deepEqual(
    outcomes.map(({ status }) => status),
    sender.receipts.map((_, i) => (i < 80 ? 'fulfilled' : 'rejected')),
  );
});

test('the end of an incarnation makes no error for a receipt at which nobody looks', async (t) => {
  const sender = new Sender(receiptFor);
  sender.take({ does: 'multicast', amount: 300, kind: total });
  noteStable(sender.outbox, 100);
  noteAccepted(sender.outbox, 200);
  failRest(sender.outbox, 'ended');
  for (const number of [1, 100, 200, 300]) {
    const receipt = sender.receipts[number - 1] as Receipt;
    const error = await t.throwsAsync<MulticastFailed>(receipt.delivered);
    // the stack shows where it was made
    t.notRegex(error.stack ?? 'failRest', /failRest/);
    t.like(error, { id: `a#1:${number}`, mayHaveBeenDelivered: number <= 200 });
    if (number > 100) await t.throwsAsync(receipt.stable, { is: error });
  }
});

test('nor for a promise that has resolved', async (t) => {
  const sender = new Sender(receiptFor);
  sender.take({ does: 'multicast', amount: 1, kind: total });
  const receipt = sender.receipts[0] as Receipt;
  const both = Promise.all([receipt.accepted, receipt.delivered]);
  for (const does of ['accept', 'deliver'] as const) sender.take({ does, amount: 1, kind: total });
  await both;
  failRest(sender.outbox, 'ended');
  t.notRegex((await t.throwsAsync(receipt.stable)).stack ?? 'failRest', /failRest/);
  await t.notThrowsAsync(receipt.accepted);
});
