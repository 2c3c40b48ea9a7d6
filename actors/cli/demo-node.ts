/**
 * One process of the demo: a nact system with a durable departure board. It multicasts the
 * events that the parent gives it, and reports which of them are on all disks.
 */
import { start } from 'nact';
import { digestOf, flush, groups, leaveDomain, multicast, read, ready, spawnReplicated, views } from '../index.js';
import { apply, emptyBoard, rowsOf, type Board, type BoardMessage } from './demo-board.js';
import { eventOf, readInput } from './demo-input.js';
import { demoNetwork } from './demo-network.js';
import type { BoardReport, DemoNotice } from './demo-protocol.js';
import { errorText } from './output.js';

/** Time between two reports of progress to the parent, in milliseconds. */
const noticeMillis = 100;
/** Most wrong ids in a report. */
const wrongMax = 5;

const [directory = '', name = '', file = '', events = '0'] = process.argv.slice(2);
const total = Number(events);
const input = readInput(file === '' ? null : file);
const started = performance.now();
let receivedBytes = 0;
let transferred = false;
let viewId = 0;

function notify(notice: DemoNotice): void {
  if (process.connected) process.send?.(notice);
}

// the parent limits the events that are under way
const limits = { queueBytesMax: Number.MAX_SAFE_INTEGER };
const system = start(groups({ domain: 'nact-groups-demo', name, directory, limits, ...demoNetwork() }));
const empty = emptyBoard({ total: 0 });
let board = empty;
const flights = spawnReplicated(
  system,
  (state: Board, message: BoardMessage) => (board = apply(state, message)),
  'departures',
  {
    initialState: empty,
    durable: true,
    snapshot: (state) => structuredClone(state),
    onTransfer: ({ to, bytes, done }) => {
      // the donor is called too, for the state that it sends
      if (!to.startsWith(`${name}#`)) return;
      receivedBytes = bytes;
      if (done) transferred = true;
    },
    onView: (state) => {
      board = state;
      if (!transferred) return;
      transferred = false;
      // a member that bootstraps the group gets an empty board
      if (state.applied > 0)
        notify({ kind: 'transferred', bytes: receivedBytes, ms: performance.now() - started, applied: state.applied });
    },
  },
);

views(flights).subscribe(({ id, members, cause }) => {
  viewId = Number(id);
  notify({ kind: 'view', view: { id, members: members.map((member) => member.name), cause, applied: board.applied } });
});

function reportOf(state: Board): BoardReport {
  const rows = rowsOf(state);
  const wrong: [number, number][] = [];
  for (let id = 0; id < total && wrong.length < wrongMax; id++) {
    if (state.counts[id] !== 1) wrong.push([id, state.counts[id] ?? 0]);
  }
  return { digest: digestOf(rows), applied: state.applied, rows, wrong };
}

const calls = {
  /** Clears the board, which may be that of an earlier run. Resolves with what it held. */
  async clear(): Promise<BoardReport> {
    const found = await read(flights, reportOf);
    await multicast(flights, { total }).durable;
    return found;
  },
  /** Resolves when each event is on all disks or has failed: with those that have, and the view of that moment. */
  async send(ids: readonly number[]): Promise<{ failed: number[]; view: number }> {
    const outcome = { failed: [] as number[], view: 0 };
    const enter = (id: number): Promise<unknown> =>
      multicast(flights, eventOf(input, id)).durable.catch(() => {
        outcome.failed.push(id);
        outcome.view = viewId;
      });
    await Promise.all(ids.map(enter));
    return outcome;
  },
  /** Those of the events that are not on the board. */
  missing: (ids: readonly number[]): Promise<number[]> =>
    read(flights, ({ counts }) => ids.filter((id) => !counts[id])),
  /** The board, once all that was sent is applied and on disk. */
  async report(): Promise<BoardReport> {
    const report = await read(flights, reportOf, { linearizable: true });
    await flush(flights);
    return report;
  },
  leave: (): Promise<never> => leaveDomain(system).then(() => process.exit(0)),
};

/** What the parent can call. */
export type DemoCalls = typeof calls;

function fail(error: unknown): void {
  notify({ kind: 'error', message: errorText(error) });
}

process.on('message', ([call, method, ids]: [number, keyof DemoCalls, number[]]) => {
  calls[method](ids).then((value) => notify({ kind: 'result', call, value }), fail);
});
// a member that has ended rejects a flush with the cause, such as a damaged log
views(flights).subscribe({ complete: () => void flush(flights).catch(fail) });
// the parent may have ended before this line
process.on('disconnect', () => process.exit(1));
if (!process.connected) process.exit(1);

setInterval(() => notify({ kind: 'progress', applied: board.applied }), noticeMillis);
ready(system).catch(fail);
