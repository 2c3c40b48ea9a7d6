/** Mutants that count only if the histories of transactions name their harm to watchers, removals or unique values. */
import type { Mutant } from './list.js';

/** They are among those of objects. */
export const atomicHistoryMutants: readonly Mutant[] = [
  {
    name: 'a replica takes an intent for the state',
    rule: 'Y2',
    why: 'A watcher shows an append that is rolled back.',
    file: '../actors/objects/replica/apply.js',
    find: 'applyAll(codec, rows, effects, ctx, apply);',
    replace:
      "applyAll(codec, rows, effects, ctx, apply); for (const each of effects.flatMap(({ intent }) => intent?.effects ?? [])) if (each.kind === 'state' && hit()) state = each.data;",
    foundBy: 'verification/transactions/simulation',
    title: 'crossing pairs show no WATCH',
  },
  {
    name: 'a watcher hears of no commit',
    rule: 'Z13',
    why: 'It never shows what a transaction has left.',
    file: '../actors/sharding/spawn.js',
    find: 'own, watch, touched)',
    replace: 'own, hit() && undefined, touched)',
    foundBy: 'verification/transactions/simulation',
    title: 'crossing pairs show no LAG',
  },
  {
    name: 'a decided removal keeps the object',
    rule: 'Y4',
    why: 'What a transaction has moved is in both places.',
    file: '../actors/objects/atomic/participant.js',
    find: 'this.#effectsUpTo(tip)',
    replace: "this.#effectsUpTo(tip).filter(({ kind }) => kind !== 'remove' || !hit())",
    foundBy: 'verification/transactions/simulation',
    title: 'crossing pairs show no DUPLICATE',
  },
  {
    name: 'an ordinary claim ignores the holder',
    rule: 'UQ3',
    why: 'Two objects have one value.',
    file: '../actors/objects/unique/ordinary-claims.js',
    find: 'holder !== key',
    replace: 'holder !== key && !hit()',
    foundBy: 'verification/transactions/simulation',
    title: 'crossing pairs show no TWO-HOLDERS',
  },
  {
    name: 'a claim misses a removal in its own transaction',
    rule: 'UQ4',
    why: 'A freed value is refused.',
    file: '../actors/objects/atomic/participant.js',
    find: "work !== 'lock' ? stateAfter(activation.stored, this.#effectsUpTo(base))",
    replace:
      "work !== 'lock' ? (stateAfter(activation.stored, this.#effectsUpTo(base)) ?? (hit() && activation.stored))",
    foundBy: 'verification/transactions/simulation',
    title: 'crossing pairs show no NOT-TAKEN',
  },
];
