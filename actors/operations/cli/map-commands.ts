/** `nact-groups map`: reads and changes the entries of a shared map. */
import { buffer } from 'node:stream/consumers';
import { NoValue, valueIn } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import { decodeShown } from '../../groups/admin/values.js';
import { readUserText } from '../../../lib/user-text.js';
import { confirm } from './confirming.js';
import { encodedValue } from './entry-lines.js';
import { type CommandContext, openGroup } from './operating.js';
import { counted, print } from './output.js';
import { printable } from './terminal.js';

/** Prints keys in their order. */
export async function listKeys(context: CommandContext, map: string): Promise<void> {
  const group = openGroup(context, 'map', map);
  const { prefix = '' } = context.flags;
  const lineOf = (key: string): string => `${context.flags.json ? jsonOf({ key }) : printable(key)}\n`;
  let { after = null, limit = Infinity } = context.flags;
  for (;;) {
    const { keys, hasMore } = await context.ask(group, 'map.keys', { prefix, after, limit });
    await print(keys.map(lineOf).join(''));
    if (!hasMore) return;
    after = keys.at(-1) ?? after;
    limit -= keys.length;
    if (limit <= 0) return void process.stderr.write(`more keys follow: add --after ${jsonOf(after)}\n`);
  }
}

/** Prints a value as JSON. Throws if there is none. */
export async function getKey(context: CommandContext, map: string, key: string): Promise<void> {
  const { entry } = await context.ask(openGroup(context, 'map', map), 'map.get', { key });
  if (entry === null) throw new Error(`map '${map}' has no key '${key}'`);
  const value = decodeShown(entry.value);
  await print(`${jsonOf(context.flags.json ? { key, ...entry, value } : value)}\n`);
}

/** Encodes the value of `map set`, which comes from the standard input unless it is given. Throws {@link NoValue}. */
export async function valueToSet(given: string | undefined, isText: boolean): Promise<Uint8Array> {
  if (given === undefined && process.stdin.isTTY) throw new NoValue('it is missing');
  const text = given ?? textIn(await buffer(process.stdin), isText);
  try {
    return encodedValue(isText ? text : valueIn(text));
  } catch (error) {
    if (!(error instanceof NoValue && error.cause instanceof SyntaxError)) throw error;
    throw new NoValue(`${error.message}; add --text for a string`);
  }
}

function textIn(bytes: Buffer, isText: boolean): string {
  const text = readUserText(bytes, 'standard input');
  if (!isText) return text;
  try {
    // a string keeps the ends of its lines
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new NoValue('--text takes only whole UTF-8');
  }
}

/** Sets a key. */
export async function setKey(context: CommandContext, map: string, key: string, value: Uint8Array): Promise<void> {
  await context.ask(openGroup(context, 'map', map), 'map.set', { key, value, ttl: context.flags.ttl ?? null });
  await context.say(`Set '${key}' in map '${map}'.`, { event: 'set', map, key });
}

/** Deletes keys. Throws at the end if one was not there. */
export async function deleteKeys(context: CommandContext, map: string, keys: readonly string[]): Promise<void> {
  const group = openGroup(context, 'map', map);
  const absent: string[] = [];
  for (const key of new Set(keys)) {
    if (await context.ask(group, 'map.delete', { key }))
      await context.say(`Deleted '${key}' from map '${map}'.`, { event: 'deleted', map, key });
    else absent.push(`'${key}'`);
  }
  if (absent.length > 0) throw new Error(`map '${map}' has no key ${absent.join(', ')}`);
}

/** Deletes all entries, after a confirmation. */
export async function clearMap(context: CommandContext, map: string): Promise<void> {
  const group = openGroup(context, 'map', map);
  if (!context.flags.yes) {
    const { entries } = await context.ask(group, 'map.describe', null);
    const prompt = `To delete ${counted(entries, 'entry', 'entries')}, type the name of the map`;
    await confirm(prompt, map, `map '${map}' is not cleared`);
  }
  await context.ask(group, 'map.clear', null);
  await context.say(`Cleared map '${map}'.`, { event: 'cleared', map });
}
