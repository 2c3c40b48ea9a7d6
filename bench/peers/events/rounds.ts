/** Latency, view changes, joins and state transfer of this library and of JGroups, in turns. */
import { fileURLToPath } from 'node:url';
import { MeasurementFailed } from '../../crew.js';
import type { Effort } from '../../plan.js';
import { median } from '../../statistics.js';
import { formatTable } from '../../table.js';
import { track } from '../../track.js';
import type { JGroupsName } from '../catalogue.js';
import { javaCommand } from '../jgroups/java.js';
import { measureEvents, stateMegabytes, type Launch, type Times } from './measure.js';

/** One contender over all rounds. */
export interface EventsRow {
  readonly contender: string;
  readonly rounds: Times[];
  readonly failures: string[];
}

const member = fileURLToPath(new URL('./member.js', import.meta.url));

/** Each of these stacks, behind this library in the same order. */
function launchesOf(stacks: readonly JGroupsName[]): Map<string, Launch> {
  const launches = new Map<string, Launch>();
  for (const name of stacks) {
    const order = name.includes('total') ? 'total' : 'fifo';
    launches.set(`nact-groups-${order}`, (network) => [
      process.execPath,
      member,
      JSON.stringify({ ...network, order }),
    ]);
    launches.set(name, (network, index) => javaCommand(name, 'Events', network, index));
  }
  return launches;
}

/** Runs all rounds. A contender that fails does not hold up the others. */
export function runEvents(stacks: readonly JGroupsName[], effort: Effort): Promise<EventsRow[]> {
  const rows = new Map<Launch, EventsRow>();
  for (const [contender, launch] of launchesOf(stacks)) rows.set(launch, { contender, rounds: [], failures: [] });
  return track(rows.size * effort.rounds, async ({ tell, done }) => {
    for (let round = 1; round <= effort.rounds; round++) {
      for (const [launch, { contender, rounds, failures }] of rows) {
        tell(`round ${round} of ${effort.rounds}: events, ${contender}`);
        try {
          rounds.push(await measureEvents(launch, effort.warmUpMillis, effort.measuredMillis));
        } catch (error) {
          if (!(error instanceof MeasurementFailed)) throw error;
          failures.push(error.message);
        }
        done();
      }
    }
    return [...rows.values()];
  });
}

/** The medians as a table, with the errors. */
export function eventsTable(rows: readonly EventsRow[]): string {
  const head = [
    'milliseconds',
    'latency',
    'view after kill -9',
    'after a leave',
    'join',
    `join with ${stateMegabytes} MB`,
  ];
  const lines = rows.map(({ contender, rounds }) => [
    contender,
    ...(['latency', 'crash', 'leave', 'join', 'transfer'] as const).map((key) =>
      rounds.length === 0 ? 'error' : median(rounds.map((times) => times[key])).toFixed(key === 'latency' ? 2 : 0),
    ),
  ]);
  const errors = rows.flatMap(({ contender, failures }) => failures.map((why) => `error: ${contender}: ${why}`));
  return [formatTable(head, lines, 1), ...errors].join('\n');
}
