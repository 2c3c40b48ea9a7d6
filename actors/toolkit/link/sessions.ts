/**
 * The replicated state of a tool's group: its state machine, and a table of sessions like that of Raft's clients.
 *
 * A replica takes its results from its own state machine. Those for a *client*, a process without a
 * replica, stay in the replicated state until the client has acknowledged them, so any replica can send them again.
 *
 * A session numbers its batches. The member's own numbers cannot serve: they also count other messages, and a client
 * has none.
 */
import type { Ref } from 'nact';
import type { View } from '../../groups/api/index.js';
import { type Machine, nodeOf, type Saved, type SentMessage, type Steps, type MachineContext } from './machine.js';
import { type EncodedOperations, forEachOperation } from './operations.js';

/** The reply to a session's next operation, or a notice. */
export type SessionResult = readonly [isReply: boolean, value: unknown];

const emptyReply: SessionResult = [true, undefined];

/**
 * Results for a client, beginning with its result number `first`. Null says that the group does not know the session.
 * `time` is the group's time at the sending.
 */
export type ClientUpdate = readonly [
  session: string,
  first: number,
  results: readonly SessionResult[] | null,
  time?: number,
];

/** The operations of one turn. A null operation is a no-op. Clients add the last two fields. */
type OperationBatch = readonly [
  kind: 'batch',
  session: string,
  number: number,
  ops: EncodedOperations,
  confirmed?: number,
  ref?: Ref<ClientUpdate>,
];

/** A message to a tool's group. */
export type ToolMessage =
  | OperationBatch
  | SentMessage
  | readonly [kind: 'hello', session: string, ref: Ref<ClientUpdate>, domainView: number, durable: boolean]
  | readonly [kind: 'begin', session: string]
  | readonly [kind: 'end', sessions: readonly string[]]
  | readonly [kind: 'tick', clockOffset?: number];

/** What the group keeps for a client. */
export interface ToolClient {
  readonly ref: Ref<ClientUpdate>;
  /** The number of a view of the domain that had the client's node. */
  readonly domainView: number;
  /** The number of the first of its results. */
  confirmed: number;
  /** Its results, under the name that snapshots have. */
  readonly notes: SessionResult[];
  /** The weight of all results so far, and of the confirmed ones. */
  weight: number;
  confirmedWeight: number;
}

/** A client loses its session when the results that wait for it weigh more than this. */
const backlogWeightMax = 256 * 1024 * 1024;

/** Roughly the bytes of a result, or of a part of one. */
export function weightOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return 16 + value.length;
  if (typeof value !== 'object' || value === null) return 16;
  let weight = 16;
  for (const part of Array.isArray(value) ? value : Object.values(value)) weight += weightOf(part);
  return weight;
}

/** The replicated state of a tool's group. */
export interface ToolState<M extends Machine = Machine> {
  readonly machine: M;
  /** The first session ever. A group that has begun anew has another one. */
  origin: string | undefined;
  /** The number of each session's last batch. */
  readonly sessions: Map<string, number>;
  readonly clients: Map<string, ToolClient>;
  /**
   * How far the group's time was ahead of the oldest replica's clock at the last tick, if it was. No machine reads it.
   */
  lead?: number;
  /** Absent while an old log replays by other rules: see legacy/tools/rules.ts. */
  isUpToDate?: true;
}

/** Where a replica's effects go. Nothing in the state depends on it. */
export interface EffectSink {
  /** This process's session. */
  readonly session: string | undefined;
  readonly emit: ((notice: unknown) => void) | undefined;
  take(result: SessionResult): void;
  /** Notes that a client needs an update. */
  writeTo(session: string, ref: Ref<ClientUpdate>): void;
}

/** Applies one message or view. */
export class ToolReducer implements MachineContext<unknown> {
  readonly emit: EffectSink['emit'];
  isView = false;

  constructor(
    private readonly state: ToolState,
    private readonly machine: Steps,
    private readonly sink: EffectSink,
    readonly time: number,
  ) {
    this.emit = sink.emit;
  }

  notify(session: string, notice: unknown): void {
    this.#receiverFor(session)?.([false, notice]);
  }

  message(message: ToolMessage): void {
    if (message[0] === 'batch') this.#batch(message);
    else if (message[0] === 'hello') this.#hello(message[1], message[2], message[3]);
    else if (message[0] === 'begin') this.#begin(message[1]);
    else if (message[0] === 'end') this.#end(message[1]);
    else if (message[0] === 'sent') this.machine.takeSent?.(message, this);
    else if (message[1]) this.state.lead = message[1];
    else delete this.state.lead;
    for (const [session, { ref, weight, confirmedWeight }] of this.state.clients) {
      if (weight - confirmedWeight > backlogWeightMax) this.dismiss(session, ref);
    }
    this.machine.advance?.(this);
  }

