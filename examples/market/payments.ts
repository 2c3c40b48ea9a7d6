/** The payment provider, which is outside of the market. */
import { setTimeout } from 'node:timers/promises';
import { service } from 'nact-groups/objects';

/** What the market needs of a provider. */
export interface Payments {
  /** Charges a customer's card once for each idempotency key. */
  charge(customer: string, dollars: number, idempotencyKey: string): Promise<'approved' | 'declined'>;
}

/** Methods name this. The program or a test provides it. */
export const payments = service<Payments>('payments');

/** Stands in for a provider. It moves no money: it prints each request, and declines large ones. */
export const standInPayments: Payments = {
  charge(customer, dollars, idempotencyKey) {
    console.log(`payment ${idempotencyKey}: $${dollars} from ${customer}`);
    return setTimeout(500, dollars <= 500 ? 'approved' : 'declined');
  },
};
