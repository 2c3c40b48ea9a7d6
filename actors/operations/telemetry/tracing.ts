/**
 * Traces through OpenTelemetry: a multicast and all its deliveries form one trace.
 *
 * The spans follow the semantic conventions for messaging: a producer's span where a message is sent, and at each
 * member a consumer's span around its function. The producer is the parent of the consumers, and not a link. A link is
 * for batches that are processed together; here all members process each multicast by itself, at about the same time,
 * and one trace with a branch for each member shows that best.
 *
 * This never starts a trace. If a message is sent without a recorded span, there is no new span, and the message has no
 * additional bytes.
 */
import {
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  TraceFlags,
  context as contexts,
  isSpanContextValid,
  trace,
  type Span,
  type SpanContext,
  type Tracer,
} from '@opentelemetry/api';
import { inspect } from 'node:util';
import type { Delivery } from '../../../lib/events.js';
import { isPromise } from '../../groups/host/callbacks/calls.js';
import type { Host } from '../../groups/host/host.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import type { SendSpan, Tracing } from '../../groups/host/node-parts/observers.js';
import { foldedAt } from '../../groups/host/shards/shard-owners.js';
import { contextBytes } from '../../storage/codec/trace-context.js';

/** Starts to make spans at a node. Call the result to end it. */
export function traceMessages(host: Host, tracer: Tracer): () => void {
  const tracing: Tracing<LocalMember> = {
    begin(group, operation): SendSpan | undefined {
      const active = trace.getActiveSpan();
      if (!active?.isRecording()) return undefined;
      const attributes = common(host, group, operation, 'send');
      const span = tracer.startSpan(`${operation} ${foldedAt(host, group)}`, { kind: SpanKind.PRODUCER, attributes });
      return {
        context: packed(span.spanContext()),
        sent: (id) => void span.setAttribute('messaging.message.id', id),
        end: (error) => (error === undefined ? span.end() : fail(span, error)),
      };
    },
    process(member, item, context, run): unknown {
      const sender = unpacked(context);
      if (!isSpanContextValid(sender)) return run();
      const parent = trace.setSpanContext(ROOT_CONTEXT, sender);
      const options = { kind: SpanKind.CONSUMER, attributes: attributesOf(member, item) };
      const span = tracer.startSpan(`process ${foldedAt(host, member.group)}`, options, parent);
      return runIn(span, () => contexts.with(trace.setSpan(parent, span), run));
    },
    call(name, method, context) {
      if (!context && !trace.getActiveSpan()?.isRecording()) return undefined;
      const parent = context ? trace.setSpanContext(ROOT_CONTEXT, unpacked(context)) : contexts.active();
      const [verb, kind] = context ? ['run', SpanKind.SERVER] : ['call', SpanKind.CLIENT];
      const attributes = { 'rpc.system': 'nact_groups', 'rpc.service': name, 'rpc.method': method };
      const span = tracer.startSpan(`${verb} ${name}.${method}`, { kind, attributes }, parent);
      return {
        context: packed(span.spanContext()),
        within: (run) => contexts.with(trace.setSpan(parent, span), run),
        end: (error) => (error === undefined ? span.end() : fail(span, error)),
      };
    },
    apart: (run) => contexts.with(ROOT_CONTEXT, run),
  };
  host.observers.tracing = tracing;
  return () => {
    if (host.observers.tracing === tracing) host.observers.tracing = undefined;
  };
}

function common(host: Host, group: string, operation: string, type: 'send' | 'process') {
  return {
    'messaging.system': 'nact_groups',
    'messaging.destination.name': group,
    'messaging.client.id': host.incarnation.id,
    'nact_groups.domain': host.options.domain,
    'messaging.operation.name': operation,
    'messaging.operation.type': type,
  };
}

function attributesOf({ host, group }: LocalMember, { from, message, order, position, request, view }: Delivery) {
  // a request has the id that its client knows
  const id = request && request.client !== from.id ? `${request.client}:${request.number}` : `${from.id}:${message}`;
  return {
    ...common(host, group, 'process', 'process'),
    'messaging.message.id': id,
    'nact_groups.order': order,
    'nact_groups.position': position,
    'nact_groups.view': String(view.id),
    'nact_groups.sender': from.id,
  };
}

/** Runs a function and ends its span with it, also if the function is asynchronous. */
function runIn(span: Span, run: () => unknown): unknown {
  const end = (): void => span.end();
  try {
    const result = run();
    if (isPromise(result)) result.then(end, (error: unknown) => fail(span, error));
    else end();
    return result;
  } catch (error) {
    fail(span, error);
    throw error;
  }
}

/** Ends a span with an error. Anything may have been thrown, even nothing. */
function fail(span: Span, thrown: unknown): void {
  const isError = thrown instanceof Error;
  const isNothing = thrown === undefined || thrown === null;
  const error = isError ? thrown : new Error(isNothing ? 'thrown without an error' : inspect(thrown));
  span.setAttribute('error.type', isError ? classOf(error) : '_OTHER');
  span.recordException(error);
  span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
  span.end();
}

/** The name of an error; for errors without a name of their own, the name of their class. */
function classOf({ name, constructor }: Error): string {
  return name === 'Error' ? constructor.name || name : name;
}

function packed({ traceId, spanId, traceFlags }: SpanContext): Uint8Array {
  const bytes = new Uint8Array(contextBytes);
  bytes.set(Buffer.from(traceId + spanId, 'hex'));
  bytes[contextBytes - 1] = traceFlags;
  return bytes;
}

function unpacked(bytes: Uint8Array): SpanContext {
  const hex = Buffer.from(bytes).toString('hex');
  const traceFlags = (bytes[contextBytes - 1] as number) & TraceFlags.SAMPLED;
  return { traceId: hex.slice(0, 32), spanId: hex.slice(32, 48), traceFlags, isRemote: true };
}
