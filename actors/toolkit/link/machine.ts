/**
 * The interface of a tool's deterministic state machine, which has no clock, timers or effects.
 *
 * A process takes part through a *session*, which ends when the process is out of the view. Locks, running jobs and
 * subscriptions belong to sessions, like ZooKeeper's ephemeral nodes. A process that rejoins has a new session.
 */
import type { Codec, Environment, SummaryTable } from '../../groups/api/index.js';

/** A call to a machine: its kind, then its arguments. */
export type Operation = readonly [kind: string, ...rest: unknown[]];

/** What `ctx.send` brings a tool. Its other fields are the machine's own. It has no session, and gets no result. */
export type SentMessage = readonly [kind: 'sent', ...rest: unknown[]];

/** The context of a machine while it applies one message or view. */
export interface MachineContext<Notice> {
  /** The group's agreed time. */
  readonly time: number;
  /** True for a view. Its time is that of the last message, which may be long ago. A message follows each view. */
  readonly isView?: boolean;
  /** Sends a notice to a session. It arrives once, in order with the session's results. Do not change it afterwards. */
  notify(session: string, notice: Notice): void;
  /** Gives a notice to this replica's own process. Undefined if nothing listens there. */
  readonly emit: ((notice: Notice) => void) | undefined;
}

/** The replicated state of a tool. Public fields are equal at all replicas; private ones are indexes. */
export interface Machine<Op extends Operation = Operation, Notice = unknown> {
  /** Applies an operation, and returns its result, which must not change afterwards. Do not keep `op` itself. */
  apply(op: Op, session: string, turn: MachineContext<Notice>): unknown;
  /** Applies a send. Its source forgets it now, so no limit may drop it. */
  takeSent?(sent: SentMessage, turn: MachineContext<Notice>): void;
  /** False if so many further sends, of about so many bytes in all, have to wait. */
  hasRoom?(count: number, bytes: number): boolean;
  /** Does what has come due. Called after the operations of each message, and after each view. */
  advance?(turn: MachineContext<Notice>): void;
  /** The time at which `advance` has something to do. */
  due?(): number | undefined;
  /** Holds the work that it has now, as in a restored copy, or releases that. */
  hold?(isHeld: boolean): void;
  /** Releases what belonged to sessions that have ended. */
  drop?(sessions: ReadonlySet<string>, turn: MachineContext<Notice>): void;
  /** True if this replica has applied an operation whose effect outlasts its session. Locks have none. */
  readonly isWritten?: boolean;
  /** True if later operations soon replace such effects: see the prop `transient`. */
  readonly isTransient?: boolean;
  /** What users have stored, in a form that they can read; undefined if there is nothing. */
  contents?(codec: Codec): unknown;
  /** The state as of this call. The machine goes on while the rows are read. */
  save(): Saved;
  /** Takes the `head` and the `extras` of a saved state. */
  loadHead(head: never, extras: never): void;
  /** Takes the next row of a saved state. */
  loadRow(row: never): void;
  /** What the inspector and `explain` show. `title` names the one tool that the caller asks about. */
  summary(now: number, title?: string): SummaryTable[];
}

/** The methods by which a message or a view changes a machine. */
export type Steps<Op extends Operation = Operation, Notice = unknown> = Pick<
  Machine<Op, Notice>,
  'apply' | 'takeSent' | 'advance' | 'drop'
>;

/** A copy of a machine's state. */
export interface Saved {
  readonly head: unknown;
  readonly rows: Iterable<unknown>;
  /** Goes with the head. An old snapshot may lack it. */
  readonly extras?: unknown;
}

/** The result of an operation that would exceed a limit. */
export interface Full {
  readonly option: string;
  readonly limit: number;
}

/** Clocks that differ by no more than this count as equal, in milliseconds. */
export const skewMillisMax = 1000;

/** One `advance` handles so many items at most, so that the process never stalls for long. */
export const dueMax = 5000;

/** The time of a link's group now, as far as this process knows. */
export function timeOf({ env, clockOffset }: { readonly env: Environment; readonly clockOffset: number }): number {
  return env.now() + clockOffset;
}

/** The next version, fence or message number. It follows the clock, so it grows even if a group loses its state. */
export function nextStamp(last: number, time: number): number {
  return Math.max(last + 1, Math.floor(time) * 1000);
}

/** Maps items to the rows of a snapshot, lazily. */
export function* rowsOf<Item, Row>(items: Iterable<Item>, rowOf: (item: Item, at: number) => Row): Iterable<Row> {
  let at = 0;
  for (const item of items) yield rowOf(item, at++);
}

/** The id of a session's node. */
export function nodeOf(session: string): string {
  return session.slice(0, session.lastIndexOf('@'));
}

/** The name of a session's node. */
export function nameOf(session: string): string {
  return session.slice(0, session.lastIndexOf('#'));
}

/** The age of something as a cell of a summary. */
export function secondsSince(time: number | undefined, now: number): string {
  return time === undefined ? '' : `${(Math.max(0, now - time) / 1000).toFixed(1)} s`;
}
