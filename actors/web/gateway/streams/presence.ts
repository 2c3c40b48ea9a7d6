/** Makes a page's entry of a presence, and the list of all entries. */
import type { User } from '../../../objects/index.js';
import { checkedArray, parsed, validated, valuesIn } from '../input.js';
import type { Board, Entry } from '../peers/board.js';
import { Problem } from '../problem.js';
import type { Topic } from './feeds.js';
import { digestOf } from './frames.js';
import type { Target } from './paths.js';

/** The bytes of JSON in a page's value. */
export const valueBytesMax = 1024;
/** A list shows so many entries, the page's own too. Each page gets it, so its cost grows with the square. */
const entriesMax = 1001;
/** An entry's text begins with the time, in so many digits. So of one version, the later result of `user` wins. */
const stampLength = 15;

/** Others see this id. It depends on the user, so nobody can write another user's entry. */
export function idOfPage(user: User, page: string): string {
  return digestOf(JSON.stringify(['page', user.id, page]), 9);
}

/** Reads a version, a dot, and the percent-encoded JSON of an array with the value. Throws a {@link Problem}. */
export function entryIn(argument: string, depthMax: number): { version: number; args: unknown[] } {
  const [, version, encoded = ''] = /^(\d{1,15})\.([^&]*)$/.exec(argument) ?? [];
  if (!version) throw new Problem('bad-request', 'an entry is a version, a dot and an array, such as 1.[true]');
  const bytes = Buffer.from(valuesIn(`value=${encoded}`, 'value').join());
  if (bytes.length > valueBytesMax + '[]'.length)
    throw new Problem('too-large', `a value of a presence may have ${valueBytesMax} bytes, not ${bytes.length - 2}`);
  return { version: Number(version), args: checkedArray(parsed(bytes), depthMax) };
}

/** What the others see of the entry in the target's argument. */
export async function entryOf(target: Target, user: User, id: string, depthMax: number): Promise<Entry> {
  const { exposure, argument = '0.', key } = target;
  const rules = exposure.rules.presence as NonNullable<typeof exposure.rules.presence>;
  const { version, args } = entryIn(argument, depthMax);
  const [value = null] = await validated([rules.input], args);
  const shown = await rules.user(user, key);
  const stamp = String(Date.now()).padStart(stampLength, '0');
  return { id, version, json: stamp + target.jsonOf({ id, user: shown ?? null, value }) };
}

/** What the board calls a presence. Another gateway of the domain may expose other objects under the same name. */
export function topicOf({ exposure, path }: Target): string {
  return `${JSON.stringify(exposure.spawnedAs)} ${path}`;
}

/** The list of a topic. It is the same for all users. */
export function listOf(board: Board, topic: string): Topic {
  return {
    key: topic,
    source: {
      pushes: false,
      changes: () => board.changes(topic),
      async read(_, f) {
        const entries = (await board.entries(topic)).slice(0, entriesMax);
        return f(`[${entries.map(({ json }) => json.slice(stampLength)).join()}]`);
      },
    },
    viewOf: (list) => list as string,
  };
}
