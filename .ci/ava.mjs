/**
 * Runs the suites in dist/suites, and reads the result from ava's usual output. Its TAP output would be easier to read
 * for a program. But ava 7.0 crashes in it when a test times out or calls process.exit, and takes the rest of the run along.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { inPrivateNetwork } from './network.mjs';

/**
 * Shows ava's output. Resolves to the number of tests that have `passed`, the titles of those that have `failed` or
 * were `skipped`, and the lines with the `causes` of the failures.
 */
export async function runAva() {
  const ava = ['node_modules/.bin/ava', '--config', '.ci/ava-suites.config.js'];
  const [command, ...args] = inPrivateNetwork([...ava, ...(process.stdout.isTTY ? ['--color'] : [])]);
  // with TERM=linux ava would use other marks than those that this function looks for
  const env = { ...process.env, TERM: process.env.TERM === 'linux' ? 'xterm' : process.env.TERM };
  // no test reaches another machine, and Node.js would read all these certificates at each start
  delete env.NODE_EXTRA_CA_CERTS;
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'], env });
  const closed = once(child, 'close');

  const result = { passed: 0, failed: [], skipped: [], causes: [] };
  let isInSummary = false;
  for await (const line of createInterface({ input: child.stdout })) {
    console.log(line);
    const plain = stripVTControlCharacters(line);
    isInSummary ||= plain === '  ─';
    const [, mark, title] = /^ {2}(✔|✘|- \[skip\]) (?:\[fail\]: )?(.*)$/.exec(plain) ?? [];
    if (isInSummary) result.causes.push(line);
    else if (mark === '✔') result.passed += 1;
    else if (mark === '✘') result.failed.push(title);
    else if (mark !== undefined) result.skipped.push(title);
  }
  const [code, signal] = await closed;
  if (code !== 0 && result.failed.length === 0) result.failed.push(`ava ended with ${code ?? signal}`);
  return result;
}
