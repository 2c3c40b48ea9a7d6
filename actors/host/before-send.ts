/**
 * Runs callbacks just before the node sends: see `Environment.beforeSend`.
 *
 * The node runs them at the start of each turn, so that their multicasts leave in that turn. It runs them again at the
 * end, so that a callback which a member's function has registered needs no turn of its own.
 */
import { apart } from './calls.js';
import type { Host } from './host.js';
import { wakeToSend } from './waking.js';

/** Registers a callback, and asks for a turn unless one is running. */
export function beforeSend(host: Host, run: () => void): void {
  host.beforeSend.push(run);
  if (!host.isTurning) wakeToSend(host);
}

/** Runs the registered callbacks. Those that they register in turn wait for the next call. */
export function runBeforeSend(host: Host): void {
  if (host.beforeSend.length === 0) return;
  for (const run of host.beforeSend.splice(0)) {
    try {
      apart(run);
    } catch (error) {
      host.log.error(`a function that was given to beforeSend threw: ${String(error)}`);
    }
  }
}
