/**
 * A coordinator's part in an import. It takes the place of a method, so the run waits for locks and claims unique values.
 *
 * Invariant: an object appears or is replaced in one commit. Rows that do not fit wait in a *draft*, which nobody reads.
 */
import type { ImportBatch, ImportPart, PartOutcome } from '../../common/object-records.js';
import { type Packed, unpack } from '../../common/packing.js';
import { resultAnswer } from '../model/answer.js';
import { areas, headOf } from '../replica/rows/areas.js';
import type { Activation, Coordinator } from '../coordinator/coordinator.js';
import { CallFailed } from '../model/errors.js';
import type { Letter, Slot } from '../replica/records/shard.js';
import { RunContext } from '../run/context.js';
import type { Outcome, Run } from '../run/run.js';
import { contentsOf } from './import-contents.js';
import { dueAt, isPaused, pausedSendAt } from '../replica/paused-letters.js';

/** The argument of such a call. Without a part, it drops the draft of this import. */
export interface ImportCall extends Omit<ImportBatch, 'parts'> {
  readonly part?: ImportPart;
}

/** What an import finds at a key. The revision of a draft names the part that has written it last. */
interface ImportTarget {
  readonly exists: boolean;
  readonly draft: string | undefined;
  readonly paused: readonly (readonly [Slot, Letter])[];
}

/** As `Run.begin`. It never decodes the stored state. */
export async function runImport(
  coordinator: Coordinator,
  activation: Activation,
  run: Run,
  call: Packed,
): Promise<Outcome> {
  const { env, rows } = coordinator;
  const { key, stored } = activation;
  const read = (): ImportTarget => ({
    exists: stored !== undefined || rows.timers.sizeOf(key) + rows.inboxes.sizeOf(key) > 0,
    draft: headOf(rows.items, key, areas.draft)?.revision,
    paused: [...rows.timers.range(key)].filter(([, timer]) => isPaused(timer)),
  });
  run.method = 'import';
  run.timeLimit.start();
  run.before = stored;
  try {
    if (activation.round !== 0) await coordinator.confirmed();
    const found = coordinator.isOver ? undefined : await coordinator.load(read, read);
    if (!found) throw new CallFailed('ended', `another coordinator runs ${run.title} again`);
    const [, given] = unpack(env.codec, call) as [string, ImportCall];
    const answer = resultAnswer(env.codec, given.starts ? start(run, found) : addEffects(run, given, found));
    run.phase = 'returned';
    return { answer, effects: run.effects };
  } catch (error) {
    return run.abort(error as Error);
  }
}

function addEffects(run: Run, { id, overwrites, part }: ImportCall, { exists, draft }: ImportTarget): PartOutcome {
  const { effects, runner, key } = run;
  const isKept = !part || (exists && !overwrites);
  if (draft !== undefined && (part?.number === 0 || (isKept && draft.startsWith(`${id} `))))
    effects.push({ kind: 'end-draft', isAdopted: false });
  if (isKept) return 'kept';
  if (part.number > 0 && draft !== `${id} ${part.number - 1}`)
    throw new CallFailed('conflict', `${runner.type.title(key)} was imported or removed meanwhile: repeat the import`);
  const contents = contentsOf(runner.type, run.code, part);
  const written = { revision: `${id} ${part.number}`, writes: contents.writes };
  if (part.hasMore) {
    effects.push({ kind: 'draft-items', ...written });
    return 'drafted';
  }
  if (exists) effects.push({ kind: 'remove' });
  if (part.number > 0) effects.push({ kind: 'end-draft', isAdopted: true });
  if (written.writes.length > 0) effects.push({ kind: 'items', ...written });
  for (const effect of contents.effects) effects.push(effect);
  return exists ? 'replaced' : 'created';
}

/** Ends the pause of an object's timers and sends, whichever import has written them. */
function start(run: Run, { paused }: ImportTarget): PartOutcome {
  const { effects, runner, key } = run;
  for (const [slot, letter] of paused.toSorted(([, one], [, other]) => one.id - other.id)) {
    const { at, call, repeat } = letter;
    const name = typeof slot === 'string' ? slot : undefined;
    effects.push({ kind: 'take', box: 'timers', slot });
    if (at !== pausedSendAt) effects.push({ kind: 'after', at: dueAt(letter), call, name, every: repeat?.[0] });
    else new RunContext(run).send(runner.refOf(key) as never, unpack(runner.type.env.codec, call) as never);
  }
  return paused.length > 0 ? 'started' : 'kept';
}
