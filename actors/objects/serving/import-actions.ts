/** What `nact-groups import` asks of a node. Only these calls have `isImport`, so no message and no page can make one. */
import { serveOperators } from '../../groups/api/index.js';
import type { ImportBatch, ImportPart, PartOutcome, PlainRow } from '../../groups/admin/object-records.js';
import { pack, sizeOf } from '../../storage/codec/packed.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import type { TypeRuntime } from '../coordinator/runtime.js';
import type { ImportCall } from '../executor/importing.js';
import { isTransient, unwrap } from '../model/answer.js';
import { must } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import type { OriginFields } from '../model/origin.js';
import { checkImport } from './import-check.js';

/** So many parts are under way at a time. One that claims a unique value may read from the disk in every shard. */
const writesMax = 64;
/** A request begins no part after so many milliseconds, so that its answer comes in time whatever the parts cost. */
const requestMillis = 1000;

/** Offers the actions until the result is called. */
export function offerImport(runtime: TypeRuntime): () => void {
  const { env, type } = runtime;
  return serveOperators(env.system, type.name, {
    'objects.check': {
      run: ({ parts, rows }: ImportBatch & { rows?: readonly PlainRow[] }) => checkImport(type, parts, rows),
    },
    'objects.import': {
      changes: ({ parts, overwrites, starts }: ImportBatch) =>
        starts
          ? `starts the imported timers and sends of up to ${parts.length} objects of '${type.name}'`
          : `imports up to ${parts.length} objects or parts into '${type.name}'${overwrites ? ', and overwrites' : ''}`,
      run({ parts, id, overwrites, starts = false }: ImportBatch) {
        return writeFirst(runtime, parts, { id, overwrites, starts });
      },
    },
  });
}

/** Writes the first parts, and gives their outcomes. */
async function writeFirst(
  runtime: TypeRuntime,
  parts: readonly ImportPart[],
  terms: Omit<Required<ImportCall>, 'part'>,
): Promise<PartOutcome[]> {
  const until = runtime.env.elapsed() + requestMillis;
  const outcomes: Promise<PartOutcome>[] = [];
  async function work(): Promise<void> {
    for (let part = parts[outcomes.length]; part; part = parts[outcomes.length]) {
      outcomes.push(write(runtime, { ...terms, part }));
      await outcomes.at(-1);
      if (runtime.env.elapsed() >= until) return;
    }
  }
  await Promise.all(Array.from({ length: writesMax }, work));
  return Promise.all(outcomes);
}

async function write(runtime: TypeRuntime, call: Required<ImportCall>): Promise<PartOutcome> {
  const { part, ...withoutPart } = call;
  const outcome = await request(runtime, part.key, call);
  if (typeof outcome === 'object' && !outcome.isPassing && part.number > 0)
    await request(runtime, part.key, withoutPart);
  return outcome;
}

async function request(runtime: TypeRuntime, key: string, given: ImportCall): Promise<PartOutcome> {
  const { env, type } = runtime;
  let isPassing = false;
  try {
    const client = must(runtime.clientAt({ kind: type.name, key }), 'a type that serves operators is spawned');
    const call = pack(env.codec, ['import', given]);
    type.checkSize(key, 'one part', sizeOf(call));
    const origin = pack(env.codec, { isImport: true } satisfies OriginFields);
    const reply = await client.request({ key, call, origin, trace: undefined });
    isPassing = reply instanceof CallFailed || isTransient(env.codec, reply.answer);
    if (reply instanceof CallFailed) throw reply;
    return unwrap(env.codec, reply.answer) as PartOutcome;
  } catch (error) {
    return { why: summaryOf(error), isPassing };
  }
}
