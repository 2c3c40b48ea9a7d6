/** Processes that a test has not started itself. */
import { readFileSync } from 'node:fs';
import { unlessGone } from '../../actors/toolkit/jobs/pool/kill.js';

/** True if a process has ended. In a container nobody may collect an orphan: it stays as a zombie. Only on Linux. */
export function isGone(pid: number): boolean {
  return unlessGone(() => readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')) ?? true;
}
