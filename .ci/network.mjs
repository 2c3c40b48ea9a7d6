/** Keeps what tests send on this machine. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('private-network', import.meta.url));

/**
 * Puts a command into a network namespace of its own. Where that takes rights that this process lacks, it returns the
 * command unchanged, and the tests that would send packets off the machine skip themselves.
 */
export function inPrivateNetwork(command) {
  return spawnSync(script, ['true']).status === 0 ? [script, ...command] : command;
}
