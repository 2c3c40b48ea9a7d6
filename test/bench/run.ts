/** Runs a benchmark in a process of its own, as a user would. */
import { fileURLToPath } from 'node:url';
import { run } from '../harness/commands.js';

const main = fileURLToPath(new URL('../../bench/main.js', import.meta.url));

/** The exit status of a benchmark, and the figures that it printed. */
export interface BenchRun {
  readonly code: number | string;
  readonly stderr: string;
  /** Undefined if it printed none. */
  readonly report: unknown;
}

/** Runs `npm run bench -- COMMAND OPTIONS --json`. */
export async function runBench(...args: readonly string[]): Promise<BenchRun> {
  const { code, stdout, stderr } = await run(process.execPath, [main, ...args, '--json'], { isGroup: true });
  return { code, stderr, report: code === 0 ? JSON.parse(stdout) : undefined };
}
