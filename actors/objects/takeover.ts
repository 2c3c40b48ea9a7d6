/**
 * The first work of a term: it goes on with each open journal, also if its caller has died (rule I5).
 *
 * Invariant: such a run is the first task of its key, so it finds the state with which the earlier run began.
 */
import { type Packed, unpack } from '../common/packing.js';
import { assert, assertNever, must } from './assert.js';
import type { Resumption, Services } from './calls/session.js';
import { notToOverhear } from './calls/wire.js';
import type { Activation } from './coordinator.js';
import type { JournalRow, Source } from './journal/records.js';
import { resendStraggler } from './journal/stragglers.js';
import type { Delivery } from './mailboxes/delivery.js';
import type { Origin } from './origin.js';
import type { Transcript } from './progress/transcript.js';
import type { Rows } from './rows/rows.js';
import type { Outcome } from './run/run.js';

function openJournalsIn({ derived, journals }: Rows): JournalRow[] {
  return derived.indexes.openJournals.upTo(Infinity).flatMap(({ name }) => journals.get(name) ?? []);
}

/** Reads the rows that {@link takeOver} needs: see `Rows.load`. */
export function readForTakeover(rows: Rows): void {
  for (const { key, head } of openJournalsIn(rows))
    if (head.source.kind === 'letter') rows[head.source.box].get(key, head.source.slot);
}

/** Call it before the term takes any other work. */
export function takeOver(services: Services, delivery: Delivery): void {
  const { coordinator } = services;
  const { rows } = coordinator;
  for (const journal of openJournalsIn(rows)) resume(services, delivery, journal);
  for (const [, straggler] of rows.stragglers.range()) resendStraggler(coordinator, straggler.key, straggler);
}

function resume(services: Services, delivery: Delivery, { key, head }: JournalRow): void {
  const { coordinator, memos } = services;
  const { call, source } = head;
  const origin = { ...(unpack(coordinator.env.codec, head.origin) as Origin), isFirst: false };
  assert(!coordinator.activations.has(key), 'a key has one open journal at most');
  switch (source.kind) {
    case 'session':
    case 'key':
      return resumeCall(services, key, call, origin, source);
    case 'method':
      // its caller asks again, and finds the memo
      return void coordinator.enqueue(key, (activation) =>
        memos.resume(activation, { call, origin, end: (_, effects) => coordinator.stage(activation, effects) }),
      );
    case 'letter': {
      const { box, slot } = source;
      const letter = must(coordinator.rows[box].get(key, slot), 'a letter outlasts its journal');
      return void coordinator.enqueue(key, (activation) => delivery.run(activation, { box, slot, letter }));
    }
    default:
      return assertNever(source);
  }
}

function resumeCall(
  { coordinator, executor, keyedCalls, resumed }: Services,
  key: string,
  call: Packed,
  origin: Origin,
  source: Extract<Source, { client: string }>,
): void {
  const { client, number } = source;
  const id = `${client}:${number}`;
  const resumption: Resumption = { waiter: undefined, answer: undefined, transcript: undefined };
  const end = (activation: Activation, outcome: Outcome): void => {
    const { answer, effects } = outcome;
    if (resumption.waiter) resumption.waiter.end(activation, outcome);
    else coordinator.stage(activation, [...effects, { kind: 'answer', client, number, lowest: notToOverhear, answer }]);
    resumption.answer = answer;
    coordinator.whenConfirmed(() => resumed.delete(id));
  };
  const isWaiting = (): boolean => resumption.waiter?.isWaiting() ?? false;
  const follow = (transcript: Transcript | undefined): void => {
    resumption.transcript = transcript;
    resumption.waiter?.follow(transcript);
  };
  resumed.set(id, resumption);
  if (source.kind === 'key') return keyedCalls.enqueue(key, { call, origin, client, number, isWaiting, follow, end });
  coordinator.enqueue(key, (activation) =>
    executor.run(activation, {
      call,
      origin,
      source,
      hasCaller: isWaiting,
      onStream: follow,
      end: (ending) => end(activation, ending),
    }),
  );
}
