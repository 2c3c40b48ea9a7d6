/**
 * Passes the page's requests about objects, maps, queues and locks on to an operator. The node that has the group asks
 * `authorize` and writes the log.
 *
 * Only the actions of this file pass, whatever else the nodes offer. All but the known reads count as changes.
 */
import { NoValue, valueIn } from '../json-reading.js';
import { charsMax, listedMax, type ShownValue, shownValue } from '../../groups/admin/browsing.js';
import type { Operator } from '../../groups/admin/operator.js';
import { type Action, type JobRow, reads, RequestFailed, type AdminActions } from '../../groups/admin/requests.js';
import { encodeShown } from '../../groups/admin/values.js';
import { objectRequests } from './objects.js';
import { isSharded } from '../../../lib/membership/group-modes.js';

/** A list has so many characters of a job's reason. */
const reasonCharsMax = 200;
/** A list of keys reads no more values once it has so many bytes of them. */
const valuesBytesMax = 1024 * 1024;

export type { ShownValue };

/** What the token does not allow, in words for the user. Null: it does. */
export type Refusals = Readonly<Record<'whyReadOnly' | 'whyNoObjects', string | null>>;

/** An entry of a map. */
export type ShownEntry = NonNullable<PageRequests['map.get']['answer']['entry']>;

/** The fields of a job that hold a user's value. */
export type JobValue = 'data' | 'progress' | 'result' | 'cause';

/** A job with the values that it has. */
export type ShownJob = Omit<JobRow, JobValue> & Partial<Readonly<Record<JobValue, ShownValue>>>;

/** The name of an action. */
export type PageAction = keyof PageRequests;

/** The body of a request. */
export interface PageRequest {
  /** The id of the node that the page looks from; null means the first. */
  readonly node: string | null;
  readonly group: string | null;
  readonly action: string;
  readonly args: unknown;
}

type AskOperator = <A extends Action>(action: A, args: AdminActions[A]['args']) => Promise<AdminActions[A]['answer']>;

/** Actions whose arguments and answers are plain JSON already. */
const passed = [
  'map.describe',
  'map.delete',
  'jobs.describe',
  'jobs.retry',
  'jobs.remove',
  'jobs.cancel',
  'jobs.pause',
  'jobs.resume',
  'locks.list',
  'locks.release',
] as const;

/** Actions with users' values, which travel as JSON text. With `isWhole` no value is cut. */
const converted = {
  async 'map.keys'(
    ask: AskOperator,
    { withValues, ...args }: AdminActions['map.keys']['args'] & { withValues?: boolean },
  ) {
    const page = await ask('map.keys', args);
    return { ...page, ...(withValues && { values: await valuesOf(ask, page.keys) }) };
  },
  async 'map.get'(ask: AskOperator, { key, isWhole }: { key: string; isWhole?: boolean }) {
    const { isCurrent, entry } = await ask('map.get', { key });
    if (entry === null) return { isCurrent, entry };
    const { value, version, expiresAt } = entry;
    // the page gets the milliseconds that are left, since the browser's clock may differ
    const ttl = expiresAt === null ? null : expiresAt - Date.now();
    return { isCurrent, entry: { value: shown(value, isWhole), version, ttl } };
  },
  'map.set': (ask: AskOperator, { key, json, ttl }: { key: string; json: string; ttl: number | null }) =>
    ask('map.set', { key, value: encodedIn(json), ttl }),
  async 'jobs.list'(ask: AskOperator, args: AdminActions['jobs.list']['args']) {
    const { jobs, ...rest } = await ask('jobs.list', args);
    const cut = jobs.map(({ id, attempt, priority, addedAt, error }) => ({
      id,
      attempt,
      priority,
      addedAt,
      error: error?.slice(0, reasonCharsMax) ?? null,
    }));
    return { ...rest, jobs: cut };
  },
  async 'jobs.get'(ask: AskOperator, { id, isWhole }: { id: string; isWhole?: boolean }) {
    const { isCurrent, job } = await ask('jobs.get', { id });
    return { isCurrent, job: job && shownJob(job, isWhole) };
  },
};

type Converted = typeof converted & typeof objectRequests;
type ConvertedRequests = {
  [A in keyof Converted]: { args: Parameters<Converted[A]>[1]; answer: Awaited<ReturnType<Converted[A]>> };
};

/** The arguments and the answer of each action. */
export interface PageRequests extends Pick<AdminActions, (typeof passed)[number]>, ConvertedRequests {
  /** The groups of all maps, queues and locks, and behind them the types of objects. */
  tools: { args: null; answer: Refusals & { readonly groups: readonly string[] } };
}

/** Answers a request of the page. Rejects with words for the user. */
export async function answerPage(
  operator: Operator,
  { whyReadOnly, whyNoObjects }: Refusals,
  { group, action, args }: PageRequest,
): Promise<unknown> {
  if (action === 'tools') {
    const { groups } = await operator.domain();
    const tools = [...groups.keys()].filter((name) => toolGroup.test(name));
    const types = [...groups].flatMap(([name, { settings }]) =>
      isSharded(settings) && !toolGroup.test(name) ? name : [],
    );
    return {
      groups: [...tools.sort(), ...types.sort()],
      whyReadOnly,
      whyNoObjects,
    } satisfies PageRequests['tools']['answer'];
  }
  const given = (args ?? {}) as never;
  if (Object.hasOwn(objectRequests, action)) {
    if (whyNoObjects !== null) throw new RequestFailed('refused', whyNoObjects);
    return objectRequests[action as keyof typeof objectRequests]({ operator, name: group ?? '' }, given);
  }
  const plain = passed.find((each) => each === action);
  if (!plain && !Object.hasOwn(converted, action))
    throw new RequestFailed('missing', `the inspector has no action '${action}'`);
  if (whyReadOnly !== null && !reads.has(action)) throw new RequestFailed('refused', whyReadOnly);
  const ask: AskOperator = (name, own) => operator.ask(group, name, own);
  return plain ? ask(plain, given) : converted[action as keyof typeof converted](ask, given);
}

const toolGroup = /^tools\.(?:map\.|jobs\.|locks$)/;

function encodedIn(json: string): Uint8Array {
  try {
    return encodeShown(valueIn(json));
  } catch (error) {
    throw error instanceof NoValue ? new RequestFailed('failed', `the value is refused: ${error.message}`) : error;
  }
}

function shown(encoded: Uint8Array, isWhole = false): ShownValue {
  return shownValue(encoded, isWhole ? Infinity : charsMax.value);
}

/** The beginnings of the first values. `authorize` may grant the keys alone, so a failure only ends the list. */
async function valuesOf(ask: AskOperator, keys: readonly string[]): Promise<(ShownValue | null)[]> {
  const values: (ShownValue | null)[] = [];
  let bytes = 0;
  for (const key of keys.slice(0, listedMax)) {
    const read = await ask('map.get', { key }).catch(() => undefined);
    if (!read) break;
    values.push(read.entry && shownValue(read.entry.value, charsMax.preview, charsMax.cell));
    if ((bytes += read.entry?.value.length ?? 0) > valuesBytesMax) break;
  }
  return values;
}

function shownJob({ data, progress, result, cause, ...rest }: JobRow, isWhole = false): ShownJob {
  const values = Object.entries({ data, progress, result, cause })
    // only a list gives sizes instead of values
    .map(([name, value]) => [name, shown(value as Uint8Array, isWhole)] as const)
    .filter(([, { json }]) => json !== '{"$undefined":true}');
  return { ...rest, ...Object.fromEntries(values) };
}
