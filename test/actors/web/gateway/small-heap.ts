/** Runs `small-heap-server.ts`. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { ExecutionContext } from 'ava';

/** The first two come from one client to one object. The others go to eight kinds, and nobody closes them. */
export type Load = 'likes' | 'pages' | 'large results' | 'small results' | 'visitors';

/** What has become of the calls, and how much the heap has grown. */
export interface Report {
  readonly counted: number;
  readonly refused: number;
  readonly seconds: number;
  readonly megabytes: number;
}

/** Rejects if the process runs out of memory. */
export async function withHeap(
  t: ExecutionContext,
  megabytes: number,
  load: Load,
  calls: number,
): Promise<Report & { log: string }> {
  const program = fileURLToPath(new URL('small-heap-server.js', import.meta.url));
  const args = ['--expose-gc', `--max-old-space-size=${megabytes}`, program, load, String(calls)];
  const running = promisify(execFile)(process.execPath, args);
  t.teardown(() => void running.child.kill());
  const { stdout, stderr } = await running;
  t.log(stdout.trim());
  return { ...(JSON.parse(stdout) as Report), log: stderr };
}
