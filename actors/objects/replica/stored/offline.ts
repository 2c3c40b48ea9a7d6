/** Reads the rows of stored shards without a running system. */
import type { Codec } from '../../../groups/api/index.js';
import type { Packed } from '../../../storage/codec/packed.js';
import type { BoxName, FailedLetter, Letter, Slot } from '../records/shard.js';
import { type BoxFront, headForm, placedForm } from './boxes.js';
import type { StoredShared } from './data.js';
import { nameAt, prefixes, slotAt, unpackRow } from './layout.js';
import { failedForm, letterForm } from './stored-rows.js';

/** Something that an operator may want to see. `key` is that of an object, or of a row in the table `items`. */
export type Content =
  | { readonly table: 'states' | 'items'; readonly key: string; readonly value: Packed }
  | { readonly table: BoxName; readonly key: string; readonly slot: Slot; readonly letter: Letter }
  | { readonly table: 'failed'; readonly key: string; readonly letter: FailedLetter };

/** What one row of a tablet holds. So a reader can stream the rows. */
export function contentsOfRow(codec: Codec, key: string, value: Packed): Content[] {
  for (const table of ['states', 'items'] as const)
    if (key[0] === prefixes[table]) return [{ table, key: key.slice(1), value }];
  for (const table of ['timers', 'inboxes'] as const) {
    if (key[0] === prefixes[table])
      return lettersIn(table, key.slice(1), unpackRow(codec, headForm<Slot, Letter>(letterForm), value));
    if (key[0] !== prefixes[table].toUpperCase()) continue;
    const { row: letter } = unpackRow(codec, placedForm(letterForm), value);
    return [{ table, key: nameAt(key, 1), slot: slotAt(key, key.indexOf('\0') + 1), letter }];
  }
  const letter = key[0] === prefixes.failed && unpackRow(codec, failedForm, value);
  return letter ? [{ table: 'failed', key: letter.key, letter }] : [];
}

/** What a shard holds beside its tablet. */
export function* residentContents({ sections }: StoredShared): Iterable<Content> {
  for (const [key, head] of sections.inboxes.front) yield* lettersIn('inboxes', key, head as BoxFront<Slot, Letter>);
}

function lettersIn(table: BoxName, key: string, { ids, rows }: BoxFront<Slot, Letter>): Content[] {
  return rows.map((letter, at) => ({ table, key, slot: ids[at] as Slot, letter }));
}
