/**
 * Receipts, memos, failed journals and failed letters are known by ids. A *back reference*, stored as `lead`, is a key of `Rows.items` by which the removal
 * of an object finds one: the object's tag, a time, the table and the id. The coordinator makes it, so old logs have none.
 *
 * Invariant: a back reference is in `items` exactly while its row names it.
 */
import { hasContents } from '../../model/answer.js';
import type { ObjectType } from '../../model/definition.js';
import { digestOf } from '../../model/origin.js';
import { type Effect, ticksFor } from '../records/shard.js';
import { areas } from './areas.js';
import type { Rows, Span } from './rows.js';

const timeDigits = 11;
/** Behind the area, the tag and the time. */
const tablePlace = 1 + 16 + timeDigits;

/** The first letter of the table in which a back reference's row is. */
type TableLetter = 'r' | 'm' | 'j' | 'f';

/** Stands for a key, which may be long or personal. */
export function tagOf(key: string): string {
  return digestOf(key, 12);
}

function backReferenceOf(key: string, time: number, table: TableLetter, id: string): string {
  return areas.lead + tagOf(key) + time.toString(36).padStart(timeDigits, '0') + table + id;
}

/** The row that a back reference names. */
export function targetOf(lead: string): { readonly table: TableLetter; readonly id: string } {
  return { table: lead[tablePlace] as TableLetter, id: lead.slice(tablePlace + 1) };
}

/** True if a removal has yet to come to this back reference. */
export function isDead({ items }: Rows, lead: string | undefined): boolean {
  if (lead === undefined) return false;
  const span = items.get(areas.dead + lead.slice(0, tablePlace - timeDigits)) as string | undefined;
  return span !== undefined && lead < (JSON.parse(span) as Span).to;
}

/** The back reference of a memo that goes as soon as no caller depends on it. */
export function asQuestion(lead: string): string {
  return areas.question + lead.slice(1);
}

/** Call it when a row comes, goes or is replaced. A back reference's value has the account of a receipt, or the id of a letter. */
export function moveBackReference(rows: Rows, before: string | undefined, after?: string, value = ''): void {
  if (before !== undefined) rows.items.delete(before);
  if (after !== undefined) rows.items.put(after, `.${value}`);
}

/** Gives leads to the failed letters of an old shard, and yields after each. `to` is a copy of `from`. */
export function* referToOldLetters(from: Rows, to: Rows): Generator<void> {
  let count = 0;
  for (const [id, letter] of from.failed.range()) {
    if (letter.lead !== undefined || letter.journal !== undefined) continue;
    const lead = backReferenceOf(letter.key, count++, 'f', '0');
    to.failed.delete(id);
    to.failed.put(id, { ...letter, lead });
    yield moveBackReference(to, undefined, lead, String(id));
  }
}

/** Gives the back references of one term. */
export class BackReferences {
  #time = 0;

  constructor(private readonly type: ObjectType) {}

  /** The effects of one commit, with their back references. A removal gets the effect that erases by them. */
  attachTo(key: string, effects: readonly Effect[]): Effect[] {
    const amended: Effect[] = [];
    let isRemoved = false;
    for (const effect of effects) {
      const referring = this.#attach(key, effect);
      // the outcome of the call that removes its object
      if (isRemoved && referring !== effect && 'id' in effect) amended.push({ kind: 'outlived', id: effect.id });
      amended.push(referring);
      if (effect.kind !== 'remove') continue;
      amended.push({ kind: 'erase' });
      isRemoved = true;
    }
    return amended;
  }

  /** The effect, with a back reference if it keeps anything worth erasing. */
  #attach(key: string, effect: Effect): Effect {
    if (effect.kind === 'journal-fail') return { ...effect, lead: this.#next(key, 'j', effect.id) };
    if ((effect.kind === 'receipt' || effect.kind === 'new-receipt') && hasContents(effect.receipt.answer))
      return { ...effect, receipt: { ...effect.receipt, lead: this.#next(key, 'r', effect.id) } };
    if (effect.kind === 'journal-orphan' || (effect.kind === 'fail' && effect.retryAt === undefined)) {
      const { lasting, limits } = this.type;
      // only the replica knows the id; in its place stand the ticks within which an orphan's caller may come back
      return { ...effect, lead: this.#next(key, 'f', String(ticksFor(lasting.millis + 2 * limits.timeout))) };
    }
    if (effect.kind !== 'memo') return effect;
    const { memo, id } = effect;
    // nobody can tell whether a caller still needs the memo of a series
    if (memo.ticket === undefined || memo.root === undefined || !hasContents(memo.answer)) return effect;
    return { ...effect, memo: { ...memo, lead: this.#next(key, 'm', id) } };
  }

  #next(key: string, table: TableLetter, id: string): string {
    this.#time = Math.max(this.#time + 1, 1000 * Math.floor(this.type.env.now()));
    return backReferenceOf(key, this.#time, table, id);
  }
}
