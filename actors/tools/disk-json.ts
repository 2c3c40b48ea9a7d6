/** Prints values as lines of JSON, piece by piece: a state may be larger than a string. */
import { once } from 'node:events';
import { jsonPieces } from '../operating/json.js';

const writeLength = 96 * 1024;

/** Prints a line, and waits if the reader is behind. */
export async function printLine(value: unknown): Promise<void> {
  const write = (text: string) => (process.stdout.write(text) ? undefined : once(process.stdout, 'drain'));
  let text = '';
  for (const piece of jsonPieces(value)) {
    text += piece;
    if (text.length < writeLength) continue;
    await write(text);
    text = '';
  }
  await write(`${text}\n`);
}
