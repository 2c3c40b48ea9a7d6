/** A long list travels between servers in parts. Its head comes last, so a list without its head is not complete. */
import { setImmediate } from 'node:timers/promises';
import type { RecoveryRpc } from '../commands.js';
import { bytesOf, owned } from '../format.js';
import type { Answering } from '../servers.js';

/** Sends an RPC to the other servers, and passes each result to `take`. Resolves when all are there. */
export type RunRpc = (rpc: RecoveryRpc, take: (result: unknown) => void) => Promise<void>;

/** What one server has sent. */
export interface List<Item, Head> {
  readonly items: Item[];
  readonly head: Head;
}

interface ListPart<Item, Head> extends Partial<List<Item, Head>> {
  readonly from: string;
}

/** The size of one part. Packing it takes a few milliseconds. */
const partBytes = 256 * 1024;

/** Answers with a list. The event loop turns between the parts, so that the node keeps its heartbeat. */
export async function giveList<Item, Head>(
  from: string,
  list: List<Item, Head>,
  { give, count }: Answering,
): Promise<void> {
  let [items, bytes, parts]: [Item[], number, number] = [[], 0, 1];
  for (const item of list.items) {
    const size = bytesOf(item);
    if (items.length > 0 && bytes + size > partBytes) {
      give({ from, items } satisfies ListPart<Item, Head>);
      [items, bytes, parts] = [[], 0, parts + 1];
      await setImmediate();
    }
    items.push(item);
    bytes += size;
  }
  give({ from, items, head: list.head } satisfies ListPart<Item, Head>);
  count(parts);
}

/** Runs an RPC, and resolves with the complete lists. */
export async function fetchLists<Item, Head>(run: RunRpc, rpc: RecoveryRpc): Promise<List<Item, Head>[]> {
  const begun = new Map<string, Item[][]>();
  const lists: List<Item, Head>[] = [];
  await run(rpc, (result) => {
    const { from, items = [], head } = owned(result) as ListPart<Item, Head>;
    const parts = [...(begun.get(from) ?? []), items];
    begun.set(from, parts);
    if (head !== undefined) lists.push({ items: parts.flat(), head });
  });
  return lists;
}
