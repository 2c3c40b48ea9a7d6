/** The market's processes. */
import { once } from 'node:events';
import path from 'node:path';
import type { ExecutionContext } from 'ava';
import { type Running, runWith, shows } from '../../harness/examples.js';
import { freePort } from '../../harness/ports.js';
import { stageOf } from '../../harness/stage.js';
import { eventually, freshDomain, patience } from '../../harness/waiting.js';

/** The environment of a new market, whose first draft stalls before this word. */
export async function newEnvironment(t: ExecutionContext, word: string): Promise<Record<string, string>> {
  const { folder } = stageOf(t);
  return {
    DOMAIN: freshDomain(),
    PORT: String(await freePort()),
    DIRECTORY: path.join(folder, 'data'),
    NODE_OPTIONS: `--import=${import.meta.resolve('./stalling-writer.js')}`,
    STALL_WORD: ` ${word}`,
    STALL_FILE: path.join(folder, 'stalled'),
  };
}

const startsOf = (site: Running): number => site.output.split(' is up ').length - 1;

/** Starts the market, and waits for its three servers. */
export async function startSite(t: ExecutionContext, env: Record<string, string>): Promise<Running> {
  const site = runWith(t, 'market/main', env);
  // four processes start at once
  await eventually(
    () => startsOf(site) === 3,
    () => `three servers in:\n${site.output}`,
    3 * patience,
  );
  return site;
}

/** Kills the process whose id the site prints after these words. The result waits for its successor. */
export async function kill(site: Running, words: string): Promise<() => Promise<void>> {
  const pattern = new RegExp(`${words} process (\\d+)\n`);
  await shows(site, pattern);
  const starts = startsOf(site);
  process.kill(Number(pattern.exec(site.output)?.[1]), 'SIGKILL');
  return () => shows(site, `server ${starts + 1} is up`);
}

/** Sends SIGINT, and resolves with the exit code. */
export async function interrupt({ child }: Running): Promise<number | null> {
  child.kill('SIGINT');
  await once(child, 'exit', { signal: AbortSignal.timeout(patience) });
  return child.exitCode;
}
