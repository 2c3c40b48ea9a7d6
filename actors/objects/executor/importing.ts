/**
 * A coordinator's part in an import. It takes the place of a method, so the run waits for locks and claims unique values.
 *
 * Invariant: an object appears or is replaced in one commit. Rows that do not fit wait in a *draft*, which nobody reads.
 */
import type { ImportBatch, ImportPart, PartOutcome } from '../../groups/admin/object-records.js';
import { type Packed, unpack } from '../../storage/codec/packed.js';
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { CallFailed } from '../model/errors.js';
import { dueAt, isPaused, pausedSendAt } from '../replica/paused-letters.js';
import type { Letter, Slot } from '../replica/records/shard.js';
import { areas, headOf } from '../replica/rows/areas.js';
import { RunContext } from '../run/context.js';
import type { Run } from '../run/run.js';
import { contentsOf } from './import-contents.js';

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

/** Takes a run to its end. It never decodes the stored state. */
export function runImport(coordinator: Coordinator, activation: Activation, run: Run, call: Packed): Promise<void> {
  const { env, rows } = coordinator;
  const { key, stored } = activation;
  const read = (): ImportTarget => ({
    exists: stored !== undefined || rows.timers.sizeOf(key) + rows.inboxes.sizeOf(key) > 0,
    draft: headOf(rows.items, key, areas.draft)?.revision,
    paused: [...rows.timers.range(key)].filter(([, timer]) => isPaused(timer)),
  });
  return run.perform(stored, async () => {
    if (activation.hasUnconfirmed) await coordinator.confirmed();
    const found = coordinator.isOver ? undefined : await coordinator.load(read, read);
    if (!found) throw new CallFailed('ended', `another coordinator runs ${run.title} again`);
    const [, given] = unpack(env.codec, call) as [string, ImportCall];
    return given.starts ? start(run, found) : addEffects(run, given, found);
  });
}

function addEffects(run: Run, { id, overwrites, part }: ImportCall, { exists, draft }: ImportTarget): PartOutcome {
  const { copy, runner, key } = run;
  const isKept = !part || (exists && !overwrites);
  if (draft !== undefined && (part?.number === 0 || (isKept && draft.startsWith(`${id} `))))
    copy.add({ kind: 'end-draft', isAdopted: false });
  if (isKept) return 'kept';
  if (part.number > 0 && draft !== `${id} ${part.number - 1}`)
    throw new CallFailed('conflict', `${runner.type.title(key)} was imported or removed meanwhile: repeat the import`);
  const contents = contentsOf(runner.type, run.code, part);
  const written = { revision: `${id} ${part.number}`, writes: contents.writes };
  if (part.hasMore) {
    copy.add({ kind: 'draft-items', ...written });
    return 'drafted';
  }
  if (exists && !part.overwritesState) copy.add({ kind: 'remove' });
  if (part.number > 0) copy.add({ kind: 'end-draft', isAdopted: true });
  if (written.writes.length > 0) copy.add({ kind: 'items', ...written });
  for (const effect of contents.effects) copy.add(effect);
  return exists ? 'replaced' : 'created';
}

/** Ends the pause of an object's timers and sends, whichever import has written them. */
function start(run: Run, { paused }: ImportTarget): PartOutcome {
  const { copy, runner, key } = run;
  for (const [slot, letter] of paused.toSorted(([, one], [, other]) => one.id - other.id)) {
    const { at, call, repeat } = letter;
    const name = typeof slot === 'string' ? slot : undefined;
    copy.add({ kind: 'take', box: 'timers', slot });
    if (at !== pausedSendAt) copy.add({ kind: 'after', at: dueAt(letter), call, name, every: repeat?.[0] });
    else new RunContext(run).send(runner.refOf(key) as never, unpack(runner.type.env.codec, call) as never);
  }
  return paused.length > 0 ? 'started' : 'kept';
}
