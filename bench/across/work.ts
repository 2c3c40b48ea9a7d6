/** What the sides of these rows share. */

/** The length of a page. */
export const pageItems = 50;

/** The orders of the smaller side whose pages are timed. */
export const fewOrders = 1000;

/** No transfer of a run can empty an account that begins with so much. */
export const openingBalance = 1_000_000_000;

/** Accounts, by their numbers. */
export interface Bank {
  /** Moves the money, unless there is too little. */
  transfer(from: number, to: number, amount: number): Promise<void>;
  /** Makes so many accounts. */
  open(accounts: number): Promise<void>;
  balances(accounts: number): Promise<number[]>;
  /** How often this process has begun a transfer's code. */
  readonly attempts: number;
}
