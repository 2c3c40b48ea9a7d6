/**
 * A replica's collections, and the end of what removed objects have left. That goes in bounded steps: the removal takes
 * the first, and a *dead mark* holds the span that is left.
 */
import type { Codec } from '../../groups/api/index.js';
import { sizeOf } from '../../storage/codec/packed.js';
import { assertNever } from '../model/assert.js';
import { eraseEvents, withholdEvents } from './events.js';
import type { EffectOf, ErasingEffect } from './records/shard.js';
import { eraseAnswers, eraseMemo, eraseOldLetters, followLead, forgetOthers } from './results.js';
import { areas, headOf, homeAt, under } from './rows/areas.js';
import { tagOf } from './rows/back-references.js';
import type { Rows, Span } from './rows/rows.js';

/** A step ends after so many rows or bytes. Logs are replayed by these numbers. */
const step = { rows: 500, bytes: 1024 * 1024 };
/** What a row counts that a dry run has missed, so that it fetches only a few large ones too many. */
const missedBytes = 32 * 1024;

/** Applies `items` and `draft-items`. */
export function writeItems({ items }: Rows, key: string, effect: EffectOf<'items' | 'draft-items'>): void {
  const { kind, revision, writes } = effect;
  const area = kind === 'items' ? areas.head : areas.draft;
  let home = headOf(items, key, area)?.home;
  if (home === undefined) {
    const homes = Number(items.get(areas.homes) ?? 0);
    items.put(areas.homes, homes + 1);
    home = homeAt(homes);
  }
  items.put(area + key, home + revision);
  for (const [name, value] of writes) {
    if (value === null) items.delete(home + name);
    else items.put(home + name, value);
  }
}

/** From now on the object has no rows. */
export function removeItems(codec: Codec, rows: Rows, key: string): void {
  const head = headOf(rows.items, key);
  if (!head) return;
  rows.items.delete(areas.head + key);
  kill(codec, rows, head.home);
}

/** Drops the rows of an import's draft, or gives them to an object that has none. */
export function endDraft(codec: Codec, rows: Rows, key: string, { isAdopted }: EffectOf<'end-draft'>): void {
  const draft = headOf(rows.items, key, areas.draft);
  if (!draft) return;
  rows.items.delete(areas.draft + key);
  if (isAdopted) return rows.items.put(areas.head + key, draft.home + draft.revision);
  kill(codec, rows, draft.home);
  rows.derived.onErased?.();
}

/** Applies one part of a commit. */
export function applyErasing(codec: Codec, rows: Rows, effect: ErasingEffect, key: string): void {
  switch (effect.kind) {
    case 'erase':
      withholdEvents(codec, rows, key);
      eraseOldLetters(rows, key, step.rows);
      rows.items.put(areas.answers, 0);
      return kill(codec, rows, areas.lead + tagOf(key));
    case 'reap':
      return reap(codec, rows);
    case 'erase-events':
      return eraseEvents(rows, effect.counts);
    case 'erase-memos':
      return effect.leads.forEach((lead) => eraseMemo(rows, lead));
    case 'erase-answers':
      rows.items.delete(areas.answers);
      return effect.absent.forEach((client) => eraseAnswers(rows, client));
    case 'forget-others':
      return forgetOthers(rows, effect);
    default:
      return assertNever(effect);
  }
}

/** Ends the rows that have this prefix now. A new object with the same key adds its back references behind them. */
function kill(codec: Codec, rows: Rows, prefix: string): void {
  const rest = clearSome(codec, rows, under(prefix));
  if (!rest) return;
  const [last] = rows.items.range({ ...rest, reverse: true });
  if (last) rows.items.put(areas.dead + prefix, JSON.stringify({ from: rest.from, to: `${last[0]}\0` }));
}

function reap(codec: Codec, rows: Rows): void {
  // back references come first, since a backup waits for them
  const [ofLeads] = rows.items.range(under(areas.dead + areas.lead));
  const [mark] = ofLeads ? [ofLeads] : rows.items.range(under(areas.dead));
  if (!mark) return;
  const rest = clearSome(codec, rows, JSON.parse(mark[1] as string) as Span);
  if (rest) rows.items.put(mark[0], JSON.stringify(rest));
  else rows.items.delete(mark[0]);
}

/** Takes one step, and returns what is left. A store would be slow to skip the deleted rows again. */
function clearSome(codec: Codec, rows: Rows, span: Span): Span | undefined {
  let count = 0;
  let bytes = 0;
  for (const [key, value] of rows.items.range(span)) {
    if (count === step.rows || bytes > step.bytes) return { from: key, to: span.to };
    rows.items.delete(key);
    count += 1;
    bytes += key.startsWith(areas.lead) ? followLead(codec, rows, key, value as string) || missedBytes : sizeOf(value);
  }
  return undefined;
}
