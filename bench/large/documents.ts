/** Counters with a text that follows from their key, so that each can tell whether it is whole. */
import { createHash } from 'node:crypto';
import { defineObject } from '../../actors/objects/index.js';
import type { DocumentsSetup } from '../app/work.js';

const weekMillis = 7 * 24 * 3600 * 1000;

/** Their definition. */
export function defineDocument({ textBytes, hasTimers }: DocumentsSetup) {
  const outputLength = Math.ceil((3 * textBytes) / 4);
  const textOf = (key: string): string => createHash('shake128', { outputLength }).update(key).digest('base64');
  return defineObject({
    state: () => ({ count: 0, text: '' }),
    methods: {
      add(ctx): number {
        if (ctx.state.count === 0) ctx.state.text = textOf(ctx.key);
        if (hasTimers) ctx.after(weekMillis, this, { name: 'idle' }).drop();
        return ++ctx.state.count;
      },
      /** For a probe, whose objects have no text. */
      touch: (ctx): number => ++ctx.state.count,
      /** NaN if the text is wrong. */
      checkedCount: ({ state, key }): number => (state.count === 0 || state.text === textOf(key) ? state.count : NaN),
      drop: (ctx): void => ctx.remove(),
    },
  });
}

/** One of them, as its callers see it. */
export interface Document {
  add(): Promise<number>;
  checkedCount(): Promise<number>;
  drop(): Promise<void>;
}

/** Throws unless a number is as expected. */
export function expectCount(what: string, count: number, expected: number): void {
  if (count !== expected) throw new Error(`${what} counts ${count} instead of ${expected}`);
}
