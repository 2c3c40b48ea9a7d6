/** What `nact-groups import` asks of a node. Only these calls have `isImport`, so no message and no page can make one. */
import { type FullEnvironment, serveOperators } from '../../api/index.js';
import type { ImportBatch, ImportCheck, ImportPart, PartOutcome } from '../../common/object-records.js';
import { pack, sizeOf } from '../../common/packing.js';
import { summaryOf } from '../../common/thrown.js';
import { isTransient, unwrap } from '../answer.js';
import { must } from '../assert.js';
import type { Site } from '../coordinator.js';
import type { Code } from '../definition.js';
import { CallFailed } from '../errors.js';
import type { Origin } from '../origin.js';
import { contentsOf } from './contents.js';
import { checkFit } from './fitting.js';
import type { ImportCall } from './importing.js';

/** Offers the actions until the result is called. */
export function offerImport(site: Site): () => void {
  const { env, kind } = site;
  return serveOperators(env.system, kind.name, {
    'objects.check': { run: ({ parts }: ImportBatch) => check(site, parts) },
    'objects.import': {
      changes: ({ parts, overwrites, starts }: ImportBatch) =>
        starts
          ? `starts the imported timers and sends of ${parts.length} objects of '${kind.name}'`
          : `imports ${parts.length} objects or parts into '${kind.name}'${overwrites ? ', and overwrites' : ''}`,
      run({ parts, id, overwrites, starts = false }: ImportBatch) {
        checkSwitch(env);
        return Promise.all(parts.map((part) => write(site, { id, overwrites, starts, part })));
      },
    },
  });
}

function checkSwitch(env: FullEnvironment): void {
  if (!env.hasSwitched())
    throw new Error('imports begin when the domain has switched from release 0.4.0: see docs/deploying.md');
}

function check({ env, kind }: Site, parts: readonly ImportPart[]): ImportCheck {
  const { bytesMax, versions } = kind;
  checkSwitch(env);
  for (const [at, part] of parts.entries()) {
    try {
      checkFit(kind, versions[0] as Code, part);
      contentsOf(kind, versions[0] as Code, part);
    } catch (error) {
      return { fault: { at, why: summaryOf(error) }, bytesMax };
    }
  }
  return { fault: null, bytesMax };
}

async function write(site: Site, call: Required<ImportCall>): Promise<PartOutcome> {
  const { part, ...withoutPart } = call;
  const outcome = await request(site, part.key, call);
  if (typeof outcome === 'object' && !outcome.isPassing && part.number > 0) await request(site, part.key, withoutPart);
  return outcome;
}

async function request(site: Site, key: string, given: ImportCall): Promise<PartOutcome> {
  const { env, kind } = site;
  let isPassing = false;
  try {
    const client = must(site.clientAt({ kind: kind.name, key }), 'a type that serves operators is spawned');
    const call = pack(env.codec, ['import', given]);
    kind.checkSize(key, 'one part', sizeOf(call));
    const origin = pack(env.codec, { isImport: true } satisfies Partial<Origin>);
    const reply = await client.request({ key, call, origin, trace: undefined });
    isPassing = reply instanceof CallFailed || isTransient(env.codec, reply.answer);
    if (reply instanceof CallFailed) throw reply;
    return unwrap(env.codec, reply.answer) as PartOutcome;
  } catch (error) {
    return { why: summaryOf(error), isPassing };
  }
}
