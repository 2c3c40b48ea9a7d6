/**
 * Rule B11. A call belongs to the life of its object in which it has begun, and *outlives* the object if that is removed.
 * Effects know nothing of that: such a call's journal is put back before them, and all that they leave of it is erased.
 *
 * Invariant: between two commits, the rows of such a call are as its object's removal would leave them. Only a send
 * that fails for good keeps its letter.
 */
import type { Codec } from '../../groups/api/index.js';
import type { KeyedContext } from '../../sharding/index.js';
import { isError } from '../model/answer.js';
import type { Effect } from './records/shard.js';
import { eraseCall } from './results.js';
import { areas } from './rows/areas.js';
import { asQuestion, isDead } from './rows/back-references.js';
import type { Rows } from './rows/rows.js';
import { isWithheld, putJournalBack } from './withheld.js';

/** The ids of the calls in a commit that have outlived their object. Most commits have none. */
type Outliving = Set<string> | undefined;

/** Applies the effects of one commit under that rule. */
export function applyAll(
  codec: Codec,
  rows: Rows,
  effects: readonly Effect[],
  ctx: KeyedContext,
  apply: (codec: Codec, rows: Rows, effect: Effect, ctx: KeyedContext) => void,
): void {
  let outliving = recall(codec, rows, effects, undefined);
  for (let place = 0; place < effects.length; place++) {
    const effect = effects[place] as Effect;
    if (effect.kind === 'outlived') outliving = (outliving ?? new Set<string>()).add(effect.id);
    apply(codec, rows, outliving ? erased(effect, outliving) : effect, ctx);
    if (effect.kind === 'erase') outliving = recall(codec, rows, effects.slice(place + 1), outliving);
    // with no old entry, and with arguments that a caller has just given, it is a call of the new object
    if (outliving && effect.kind === 'journal-open' && effect.head.source.kind !== 'letter')
      if (rows.entries.sizeOf(effect.id) === 0 && !rows.journals.get(effect.id)?.isErased) outliving.delete(effect.id);
  }
  if (!outliving) return;
  for (const id of outliving) eraseCall(codec, rows, id);
  rows.items.put(areas.answers, 0);
  rows.derived.onErased?.();
}

/** Finds such calls, and puts their journals back. It looks ahead, since the end of a letter takes its journal along. */
function recall(codec: Codec, rows: Rows, effects: readonly Effect[], outliving: Outliving): Outliving {
  for (const effect of effects) {
    const id = journalBehind(effect);
    const journal = id === undefined ? undefined : rows.journals.get(id);
    if (id === undefined || !journal) continue;
    if (isWithheld(journal)) putJournalBack(codec, rows, id, journal);
    else if (!journal.hasOutlived && !isDead(rows, journal.lead)) continue;
    outliving = (outliving ?? new Set<string>()).add(id);
  }
  return outliving;
}

/** The call whose journal an effect changes or repeats. A result comes with a `journal-close`, an orphan with a `journal-fail`. */
function journalBehind(effect: Effect): string | undefined {
  const { kind } = effect;
  if (kind === 'journal-open' || kind === 'journal-fail' || kind === 'journal-close') return effect.id;
  if (kind === 'receipt') return isError(effect.receipt.answer) ? effect.id : undefined;
  return kind === 'memo' && isError(effect.memo.answer) ? effect.id : undefined;
}

/** The outcome of such a call gets the back reference that a removal would give it. */
function erased(effect: Effect, outliving: ReadonlySet<string>): Effect {
  if (effect.kind === 'memo' && effect.memo.lead && outliving.has(effect.id))
    return { ...effect, memo: { ...effect.memo, lead: asQuestion(effect.memo.lead) } };
  if ((effect.kind === 'receipt' || effect.kind === 'new-receipt') && effect.receipt.lead && outliving.has(effect.id))
    return { ...effect, receipt: { ...effect.receipt, lead: areas.withheld } };
  return effect;
}
