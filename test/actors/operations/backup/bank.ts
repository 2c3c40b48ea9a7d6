/** A bank on real processes, each with a directory of its own. */
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort } from '../../../harness/ports.js';
import type { Stage } from '../../../harness/stage.js';
import { eventually, within } from '../../../harness/waiting.js';
import type { Calls, Setup } from './teller.js';

const teller = fileURLToPath(new URL('teller.js', import.meta.url));
const millisMax = 240_000;

/** Prepares machines with these names. It starts no process. */
export async function openBank(stage: Stage, names: readonly string[], size: Pick<Setup, 'shards' | 'accounts'>) {
  const ports = await Promise.all(names.map(() => freePort()));
  const seeds = ports.map((port) => `127.0.0.1:${port}`);
  const [domain, keyFile] = [`bank-${process.pid}`, join(stage.folder, `${names.join('')}.keys`)];
  writeFileSync(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 });
  const children = new Map<string, ChildProcess>();
  const directoryOf = (name: string): string => join(stage.folder, name);

  async function call<C extends keyof Calls>(name: string, what: C, ...args: Parameters<Calls[C]>) {
    const child = children.get(name) as ChildProcess;
    child.send([what, ...args]);
    const [answer] = (await within(millisMax, `${what} at ${name}`, once(child, 'message'))) as unknown[];
    const { value, error } = answer as { value: Awaited<ReturnType<Calls[C]>>; error?: string };
    if (error !== undefined) throw new Error(error);
    return value;
  }

  return {
    call,
    directoryOf,
    /** The options of a command, of which the last two give the key. */
    flags: ['--domain', domain, '--transport', 'tcp', '--seeds', seeds.join(), '--key-file', keyFile],
    start(some = names): void {
      for (const name of some) {
        const own = { name, directory: directoryOf(name), port: ports[names.indexOf(name)] as number };
        const setup: Setup = { ...size, ...own, domain, keyFile, seeds, voters: names.length };
        children.set(name, stage.start(name, process.execPath, [teller, JSON.stringify(setup)], { ipc: true }));
      }
    },
    async kill(some = names): Promise<void> {
      const all = some.map((name) => children.get(name) as ChildProcess);
      await Promise.all(all.map(async (child) => child.kill('SIGKILL') && once(child, 'exit')));
    },
    /** Waits until all machines hold shards, and none moves. */
    settled: () =>
      eventually(async () => (await call(String(names[0]), 'holders')) === names.length, 'a calm placement', millisMax),
    /** The sums, once each payment has reached its account and the book exactly once. */
    async balanced(name: string) {
      let [sums, before] = [await call(name, 'audit'), ''];
      const isBalanced = async (): Promise<boolean> => {
        [before, sums] = [JSON.stringify(sums), await call(name, 'audit')];
        return sums.balance === 0 && sums.booked === sums.paid && JSON.stringify(sums) === before;
      };
      await eventually(isBalanced, () => `balanced books: ${JSON.stringify(sums)}`);
      return sums;
    },
  };
}