  /** Ends the session of a client, and tells the client. */
  dismiss(session: string, ref: Ref<ClientUpdate>): void {
    this.#end([session]);
    this.sink.writeTo(session, ref);
  }

  /** Ends the sessions of members that are gone, and begins one for each new member. */
  view({ id, members, joined }: View): void {
    const { sessions, clients } = this.state;
    this.isView = true;
    const stayed = new Set(members.map((member) => member.id));
    for (const member of joined) stayed.delete(member.id);
    const ofMembers = [...sessions.keys()].filter((session) => !clients.has(session));
    const gone = ofMembers.filter((session) => !stayed.has(nodeOf(session)));
    // clients give up their sessions when the group has lost all its members
    this.#end(gone.length === ofMembers.length ? [...sessions.keys()] : gone);
    const served = new Set(ofMembers.filter((session) => sessions.has(session)).map(nodeOf));
    for (const member of members) if (!served.has(member.id)) sessions.set(`${member.id}@${id}`, 0);
    this.state.origin ??= [...sessions.keys()][0];
    this.machine.advance?.(this);
  }

  #batch([, session, number, ops, confirmed = 0, ref]: OperationBatch): void {
    const { sessions, clients } = this.state;
    // results are matched to calls by their order, so nothing may follow a batch that was lost
    if (sessions.get(session) !== number - 1) {
      this.#end([session]);
      if (ref) this.sink.writeTo(session, ref);
      return;
    }
    sessions.set(session, number);
    const client = clients.get(session);
    if (client) {
      for (const note of client.notes.splice(0, confirmed - client.confirmed)) client.confirmedWeight += weightOf(note);
      client.confirmed = confirmed;
    }
    const receive = this.#receiverFor(session);
    forEachOperation(ops, (op) => {
      const result = op && this.machine.apply(op, session, this);
      receive?.(result === undefined ? emptyReply : [true, result]);
    });
  }

  /** Replaces the session of a replica by one that the replica has named. */
  #begin(session: string): void {
    const { sessions, clients } = this.state;
    this.#end([...sessions.keys()].filter((other) => !clients.has(other) && nodeOf(other) === nodeOf(session)));
    sessions.set(session, 0);
  }

  #hello(session: string, ref: Ref<ClientUpdate>, domainView: number): void {
    const { sessions, clients } = this.state;
    this.#end([...clients.keys()].filter((other) => nodeOf(other) === nodeOf(session)));
    sessions.set(session, 0);
    clients.set(session, { ref, domainView, confirmed: 0, notes: [], weight: 0, confirmedWeight: 0 });
  }

  #end(ended: readonly string[]): void {
    const { sessions, clients } = this.state;
    const known = ended.filter((session) => sessions.delete(session));
    for (const session of known) clients.delete(session);
    if (known.length > 0) this.machine.drop?.(new Set(known), this);
  }

  #receiverFor(session: string): ((result: SessionResult) => void) | undefined {
    if (session === this.sink.session) return (result) => this.sink.take(result);
    const client = this.state.clients.get(session);
    if (!client) return undefined;
    this.sink.writeTo(session, client.ref);
    return (result) => {
      client.notes.push(result);
      client.weight += weightOf(result);
    };
  }
}

type SnapshotHead = Omit<ToolState, 'machine'> & Omit<Saved, 'rows'>;

const pageRows = 500;

/** The present state for a joiner or a disk: a head, then pages of rows. The group goes on while they are read. */
export function snapshot({ machine, origin, sessions, clients, ...rest }: ToolState): Iterable<unknown> {
  const { rows, ...saved } = machine.save();
  const copies = [...clients].map(
    ([session, client]) => [session, { ...client, notes: client.notes.slice() }] as const,
  );
  return pagesOf({ ...saved, origin, sessions: new Map(sessions), clients: new Map(copies), ...rest }, rows);
}

function* pagesOf(head: SnapshotHead, rows: Iterable<unknown>): Iterable<unknown> {
  yield head;
  const page: unknown[] = [];
  for (const row of rows) if (page.push(row) === pageRows) yield page.splice(0);
  yield page;
}

/** The state of a new group. */
export function emptyState<M extends Machine>(machine: M): ToolState<M> {
  return { machine, origin: undefined, sessions: new Map(), clients: new Map(), isUpToDate: true };
}

/** Reads a snapshot into an empty machine. */
export async function restore<M extends Machine>(machine: M, pages: AsyncIterable<unknown>): Promise<ToolState<M>> {
  let state = emptyState(machine);
  for await (const page of pages) {
    if (Array.isArray(page)) {
      for (const row of page) machine.loadRow(row as never);
    } else {
      const { head, extras, ...rest } = page as SnapshotHead;
      machine.loadHead(head as never, extras as never);
      state = { machine, ...rest };
    }
  }
  return state;
}
