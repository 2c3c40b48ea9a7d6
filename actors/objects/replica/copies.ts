/**
 * In a copy under another domain name, each new journal, straggler and lock gets the copy's mark. Those without it are work
 * from the backup, which waits during the hold.
 */
import type { KeyedContext } from '../../sharding/index.js';
import type { Effect } from './records/shard.js';
import type { Rows } from './rows/rows.js';

/** See `ShardLayer.commit`. */
type CommitContext = KeyedContext & { readonly copyMark?: string; holdEffects(sends: number, stamps: number): void };

/** The effects of a commit, with that mark. A transaction from the backup ends, but its sends and timers are held. */
export function inCopy(effects: readonly Effect[], ctx: KeyedContext, rows: Rows): readonly Effect[] {
  const { copyMark } = ctx as CommitContext;
  if (copyMark === undefined) return effects;
  // later calls of the key may follow in the same commit
  const end = effects.findIndex(({ kind }) => kind === 'unlock');
  const lock = end > 0 && rows.locks.get(ctx.key);
  if (lock && lock.attempt.copyMark !== copyMark) {
    const intents = effects.slice(0, end);
    const sends = intents.filter((effect) => effect.kind === 'send' && effect.group !== '');
    (ctx as CommitContext).holdEffects(sends.length, intents.filter(({ kind }) => kind === 'after').length);
  }
  return effects.map((effect) => {
    if (effect.kind === 'journal-open') return { ...effect, head: { ...effect.head, copyMark } };
    if (effect.kind === 'straggler') return { ...effect, straggler: { ...effect.straggler, copyMark } };
    return effect.kind === 'lock' ? { ...effect, attempt: { ...effect.attempt, copyMark } } : effect;
  });
}
