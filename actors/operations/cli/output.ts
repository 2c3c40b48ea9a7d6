/** The output of commands: text for people or, with `--json`, one object a line. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { spellMarks } from '../../../lib/direction-marks.js';
import { printable } from './terminal.js';

/** Prints, and waits if the reader is behind. */
export async function print(text: string): Promise<void> {
  if (!process.stdout.write(text)) await once(process.stdout, 'drain');
}

/** Prints one line: the event as JSON if `json` is set, otherwise the text. */
export function printEvent(json: boolean | undefined, text: string, event: object): void {
  process.stdout.write(`${spellMarks(json ? JSON.stringify(event) : text)}\n`);
}

/** Prints a warning beside the output. */
export function warn(text: string): void {
  process.stderr.write(`warning: ${printable(text)}\n`);
}

/** A number with its noun. */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

/** Says what went wrong. If a file could not be opened, the text names the file and the reason, not the system call. */
export function errorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { code, path: file } = error as NodeJS.ErrnoException;
  if (file === undefined) return error.message;
  const folder = path.dirname(path.resolve(file));
  const reasons = new Map([
    ['ENOENT', existsSync(folder) ? `there is no such file in ${folder}` : `there is no folder ${folder}`],
    ['EACCES', 'this user has no permission'],
    ['EISDIR', 'it is a folder'],
  ]);
  const why = reasons.get(code ?? '');
  return why === undefined ? error.message : `cannot open '${file}': ${why}`;
}
