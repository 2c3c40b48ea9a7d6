/**
 * Passes the page's requests about maps, queues and locks on to an operator. The node that has the group asks
 * `authorize` and writes the log.
 *
 * Only the actions of this file pass, whatever else the nodes offer. All but the known reads count as changes.
 */
import { NoValue, valueIn } from '../operating/json-reading.js';
import { jsonPieces } from '../operating/json.js';
import type { Operator } from '../operating/operator.js';
import {
  type Action,
  type EncodedValue,
  type JobRow,
  reads,
  RequestFailed,
  type AdminActions,
} from '../operating/requests.js';
import { decodeShown, encodeShown } from '../operating/values.js';
import type { PageAction, PageRequest, PageRequests, ShownJob, ShownValue } from './data-format.js';

/** The page gets so many characters of a value, unless it asks for all. A browser is slow to lay out more. */
const valueCharsMax = 100_000;
/** A list has so many characters of a job's reason. */
const reasonCharsMax = 200;

type AskOperator = <A extends Action>(action: A, args: AdminActions[A]['args']) => Promise<AdminActions[A]['answer']>;
type PageActions = {
  readonly [A in Exclude<PageAction, 'tools'>]: (
    ask: AskOperator,
    args: PageRequests[A]['args'],
  ) => Promise<PageRequests[A]['answer']>;
};

const actions: PageActions = {
  'map.describe': (ask) => ask('map.describe', null),
  'map.keys': (ask, args) => ask('map.keys', args),
  async 'map.get'(ask, { key, isWhole }) {
    const { isCurrent, entry } = await ask('map.get', { key });
    if (entry === null) return { isCurrent, entry };
    const { value, version, expiresAt } = entry;
    const ttl = expiresAt === null ? null : expiresAt - Date.now();
    return { isCurrent, entry: { value: shownValue(value, isWhole), version, ttl } };
  },
  'map.set': (ask, { key, json, ttl }) => ask('map.set', { key, value: encodedIn(json), ttl }),
  'map.delete': (ask, args) => ask('map.delete', args),
  'jobs.describe': (ask) => ask('jobs.describe', null),
  async 'jobs.list'(ask, args) {
    const { jobs, ...rest } = await ask('jobs.list', args);
    const listed = jobs.map(({ id, attempt, error }) => ({
      ...{ id, attempt },
      error: error?.slice(0, reasonCharsMax) ?? null,
    }));
    return { ...rest, jobs: listed };
  },
  async 'jobs.get'(ask, { id, isWhole }) {
    const { isCurrent, job } = await ask('jobs.get', { id });
    return { isCurrent, job: job && shownJob(job, isWhole) };
  },
  'jobs.retry': (ask, args) => ask('jobs.retry', args),
  'jobs.remove': (ask, args) => ask('jobs.remove', args),
  'jobs.cancel': (ask, args) => ask('jobs.cancel', args),
  'jobs.pause': (ask) => ask('jobs.pause', null),
  'jobs.resume': (ask) => ask('jobs.resume', null),
  'locks.list': (ask) => ask('locks.list', null),
  'locks.release': (ask, args) => ask('locks.release', args),
};

/** Answers a request of the page. `whyReadOnly` is null if changes are allowed. Rejects with words for the user. */
export async function answerPage(
  operator: Operator,
  whyReadOnly: string | null,
  { group, action, args }: PageRequest,
): Promise<unknown> {
  if (action === 'tools') {
    const groups = [...(await operator.domain()).groups.keys()].filter((name) => toolGroup.test(name));
    return { groups: groups.sort(), whyReadOnly } satisfies PageRequests['tools']['answer'];
  }
  if (!Object.hasOwn(actions, action)) throw new RequestFailed('missing', `the inspector has no action '${action}'`);
  if (whyReadOnly !== null && !reads.has(action)) throw new RequestFailed('refused', whyReadOnly);
  return actions[action as keyof PageActions]((name, given) => operator.ask(group, name, given), (args ?? {}) as never);
}

const toolGroup = /^tools\.(?:map\.|jobs\.|locks$)/;

function encodedIn(json: string): EncodedValue {
  try {
    return encodeShown(valueIn(json));
  } catch (error) {
    throw error instanceof NoValue ? new RequestFailed('failed', `the value is refused: ${error.message}`) : error;
  }
}

function shownValue(encoded: EncodedValue, isWhole = false): ShownValue {
  const bytes = encoded.length;
  let json = '';
  for (const piece of jsonPieces(decodeShown(encoded))) {
    json += piece;
    if (!isWhole && json.length > valueCharsMax) return { json: json.slice(0, valueCharsMax), isCut: true, bytes };
  }
  return { json, isCut: false, bytes };
}

function shownJob({ data, progress, result, cause, ...rest }: JobRow, isWhole = false): ShownJob {
  const values = Object.entries({ data, progress, result, cause })
    // only a list gives sizes instead of values
    .map(([name, value]) => [name, shownValue(value as EncodedValue, isWhole)] as const)
    .filter(([, { json }]) => json !== '{"$undefined":true}');
  return { ...rest, ...Object.fromEntries(values) };
}
