/** What a server takes of the machine, seen from outside. Processes and files may go while they are counted. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { sum } from '../statistics.js';

/** In megabytes. */
export interface Usage {
  readonly memory: number;
  readonly disk: number;
}

/** The megabytes of a process and its descendants, without the pages of files, which the system can take back. */
export function memoryOf(pid: number): number {
  return unlessGone(() => {
    const [, kibibytes = 0] = /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return (1024 * Number(kibibytes)) / 1e6 + sum(children.map((child) => memoryOf(Number(child))));
  });
}

/** The megabytes that a file or a folder takes on its disk. */
export function diskOf(file: string): number {
  return unlessGone(() => {
    const stats = statSync(file);
    const names = stats.isDirectory() ? readdirSync(file) : [];
    return (512 * stats.blocks) / 1e6 + sum(names.map((name) => diskOf(path.join(file, name))));
  });
}

function unlessGone(count: () => number): number {
  try {
    return count();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return 0;
    throw error;
  }
}

/** The highest of these samples. */
export function peakOf(samples: readonly Usage[], what: keyof Usage): number {
  return samples.reduce((most, sample) => Math.max(most, sample[what]), 0);
}
