/**
 * Compares the books with what clients were told and what the payment service has charged. It knows nothing of journals,
 * releases or faults. An order whose client has died is carried out wholly or not at all.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Account, fee, openingBalance, type Order, prices } from './orders.js';
import type { Charge } from './services.js';

/** All that the audit sees. */
export interface Records {
  readonly orders: readonly Order[];
  /** The answers, by the order's id. */
  readonly told: ReadonlyMap<string, string>;
  readonly accounts: readonly Account[];
  /** The ids that tellers have committed to their own states. */
  readonly served: readonly string[];
  readonly charges: readonly Charge[];
}

/** A right end of an order: the answer, if there is one, and all that it leaves in the records. */
interface Outcome {
  readonly told?: string;
  readonly lines: readonly string[];
}

function outcomesOf({ id, kind, amount, isUnlucky }: Order): Outcome[] {
  const paid = (...lines: string[]): Outcome => ({ told: `paid ${id}`, lines: [...lines, 'served'] });
  const moved = (text: string, sum: number): string[] => [`${text} -${sum}`, `${text} ${sum}`];
  if (kind === 'basket') return [paid(...Object.entries(prices).flatMap(([item, price]) => moved(item, price)))];
  if (amount > openingBalance) return [{ told: 'TooLittle', lines: [] }];
  const debit = `debit -${amount}`;
  const credit = `credit ${amount}`;
  const undone = [debit, `refund ${amount}`];
  const declined = isUnlucky ? [...undone, 'declined'] : [];
  const charged = paid(...declined, debit, 'charged', `credit ${amount + fee}`);
  switch (kind) {
    case 'transfer':
    case 'checked':
    case 'byPost':
    case 'overnight':
      return [paid(debit, credit)];
    case 'viaBranch':
    case 'checkedViaBranch':
      return [paid(debit, credit, ...moved('fee', fee))];
    case 'voucherOrCard':
      return [paid(`voucher -${amount}`, credit)];
    case 'refunding':
      return [paid(debit, credit), ...(isUnlucky ? [{ told: 'Declined', lines: undone }] : [])];
    case 'checkout':
      return [charged, ...(isUnlucky ? [{ told: 'Declined', lines: declined }] : [])];
    case 'checkoutLater':
      return [charged];
  }
}

function linesByOrder({ accounts, served, charges }: Records): Map<string, string[]> {
  const lines = new Map<string, string[]>();
  const add = (id: string, line: string) => lines.set(id, [...(lines.get(id) ?? []), line].sort());
  for (const { order, text, amount } of accounts.flatMap(({ bookings }) => bookings)) add(order, `${text} ${amount}`);
  for (const id of served) add(id, 'served');
  for (const { order, isAccepted } of charges) add(order, isAccepted ? 'charged' : 'declined');
  return lines;
}

/** One sentence for each thing that is wrong. */
export function audit(records: Records): string[] {
  const findings: string[] = [];
  const unexplained = linesByOrder(records);
  for (const order of records.orders) {
    const told = records.told.get(order.id);
    const lines = unexplained.get(order.id) ?? [];
    unexplained.delete(order.id);
    const right = [...outcomesOf(order), { lines: [] }].filter((each) => told === undefined || each.told === told);
    if (right.some((each) => isDeepStrictEqual(each.lines.toSorted(), lines))) continue;
    findings.push(`${order.kind} ${order.id} was told ${told ?? 'nothing'}, and has [${lines.join(', ')}]`);
  }
  for (const [id, lines] of unexplained) findings.push(`nobody has ordered ${id}, which has [${lines.join(', ')}]`);
  const gained = records.accounts.reduce((sum, { balance }) => sum + balance - openingBalance, 0);
  const paidIn = fee * records.charges.filter(({ isAccepted }) => isAccepted).length;
  if (gained !== paidIn) findings.push(`the accounts have gained ${gained}, but ${paidIn} were paid in`);
  return findings;
}
