/** What the bank's clients ask for, and what its books say. */

/** Methods that are correct on release 0.4.0. */
export const simpleKinds = ['transfer', 'viaBranch', 'byPost'] as const;
/** Methods that 0.4.0 runs, but gets wrong in a takeover. */
export const branchingKinds = ['checked', 'checkedViaBranch', 'basket', 'voucherOrCard', 'refunding'] as const;
/** Methods with steps and strict retries. */
export const strictKinds = ['checkout', 'checkoutLater'] as const;

/** The method for an order. `overnight` stays half done until the clearing house opens. */
export type Kind = (typeof simpleKinds | typeof branchingKinds | typeof strictKinds)[number] | 'overnight';

/** Each account begins with this. */
export const openingBalance = 100;
/** What a branch takes, and what a checkout charges at the payment service. */
export const fee = 3;
/** The prices in a basket. */
export const prices = { tea: 5, cake: 7, jam: 11 };

/** One wish of a client. It has a payer of its own, so the right outcome does not depend on other orders. */
export interface Order {
  readonly id: string;
  readonly kind: Kind;
  /** The account that is paid. Orders share these. */
  readonly shop: string;
  /** The payer can afford it once, or not at all. */
  readonly amount: number;
  /** Outside services refuse it at first. */
  readonly isUnlucky: boolean;
}

/** A line of an account. None is ever removed, so the last books show each booking that was doubled at any time. */
export interface Booking {
  readonly order: string;
  readonly text: string;
  readonly amount: number;
}

/** The state of an account. */
export interface Account {
  balance: number;
  bookings: Booking[];
}
