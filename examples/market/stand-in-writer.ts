/** Stands in for a language model. It is none: it puts the title into a fixed text, and gives that out slowly. */
import { setTimeout } from 'node:timers/promises';

/** Yields a description word by word, until the signal aborts. */
export async function* standInWriter(title: string, signal: AbortSignal): AsyncGenerator<string> {
  const text = `Looking for a new home: ${title}. Well cared for, with small signs of use. Ask me anything in the chat, or make an offer.`;
  for (const word of text.split(/(?= )/)) yield await setTimeout(80, word, { signal });
}
