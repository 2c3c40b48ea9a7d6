/** The hooks by which the inspector, metrics and trace spans observe a node. None of them changes what the node does. */
import type { Delivery, GroupItem } from '../../../../lib/events.js';
import type { TraceRecord } from '../../../../lib/trace/format.js';

/** Observes the traffic of a node without changing it: see operations/inspector/. */
export interface Watcher {
  /**
   * True while the watcher reads packets. The node then also asks for the packets of groups of which it is no member.
   */
  isListening(): boolean;
  /** Called with each datagram of groups, sent or received. The watcher must not keep or change its bytes. */
  packet(bytes: Uint8Array): void;
  /** Called with the items that a member's actor is about to get. */
  items(group: string, items: readonly GroupItem[]): void;
  /** Called with the records of the trace that tell how the states of a partitioned group are merged. */
  readonly merging: (record: TraceRecord) => void;
}

/** Counts and times messages for metrics: see operations/telemetry/. */
export interface Meter<Member> {
  /** Called with the items that a member's actor is about to get. */
  items(member: Member, items: readonly GroupItem[]): void;
  /** Called when a member has handed the multicast with this number to the core. */
  sent(member: Member, message: number): void;
}

/** The trace span of a message that a node sends to a group. */
export interface SendSpan {
  /** The trace's context, which travels with the message, so that its deliveries belong to the same trace: see storage/codec/trace-context.ts. */
  readonly context: Uint8Array;
  /** Notes the id under which the message was sent. */
  sent(id: string): void;
  /** Ends the span, with an `error` if the message was not sent or had no success. */
  end(error?: unknown): void;
}

/** The span of a call to an object, at the caller or where the method runs. */
type CallSpan = Omit<SendSpan, 'sent'> & { within<T>(run: () => T): T };

/** Creates trace spans: see operations/telemetry/. */
export interface Tracing<Member> {
  /** Begins the span of a message to a group. Returns undefined if the caller is not in a span that is recorded. */
  begin(group: string, operation: 'send' | 'ask'): SendSpan | undefined;
  /** Runs a member's function on a message, in a span that follows from the sender's span. */
  process(member: Member, item: Delivery, context: Uint8Array, run: () => unknown): unknown;
  /** Begins the span of a call to an object: see `LayerPort.span`. */
  call(name: string, method: string, context?: Uint8Array): CallSpan | undefined;
  /** Runs the protocol outside of all spans. Otherwise its work would count for whichever caller happened to wake it. */
  apart(run: () => void): void;
}

/** The observers of one node. Each attaches itself here, and takes itself out again. */
export class Observers<Member> {
  /** Set while an inspector watches this node. */
  watcher: Watcher | undefined;
  /** Set if the user has asked for metrics. */
  meter: Meter<Member> | undefined;
  /** Set if the user has asked for trace spans. */
  tracing: Tracing<Member> | undefined;
}
