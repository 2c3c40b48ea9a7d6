/** A replica's part in transactions. It only keeps intents: their coordinator commits the effects when they count. */
import { assertNever } from '../assert.js';
import type { Rows } from '../rows/rows.js';
import type { AtomicEffect } from './records.js';

/** Applies one part of a commit. */
export function applyAtomic({ locks, decisions }: Rows, effect: AtomicEffect, key: string): void {
  switch (effect.kind) {
    case 'lock': {
      const { attempt, intent } = effect;
      const earlier = locks.get(key)?.intents ?? [];
      return locks.put(key, { attempt, intents: intent ? [...earlier, intent] : earlier });
    }
    case 'unlock':
      return locks.delete(key);
    case 'decide':
      return decisions.put(effect.id, { tips: effect.tips });
    case 'forget-decision':
      return decisions.delete(effect.id);
    default:
      return assertNever(effect);
  }
}

/** The ids of the attempts that have intents for a key, or for any. They may be decided, so a read waits (rule Y8). */
export function undecidedIn({ locks }: Rows, key?: string): string[] {
  if (locks.size === 0) return [];
  const found = key === undefined ? Array.from(locks.range(), ([, lock]) => lock) : [locks.get(key)];
  return found.flatMap((lock) => (lock?.intents.length ? lock.attempt.id : []));
}
