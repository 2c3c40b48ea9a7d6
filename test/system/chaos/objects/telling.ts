/** How a process with a workload reports to its test. */
import { writeSync } from 'node:fs';
import { monotonic } from '../../../harness/waiting.js';

/** `console.log` may keep a line in memory, and a kill would lose it. */
export function tellAs(label: string, word: object): void {
  const line = Buffer.from(`${JSON.stringify({ ...word, process: label, time: monotonic() })}\n`);
  for (let at = 0; at < line.length;) {
    try {
      at += writeSync(1, line, at);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
    }
  }
}
