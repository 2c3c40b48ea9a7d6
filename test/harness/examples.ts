/** Examples as processes of their own. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { stageOf } from './stage.js';
import { eventually } from './waiting.js';

/** An example that runs. */
export interface Running {
  readonly child: ChildProcess;
  /** What it has printed so far. */
  readonly output: string;
}

/** Starts an example, until the test ends. */
export function run(t: ExecutionContext, example: string, domain: string, ...args: string[]): Running {
  return runWith(t, example, { DOMAIN: domain }, args);
}

/** The same, with more environment variables. */
export function runWith(
  t: ExecutionContext,
  example: string,
  env: Readonly<Record<string, string>>,
  args: readonly string[] = [],
): Running {
  const file = fileURLToPath(new URL(`../../examples/${example}.js`, import.meta.url));
  const stage = stageOf(t);
  const child = stage.start(example.replaceAll('/', '-'), process.execPath, [file, ...args], { stdin: true, env });
  return {
    child,
    get output() {
      return stage.logOf(child);
    },
  };
}

/** Waits until an example has printed this. */
export const shows = (running: Running, text: string | RegExp) =>
  eventually(
    () => (typeof text === 'string' ? running.output.includes(text) : text.test(running.output)),
    () => `${String(text)} in:\n${running.output}`,
  );

/** Docker kills a program so long after it has told it to stop. */
export const dockerMillis = 10_000;

/** Stops a program. Resolves with how many milliseconds that took, to the end of the process. */
export async function millisToEnd({ child }: Running, signal: NodeJS.Signals): Promise<number> {
  const ended = once(child, 'exit', { signal: AbortSignal.timeout(3 * dockerMillis) });
  const from = performance.now();
  child.kill(signal);
  await ended;
  return performance.now() - from;
}
