/**
 * The program on each machine: a member of one replicated group in memory, whose state is the list of all writes. It
 * writes in each new view, and whenever it is asked to. A write is confirmed when its sender has applied it, which a
 * uniform multicast allows only after all members have received it.
 */
import type { Deliveries, GroupItem, NodeEvent } from '../../../../lib/events.js';
import type { GroupSettings } from '../../../../lib/membership/configuration.js';
import { eachOf } from '../../../../lib/multicasts/deliveries.js';

export const group = 'stock';
export const settings: GroupSettings = { kind: 'replicated', order: 'total', codec: 'model/1' };

/** Writes by their numbers, in the order in which they were applied. Never changed. */
export type History = readonly number[];

/** The writes of a world. */
export interface Writes {
  /** The number of the last one. */
  sent: number;
  /** For each confirmed write, the history that ends with it. */
  readonly confirmed: History[];
}

export interface Program {
  /** Null until this incarnation has a state. */
  state: History | null;
  /** The state of an earlier incarnation, and the writes that this incarnation had received without delivering them. */
  earlier: { readonly state: History; readonly rest: History; readonly wasAlone: boolean } | null;
  rest: History;
  /** The number of members of its view. */
  members: number;
  /** Multicasts of this incarnation. */
  sent: number;
  isWaiting: boolean;
  /** Its last confirmed write; 0 if there is none. */
  confirmed: number;
  /** True if the node has yet to hear that the program has applied a write. */
  hasApplied: boolean;
  /** All writes that this process has ever had. */
  readonly had: Set<number>;
}

export function createProgram(): Program {
  return {
    state: null,
    earlier: null,
    rest: [],
    members: 0,
    sent: 0,
    isWaiting: false,
    confirmed: 0,
    hasApplied: false,
    had: new Set(),
  };
}

/** The node's incarnation has ended. The program keeps its state, as an actor does. */
export function beginIncarnation(program: Program): void {
  const { state, rest, members } = program;
  if (state !== null) program.earlier = { state, rest, wasAlone: members === 1 };
  Object.assign(program, { state: null, rest: [], members: 0, sent: 0, isWaiting: false });
}

/** Sends the next write, if the program has a state and waits for no write. */
export function write(program: Program, writes: Writes, inbox: NodeEvent[]): void {
  if (program.state === null || program.isWaiting) return;
  program.isWaiting = true;
  program.sent += 1;
  writes.sent += 1;
  const payload = encode([writes.sent]);
  inbox.push({ kind: 'multicast', group, message: program.sent, payload, order: 'total', uniform: true });
}

/** Takes one item of the core's, and adds the answers to the inbox. */
export function take(program: Program, item: GroupItem, writes: Writes, inbox: NodeEvent[]): void {
  if (item.kind === 'found') found(program, item.resumes === true);
  else if (item.kind === 'deliveries') {
    inbox.push({ kind: 'consumed', group, bytes: item.payloadBytes });
    apply(program, item, writes);
  } else if (item.kind === 'rest') program.rest = note(program, item.deliveries.flatMap(writesIn));
  else if (item.kind === 'state') {
    setState(program, decode(item.chunk));
    inbox.push({ kind: 'state-taken', group, token: item.token });
  } else if (item.kind === 'view') {
    const chunk = encode(program.state ?? []);
    for (const token of item.snapshots) inbox.push({ kind: 'snapshot', group, token, chunk, last: true });
    program.members = item.view.members.length;
    write(program, writes, inbox);
  }
}

/** As `actors/groups/member/lifecycle/bootstrap.ts` does. */
function found(program: Program, resumes: boolean): void {
  const { earlier } = program;
  if (earlier && resumes) setState(program, [...earlier.state, ...earlier.rest]);
  else setState(program, earlier?.wasAlone ? earlier.state : []);
}

function setState(program: Program, state: History): void {
  program.state = note(program, state);
  program.earlier = null;
}

function apply(program: Program, deliveries: Deliveries, writes: Writes): void {
  if (program.state === null) throw new Error('a write is delivered before the state');
  program.state = [...program.state, ...note(program, writesIn(deliveries))];
  program.hasApplied = true;
  if (!deliveries.mine || deliveries.fromRank !== deliveries.view.rank) return;
  program.isWaiting = false;
  program.confirmed = program.state.at(-1)!;
  writes.confirmed.push(program.state);
}

function note(program: Program, history: History): History {
  for (const one of history) program.had.add(one);
  return history;
}

function writesIn(deliveries: Deliveries): History {
  return eachOf(deliveries).flatMap(({ payload }) => decode(payload));
}

function encode(history: History): Uint8Array {
  return new Uint8Array(Uint16Array.from(history).buffer);
}

function decode(bytes: Uint8Array): History {
  return [...new Uint16Array(bytes.slice().buffer)];
}
