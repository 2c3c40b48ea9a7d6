/** Receipts tell the truth whenever their caller looks, and cost little if nobody does. */
import test from 'ava';
import type { MulticastFailed, Receipt } from '../../../actors/index.js';
import {
  classOf,
  failRest,
  nextNumber,
  noteAccepted,
  noteDelivered,
  noteStable,
  OwnMulticasts,
  receiptFor,
} from '../../../actors/groups/queues/receipts.js';

const total = classOf('total', false);

function burstOf(length: number): { multicasts: OwnMulticasts; receipts: Receipt[] } {
  const multicasts = new OwnMulticasts('a#1', 'g', { isOn: () => false, check: () => undefined });
  return {
    multicasts,
    receipts: Array.from({ length }, () => receiptFor(multicasts, nextNumber(multicasts, 1, total))),
  };
}

test('a receipt works through a proxy, and can be logged as JSON', (t) => {
  const sender = burstOf(100);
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
  const sender = burstOf(100);
  noteAccepted(sender.multicasts, 80);
  failRest(sender.multicasts, 'ended');
  const outcomes = await Promise.allSettled(sender.receipts.map(({ accepted }) => accepted));
  t.deepEqual(
    outcomes.map(({ status }) => status),
    sender.receipts.map((_, i) => (i < 80 ? 'fulfilled' : 'rejected')),
  );
});

test('the end of an incarnation makes no error for a receipt at which nobody looks', async (t) => {
  const sender = burstOf(300);
  noteStable(sender.multicasts, 100);
  noteAccepted(sender.multicasts, 200);
  failRest(sender.multicasts, 'ended');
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
  const sender = burstOf(1);
  const receipt = sender.receipts[0] as Receipt;
  const both = Promise.all([receipt.accepted, receipt.delivered]);
  noteAccepted(sender.multicasts, 1);
  noteDelivered(sender.multicasts, 1, total, 1);
  await both;
  failRest(sender.multicasts, 'ended');
  t.notRegex((await t.throwsAsync(receipt.stable)).stack ?? 'failRest', /failRest/);
  await t.notThrowsAsync(receipt.accepted);
});
