/**
 * The first work of a term: it goes on with each open journal, also if its caller has died (rule I5).
 *
 * Invariant: such a run is the first task of its key, so it finds the state with which the earlier run began.
 */
import type { Packed } from '../../storage/codec/packed.js';
import { notToOverhear } from '../client/wire.js';
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { resumeStraggler } from '../journal/stragglers.js';
import { erasedAnswer } from '../model/answer.js';
import { assert, assertNever, must } from '../model/assert.js';
import { forUser } from '../model/describing.js';
import { type Origin, unpackOrigin } from '../model/origin.js';
import type { JournalRow, Source } from '../replica/records/journals.js';
import { ticksFor } from '../replica/records/shard.js';
import { withheldJournal } from '../replica/withheld.js';
import type { Outcome } from '../run/outcome.js';
import type { Transcript } from '../run/transcript.js';
import type { Delivery } from './delivery.js';
import type { Resumption, Services } from './session.js';

function openJournalsIn({ env, rows }: Coordinator): JournalRow[] {
  return rows.derived.indexes.openJournals.upTo(Infinity).flatMap(({ name }) => {
    const journal = rows.journals.get(name);
    return journal ? (withheldJournal(env.codec, rows, name, journal) ?? journal) : [];
  });
}

/** Reads the rows that {@link takeOver} needs: see `Rows.load`. */
export function readForTakeover(coordinator: Coordinator): void {
  const { rows } = coordinator;
  for (const { key, head } of openJournalsIn(coordinator))
    if (head.source.kind === 'letter') rows[head.source.box].get(key, head.source.slot);
}

/** Call it before the term takes any other work. */
export function takeOver(services: Services, delivery: Delivery): void {
  const { coordinator } = services;
  const { rows } = coordinator;
  const { copy } = coordinator.term;
  const isOfBackup = ({ copyMark }: { copyMark?: string }): boolean => copy !== undefined && copyMark !== copy.mark;
  const journals = openJournalsIn(coordinator);
  for (const journal of journals.filter(({ head }) => !isOfBackup(head))) {
    assert(journal.isErased || !coordinator.activations.has(journal.key), 'a key has one open journal at most');
    resume(services, delivery, journal);
  }
  services.transactions.takeOver();
  for (const [, straggler] of rows.stragglers.range())
    if (!copy?.isHeld || !isOfBackup(straggler)) resumeStraggler(coordinator, straggler.key, straggler);
  if (copy?.isHeld) return;
  // other calls have overtaken these. The scheduler runs the letters, since one of those calls may yet cancel them
  for (const old of journals.filter(({ head }) => isOfBackup(head)))
    if (old.isErased || old.head.source.kind !== 'letter') resume(services, delivery, old);
}

function resume(services: Services, delivery: Delivery, { key, head, isErased }: JournalRow): void {
  const { coordinator, memos } = services;
  const { call, source } = head;
  const origin = { ...unpackOrigin(coordinator.env.codec, head.origin), isFirst: false };
  if (isErased) return giveUp(coordinator, origin, source);
  switch (source.kind) {
    case 'session':
    case 'key':
      return resumeCall(services, key, call, origin, source);
    case 'method':
      assert(origin.kind === 'inner', 'only a method makes such a call');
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

/** A backup has only the mark of a removed object's call, so that cannot go on after a restore. */
function giveUp(coordinator: Coordinator, { id, keep, user }: Origin, source: Source): void {
  const { env, type } = coordinator;
  const why = 'its object was removed, so the backup lacks its journal. Check which of its steps took effect';
  // its key and its method have gone with the object
  env.error(`erased ${id}`, `the call ${id} of '${type.name}'${forUser(user)} cannot go on after the restore: ${why}`);
  const failure = { answer: erasedAnswer, next: 'afresh' } as const;
  coordinator.stageForShard({
    kind: 'journal-fail',
    id,
    failure,
    ...(source.kind === 'key' && { ticks: ticksFor(keep) }),
  });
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
  if (origin.kind === 'keyed') return keyedCalls.enqueue(key, { call, origin, client, number, isWaiting, follow, end });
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
