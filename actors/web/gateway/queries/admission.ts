/** Turns what a client asks for, `[query, { input, limit, cursor }]`, into a {@link Query}. No part of it is a bound. */
import { type Environment, InvalidOption } from '../../../groups/api/index.js';
import type { User } from '../../../objects/index.js';
import { GatewayGroup } from '../../../objects/client/gateway-group.js';
import { stackOf, summaryOf, thrownOf } from '../../../storage/codec/thrown.js';
import type { ChangeWarner } from '../changed-values.js';
import type { Exposure } from '../exposing.js';
import { validated } from '../input.js';
import { jsonOf } from '../json.js';
import { Problem, quoted } from '../problem.js';
import { opened, sealed } from './cursors.js';
import { Query } from './query.js';
import { checkedRange } from './range.js';

/** The items of a page, unless the program says otherwise. */
export const usualLimit = 100;

/** What queries need of their gateway. */
export interface QueriesServices {
  readonly env: Environment;
  readonly exposures: ReadonlyMap<string, Exposure>;
  readonly onChangedIn: ChangeWarner;
}

/** Whom a request is from, and what it names. */
export interface Asked {
  readonly user: User;
  readonly name: string;
  readonly key: string | undefined;
  readonly args: readonly unknown[];
}

/** Rejects with a {@link Problem}, or with the failure of a rule. */
export async function admitQuery(services: QueriesServices, { user, name, key, args }: Asked): Promise<Query> {
  const [query, options = {}] = args;
  if (typeof query !== 'string' || typeof options !== 'object' || !options || Array.isArray(options) || args.length > 2)
    throw new Problem('bad-request', 'give a query and its options, such as ["mine",{"limit":20}]');
  const exposure = services.exposures.get(name);
  const rules = exposure?.queries.get(query);
  if (!exposure || !rules) throw new Problem('not-found', `${quoted(name)} has no query ${quoted(query)}`);
  const title = `the query ${quoted(query)} of ${name}`;
  if (key !== undefined) throw new Problem('bad-request', `${title} takes no key`);
  const { input, limit, cursor } = checkedOptions(options, rules.limitMax ?? usualLimit);
  if (!rules.input && input !== undefined) throw new Problem('invalid', `${title} takes no input`);
  const [checked] = rules.input ? await validated([rules.input], [input]) : [];
  const bounds = checkedRange(title, await rules.range(user, checked));
  const index = exposure.indexAt(rules.index);
  try {
    // this checks the keys, and asks nobody
    index.watch(bounds);
  } catch (error) {
    if (input === undefined) throw new InvalidOption(`the range of ${title} is wrong: ${(error as Error).message}`);
    // the slip may be the rule's, and the bounds are not for the client to see
    services.env.warn(
      `gateway input of ${title}`,
      `${title} has refused an input: ${summaryOf(error)}; let its schema refuse such input, or mend its range`,
    );
    throw new Problem('invalid', `this input makes no key for ${title}: give a shorter or well-formed one`);
  }

  const gateways = GatewayGroup.of(services.env.system);
  // equal cursors for two inputs would tell that no hidden key lies between them
  const owner = JSON.stringify([name, exposure.spawnedAs, { input }, query, user.id], inOneOrder);
  const range = { ...bounds, cursor: cursor && (opened(await gateways.secret(), owner, cursor) ?? '') };
  try {
    index.watch(range);
  } catch {
    throw new Problem(
      'invalid',
      `this cursor is too old, or not yours from ${title} with this input: begin at the first page`,
    );
  }
  const seal = async (plain: string): Promise<string> => sealed(await gateways.secret(), owner, plain);
  const warn = services.onChangedIn(title);
  // a key may be a secret
  const onHidden = (error: unknown): void =>
    services.env.error(
      `gateway ${title}`,
      `${title} hides an object for which watch has failed: ${stackOf(thrownOf(error))}`,
    );
  return new Query({
    title,
    exposure,
    user,
    index,
    range,
    limit,
    seal,
    onHidden,
    jsonOf: (page) => jsonOf(page, warn),
  });
}

/** A replacer with which equal values have the same JSON. */
function inOneOrder(_name: string, value: unknown): unknown {
  if (typeof value !== 'object' || !value || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)));
}

function checkedOptions(
  given: object,
  limitMax: number,
): { input: unknown; limit: number; cursor: string | undefined } {
  const { input, limit = limitMax, cursor = null, ...rest } = given as Record<string, unknown>;
  const [other] = Object.keys(rest);
  if (other !== undefined) throw new Problem('invalid', `a query takes input, limit and cursor, not ${quoted(other)}`);
  if (typeof limit !== 'number' || !Number.isInteger(limit) || limit < 1)
    throw new Problem('invalid', `limit must be a whole number above 0, not ${JSON.stringify(limit).slice(0, 80)}`);
  if (limit > limitMax) throw new Problem('too-large', `give a limit of at most ${limitMax} items, not ${limit}`);
  if (cursor !== null && typeof cursor !== 'string')
    throw new Problem('invalid', `cursor must be that of a page, not ${JSON.stringify(cursor).slice(0, 80)}`);
  return { input, limit, cursor: cursor ?? undefined };
}
