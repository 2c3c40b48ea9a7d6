/** Where `nact-groups export` reads a type's objects: in a running domain, or in a backup. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ObjectPage, PageQuery } from '../../groups/admin/object-records.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import type { CommandContext } from './operating.js';
import { counted, warn } from './output.js';
import { shardsOf } from './shard-commands.js';

/** For each shard, a function that gives its pages. */
export type Source = AsyncIterable<(query: PageQuery) => Promise<ObjectPage>>;

/** The pause before a page is asked for again, in milliseconds. */
const pauseMillis = 200;

/** True for the error of sharded actors that are no objects. */
export function isNotOffered(error: unknown): error is RequestFailed {
  return error instanceof RequestFailed && error.message.includes('offers no action');
}

/** Any holder can give any page. So while a shard moves, splits or loses a holder, it asks again for the time of `--wait`. */
export async function* inDomain(context: CommandContext, name: string): Source {
  let placed = await shardsOf(context, name);
  let held = 0;
  async function pageOf(shard: number, query: PageQuery): Promise<ObjectPage> {
    const args = { ...query, shard, mustBeCurrent: true };
    for (let end: number | undefined; ; placed = await shardsOf(context, name)) {
      try {
        const page = await placed.at(shard, (group) => context.ask(group, 'objects.page', args));
        if (!page.next) held += page.held ?? 0;
        return page;
      } catch (error) {
        end ??= Date.now() + context.flags.wait * 1000;
        const mayPass = error instanceof RequestFailed && (error.code === 'missing' || error.code === 'silent');
        if (mayPass && Date.now() < end) await sleep(pauseMillis);
        else throw error;
      }
    }
  }
  for (const { shard } of placed.shards) yield (query) => pageOf(shard, query);
  if (held > 0)
    warn(`these objects have made ${counted(held, 'held send')}, which no export has: see nact-groups hold show`);
}

/** It needs no node, and changes no file. */
export async function* inBackup(directory: string, name: string): Source {
  const { BackupObjects } = await import('../packing/backup-objects.js');
  const backup = new BackupObjects(directory);
  yield* backup.shardsOf(name);
  const { sends, inDoubt } = backup.open;
  if (sends > 0)
    warn(`these objects had ${counted(sends, 'send')} under way or held, which only a restore is sure to deliver`);
  if (inDoubt > 0)
    warn(
      `${counted(inDoubt, 'object')} may lack a transaction, since the backup is without the type that has begun it`,
    );
}
