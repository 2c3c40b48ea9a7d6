/** `nact-groups actor rows`: prints a range of an object's collection. */
import { type Command, InvalidArgumentError } from 'commander';
import { ifPossible } from '../../storage/disk/failures.js';
import { valueIn } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import { decodeShown, encodeShown } from '../../groups/admin/values.js';
import { checkedKey, shardOf } from '../../sharding/keys.js';
import type { CommandContext } from './operating.js';
import { errorText, print } from './output.js';
import { keyIn, shardsOf } from './shard-commands.js';

/** One request asks for so many rows. */
const pageRows = 500;

/** A word that does not look like JSON is a string. */
function rowKeyIn(text: string): unknown {
  if (!/^["[{]/.test(text)) return (/^-?\d/.test(text) ? ifPossible(() => valueIn(text)) : undefined) ?? text;
  try {
    return valueIn(text);
  } catch (error) {
    throw new InvalidArgumentError(errorText(error));
  }
}

/** Adds the flags of a range to a command. */
export function withRangeFlags(command: Command): Command {
  return command
    .option('--after <KEY>', 'only higher keys; a key is JSON, as this command prints it, or a word', rowKeyIn)
    .option('--before <KEY>', 'only lower keys', rowKeyIn)
    .option('--prefix <KEY>', 'only strings or arrays that begin so', (text) =>
      /^["[]/.test(text) ? rowKeyIn(text) : text,
    )
    .option('--reverse', 'the highest key first');
}

/** Prints the rows as they are stored, page by page. */
export async function listRows(context: CommandContext, name: string, text: string, collection: string): Promise<void> {
  const key = checkedKey(keyIn(text));
  const { shards, at } = await shardsOf(context, name);
  const { after, before, prefix, reverse } = context.flags as Partial<
    Record<'after' | 'before' | 'prefix' | 'reverse', unknown>
  >;
  const bounds = { after, before, prefix, reverse };
  for (let { limit = Infinity } = context.flags; ;) {
    const args = { key, collection, range: encodeShown({ ...bounds, limit: Math.min(pageRows, limit + 1) }) };
    const { rows } = await at(shardOf(key, shards.length), (group) => context.ask(group, 'actor.rows', args));
    if (rows.length === 0) return;
    for (const bytes of rows) {
      if (limit-- === 0) return void process.stderr.write('more rows follow: raise --limit\n');
      const row = decodeShown(bytes) as { readonly key: unknown; readonly value: unknown };
      await print(context.flags.json ? `${jsonOf(row)}\n` : `${jsonOf(row.key)}\t${jsonOf(row.value)}\n`);
      bounds[reverse ? 'before' : 'after'] = row.key;
    }
  }
}
