/** What must hold after each round of restarts. Each function throws if it does not. */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { runCli } from '../../../harness/commands.js';
import type { Event } from '../../../harness/event-process.js';
import { eventually } from '../../../harness/waiting.js';
import { phrases } from '../../../harness/phrases.js';
import type { Audit } from './counting-node.js';
import { command, type Fleet } from './fleet.js';

/** What one node needs at rest: its folder, a lock, votes and a log, and a lock in its directory. */
const entriesOfNodeMax = 5;
/** A log has a snapshot and 150 messages, and some room to grow. */
const bytesOfNodeMax = 2 * 1024 * 1024;

/** The confirmations of all processes so far. */
export function confirmations({ all }: Fleet): Event[] {
  return all.flatMap(({ events }) => events.filter(({ event }) => event === 'durable'));
}

function mustHold(who: string, replica: Event, confirmed: readonly Event[]): void {
  const { counts, wrong } = replica as Event & Audit;
  assert.deepEqual(wrong, [], `${who}: ${wrong.join('; ')}`);
  const lost = confirmed.filter(({ lane, count }) => (counts[String(lane)] ?? 0) < Number(count));
  assert.equal(lost.length, 0, `${who} lacks ${lost.length} confirmed messages, first ${JSON.stringify(lost[0])}`);
}

/**
 * All replicas are equal, and hold each confirmed message once. No process from number `first` on has begun with less
 * than was confirmed before its start. Leaves the load paused.
 */
export async function auditReplicas(fleet: Fleet, first: number): Promise<void> {
  const { living } = fleet;
  await Promise.all(living.map((node) => command(node, 'pause')));
  const audits = await Promise.all(living.map((node) => command(node, 'audit')));
  const confirmed = confirmations(fleet);
  for (const audit of audits) mustHold('a replica', audit, confirmed);
  assert.equal(new Set(audits.map(({ digest }) => digest)).size, 1, 'the replicas differ');
  for (const { name, events, startedAt } of fleet.all.slice(first)) {
    const begun = events.find(({ event }) => event === 'begun');
    const earlier = confirmed.filter(({ at }) => at < startedAt);
    if (begun) mustHold(`the first state of ${name}`, begun, earlier);
  }
}

/** The directories come to hold no more than the living nodes need. Returns their bytes. */
export async function auditDirectories({ seats }: Fleet): Promise<number> {
  const directories = [...new Set(seats.map(({ directory }) => directory))];
  let entries: string[] = [];
  let bytes = 0;
  const isSmall = (): boolean => {
    try {
      entries = directories.flatMap((directory) =>
        readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((entry) => path.join(directory, entry)),
      );
      // the room at the end of a log is a hole, which takes no blocks
      bytes = entries.reduce((sum, entry) => sum + 512 * statSync(entry).blocks, 0);
    } catch (error) {
      // a node has just removed something
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
      throw error;
    }
    return entries.length <= seats.length * entriesOfNodeMax && bytes <= seats.length * bytesOfNodeMax;
  };
  await eventually(isSmall, () => `small directories; they have ${bytes} bytes in\n${entries.join('\n')}`);
  return bytes;
}

/** The traces pass the checker, and no node has met a bug or taken a torn file for a damaged one. */
export async function auditRecords({ stage, all }: Fleet): Promise<void> {
  const alarms = all.flatMap(({ log }) =>
    log.filter((line) => phrases('a bug', 'damaged', 'gives up its log').test(line)),
  );
  assert.deepEqual(alarms, []);
  const { code, stdout, stderr } = await runCli('check', ...stage.traces());
  assert.equal(code, 0, stdout + stderr);
}
