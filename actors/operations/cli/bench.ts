/**
 * `nact-groups bench`: runs the benchmarks.
 *
 * They use the library from outside, so they run in a process of their own and nothing imports them.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Option, type Command } from 'commander';

const main = fileURLToPath(new URL('../../../bench/main.js', import.meta.url));

/**
 * Runs the benchmarks with these arguments, and takes over their exit status, or 1 if a signal ended them. Rejects if
 * they are not installed. The benchmarks end when this process ends.
 */
export async function runBench(args: readonly string[]): Promise<void> {
  if (!existsSync(main))
    throw new Error(`the benchmarks are not installed: ${main} is missing; npm run build creates it`);
  // the benchmarks notice the end of this process by the end of the channel
  const child = spawn(process.execPath, [main, ...args], { stdio: ['inherit', 'inherit', 'inherit', 'ipc'] });
  const [code] = (await once(child, 'close')) as [number | null];
  process.exitCode = code ?? 1;
}

/**
 * Adds the benchmarks and their options to the `bench` command, so that a shell can complete them. Reads them from the
 * help of the benchmarks; adds nothing if these are not installed.
 */
export async function addBenchmarks(bench: Command): Promise<void> {
  if (!existsSync(main)) return;
  const { stdout } = await promisify(execFile)(process.execPath, [main, 'help', 'all']);
  const byDefault = /^The default command is (\w+)/m.exec(stdout)?.[1];
  const described = new Map<string, string>();
  let takers: readonly Command[] = [];
  for (const line of stdout.split('\n')) {
    const [, listed, what = ''] = /^ {2}(\w+) {2,}(.+)$/.exec(line) ?? [];
    if (listed !== undefined) described.set(listed, what);
    const begun = / (\w+) \[options\]$/.exec(line)?.[1];
    if (begun !== undefined) {
      const command = bench.command(begun).description(described.get(begun) ?? '');
      takers = begun === byDefault ? [command, bench] : [command];
    }
    for (const taker of takers) {
      const option = optionIn(line);
      if (option) taker.addOption(option);
    }
  }
}

/** The option that a line of help describes. */
function optionIn(line: string): Option | undefined {
  const [, flag, value, what = ''] = /^ {2}(--[\w-]+)(?: (\S+))?(?: {2,}(.+))?$/.exec(line) ?? [];
  if (flag === undefined || flag === '--help') return undefined;
  // the help shows either an example of a value or a name for it
  const shown = value === undefined || /^\W/.test(value) ? value : `<${/^[A-Z]+$/.test(value) ? value : 'VALUE'}>`;
  const option = new Option([flag, shown].filter(Boolean).join(' '), what);
  const choices = /\bany of ([\w-]+(?:, [\w-]+)+)/.exec(what)?.[1];
  return choices === undefined ? option : option.choices(choices.split(', '));
}
