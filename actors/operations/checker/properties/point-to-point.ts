/** Checks that point-to-point messages between two nodes are reliable and first in, first out. */
import { violate, type Finding } from '../finding.js';
import type { History, TracedP2pMessage, Correspondence } from '../history.js';

/**
 * LETTERS: a process is handed each point-to-point message of another one at most once, after the other wrote it, in
 * order and without a gap. At a quiet end, all messages between correct processes have been handed out.
 */
export function p2pMessages(found: Finding, history: History): void {
  for (const between of history.correspondences.values()) checkBetween(found, history, between);
}

function checkBetween(found: Finding, history: History, { from, to, tells, tolds }: Correspondence): void {
  found.held += tolds.length;
  checkNumbers(found, tells, `${from} tells ${to}`);
  checkNumbers(found, tolds, `${to} is handed from ${from}`);
  const writer = history.processes.get(from);
  if (writer === undefined) return;
  for (const { record } of tolds.slice(tells.length)) {
    violate(found, `${to} is handed letter ${record.n} of ${from}, which it was not told`, record);
  }
  const isReached = writer.correct && history.processes.get(to)?.correct === true;
  const lost = isReached ? tells[tolds.length] : undefined;
  if (lost !== undefined) violate(found, `${to} is never handed letter ${lost.record.n} of ${from}`, lost.record);
}

function checkNumbers(found: Finding, ends: readonly TracedP2pMessage[], what: string): void {
  for (const [i, { record }] of ends.entries()) {
    if (record.n !== i + 1) violate(found, `${what} letter ${record.n} where ${i + 1} is next`, record);
  }
}
