/**
 * One process of the demo: a nact system with a durable departure board. It multicasts the
 * events that the parent gives it, and reports which of them are on all disks.
 */
import { start } from 'nact';
import {
  digestOf,
  flush,
  groups,
  leaveDomain,
  multicast,
  read,
  ready,
  spawnReplicated,
  views,
} from '../../groups/api/index.js';
import { apply, emptyBoard, rowsOf, type Board, type BoardMessage } from './demo-board.js';
import { eventOf, readInput } from './demo-input.js';
import { demoNetwork } from './demo-network.js';
import { errorText } from './output.js';

/** From a process to the parent, as JSON over node's channel. */
export interface DemoNotices {
  /** A view, and the number of events that were applied before it. */
  view: [{ id: string; members: readonly string[]; cause: string; applied: number }];
  progress: [applied: number];
  /** A late joiner has received the state. */
  transferred: [{ bytes: number; applied: number; ms: number }];
  failure: [message: string];
  /** The result of the parent's call with this number. */
  [call: `${number}`]: [value: unknown];
}

/** Time between two reports of progress to the parent, in milliseconds. */
const noticeMillis = 100;
/** Most wrong ids in a report. */
const wrongMax = 5;

const [directory = '', name = '', file = '', events = '0'] = process.argv.slice(2);
const total = Number(events);
const input = readInput(file === '' ? null : file);
const started = performance.now();
/** The size of a state that has just arrived. */
let received: number | undefined;
let viewId = 0;

function notify<Kind extends keyof DemoNotices>(kind: Kind, ...values: DemoNotices[Kind]): void {
  if (process.connected) process.send?.([kind, ...values]);
}

// the parent limits the events that are under way
const limits = { queueBytesMax: Number.MAX_SAFE_INTEGER };
const system = start(
  groups({ domain: 'nact-groups-demo', name, directory, disposable: true, limits, onFailure: fail, ...demoNetwork() }),
);
const empty = emptyBoard({ total: 0 });
let board = empty;
const flights = spawnReplicated(
  system,
  (state: Board, message: BoardMessage) => (board = apply(state, message)),
  'departures',
  {
    initialState: empty,
    snapshot: (state) => structuredClone(state),
    onTransfer: ({ to, bytes, done }) => {
      // the donor is called too, for the state that it sends
      if (done && to.startsWith(`${name}#`)) received = bytes;
    },
    onView: (state) => {
      board = state;
      // a member that bootstraps the group gets an empty board
      if (received !== undefined && state.applied > 0)
        notify('transferred', { bytes: received, applied: state.applied, ms: performance.now() - started });
      received = undefined;
    },
  },
);

views(flights).subscribe(({ id, members, cause }) => {
  viewId = Number(id);
  notify('view', { id, members: members.map((member) => member.name), cause, applied: board.applied });
});

/** What a board holds. Its digest includes the order in which events were applied. */
export type BoardReport = ReturnType<typeof reportOf>;

function reportOf(state: Board) {
  const rows = rowsOf(state.airports);
  // the first few ids that were not applied exactly once, with their counts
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
  notify('failure', errorText(error));
}

process.on('message', ([call, method, ids]: [number, keyof DemoCalls, number[]]) => {
  calls[method](ids).then((value) => notify(`${call}`, value), fail);
});
// the parent may have ended before this line
process.on('disconnect', () => process.exit(1));
if (!process.connected) process.exit(1);

setInterval(() => notify('progress', board.applied), noticeMillis);
ready(system).catch(fail);
