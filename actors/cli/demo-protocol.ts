/** Messages between the demo's parent and its processes, as JSON over node's channel. */

/** One line of the departure board. */
export interface BoardRow {
  readonly airport: string;
  readonly flights: number;
  /** Sum over all flights, in minutes. */
  readonly delay: number;
  /** A hash of the ids in the order of their application. */
  readonly chain: number;
}

/** What a board holds. */
export interface BoardReport {
  /** A hash of the board, including the order in which events were applied. */
  readonly digest: string;
  readonly applied: number;
  readonly rows: readonly BoardRow[];
  /** The first few ids that were not applied exactly once, with their counts. */
  readonly wrong: readonly (readonly [number, number])[];
}

/** A view, and the number of events that were applied before it. */
export interface BoardView {
  readonly id: string;
  readonly members: readonly string[];
  readonly cause: string;
  readonly applied: number;
}

/** From a process to the parent. */
export type DemoNotice =
  | { readonly kind: 'view'; readonly view: BoardView }
  | { readonly kind: 'progress'; readonly applied: number }
  /** A late joiner has received the state. */
  | { readonly kind: 'transferred'; readonly bytes: number; readonly ms: number; readonly applied: number }
  /** The result of the parent's call with this number. */
  | { readonly kind: 'result'; readonly call: number; readonly value: unknown }
  | { readonly kind: 'error'; readonly message: string };
