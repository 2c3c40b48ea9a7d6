/** Asks before a command does what cannot be undone. */
import { createInterface } from 'node:readline';
import { spellMarks } from '../../../lib/direction-marks.js';
import { printable } from './terminal.js';

/** Has the user type a name. Throws otherwise; the error begins with `undone`. */
export async function confirm(prompt: string, given: string, undone: string): Promise<void> {
  const name = printable(given);
  process.stderr.write(`${spellMarks(prompt)} (${name}): `);
  const lines = createInterface({ input: process.stdin, terminal: false });
  const answer = (await lines[Symbol.asyncIterator]().next()).value;
  lines.close();
  // an open pipe would keep the process alive
  process.stdin.destroy();
  if (answer === undefined || !process.stdin.isTTY) process.stderr.write('\n');
  if (answer?.trim() === name) return;
  const why = answer === undefined ? 'nobody has answered; in a script, add --yes' : `'${answer}' is not its name`;
  throw new Error(`${undone}: ${why}`);
}
