/** A replica's part in transactions. It only keeps intents: their coordinator commits the effects when they count. */
import { assertNever } from '../model/assert.js';
import type { AtomicEffect, Effect, Intent } from './records/shard.js';
import type { Rows } from './rows/rows.js';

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

/** The effects of the intents on which a tip builds, and its own. None if it is unknown. */
export function effectsUpTo(intents: ReadonlyMap<string, Intent>, tip: string): Effect[] {
  const path: Intent[] = [];
  for (let intent = intents.get(tip); intent; intent = intents.get(intent.base)) path.push(intent);
  return path.reverse().flatMap(({ effects }) => effects);
}
