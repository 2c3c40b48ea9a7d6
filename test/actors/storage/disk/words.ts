/** An actor with its own codec, whose snapshot comes in parts. */
import type { Codec, Context } from '../../../../actors/index.js';

/** Texts as UTF-8. */
export const codec: Codec = {
  name: 'text',
  encode: (word) => Buffer.from(String(word)),
  decode: (bytes) => Buffer.from(bytes).toString(),
};

/** The actor's function. */
export async function words(state: readonly string[], word: string, ctx: Context): Promise<readonly string[]> {
  ctx.log.debug(word);
  ctx.reply(word);
  return [...state, word];
}

/** One part for each word. */
export async function* snapshot(state: readonly string[]): AsyncGenerator<string> {
  yield* state;
}

/** Collects the parts. */
export async function restore(parts: AsyncIterable<string>): Promise<readonly string[]> {
  const state = [];
  for await (const part of parts) state.push(part);
  return state;
}
