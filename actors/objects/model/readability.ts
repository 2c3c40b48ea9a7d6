/** What a definition can read of the stored data, as far as its text tells. */
import { inspect } from 'node:util';
import type { Agreement } from '../../sharding/layer.js';
import type { Code } from './code.js';
import type { CollectionDefinition } from './collection-types.js';
import { digestOf } from './origin.js';
import { textOfSchema } from './schema-text.js';

/** By collection: the latest version that has had an `upgrade` for its rows. */
export type Converting = Readonly<Record<string, number>>;

/** Only a cache of {@link stampOf}. */
const stamps = new WeakMap<Code, string>();

function collectionsOf({ collections = {} }: Code): [string, CollectionDefinition][] {
  return Object.entries(collections as Record<string, CollectionDefinition>);
}

/** False for code that reads whatever is stored. */
export function mayFailToRead(code: Code): boolean {
  return Boolean(code.version) || code.schema !== undefined || collectionsOf(code).some(([, { schema }]) => schema);
}

/** Stands for all that decides what the code makes of stored states and rows. */
export function stampOf(code: Code): string {
  const textOf = ({
    upgrade,
    schema,
    defaults,
  }: Pick<Code | CollectionDefinition, 'upgrade' | 'schema' | 'defaults'>): string =>
    String(upgrade) + textOfSchema(schema) + inspect(defaults, { depth: 8 });
  if (!stamps.has(code)) {
    const rows = collectionsOf(code).map(([name, each]) => name + textOf(each));
    stamps.set(code, digestOf([code.version ?? 0, textOf(code), ...rows].join(), 12));
  }
  return stamps.get(code) as string;
}

/** The collections that have an `upgrade` in this code. */
export function convertingIn(code: Code): Converting {
  const names = collectionsOf(code).flatMap(([name, { upgrade }]) => (upgrade ? name : []));
  return Object.fromEntries(names.map((name) => [name, code.version ?? 0]));
}

/** True for code that can read no state of an earlier version, although there may be some. */
function lacksUpgrade({ version = 0, upgrade }: Code): boolean {
  return version > 0 && !upgrade;
}

/** The same for the rows of a collection. Without a schema, they stay as they are whatever their version. */
export function lacksRowUpgrade(code: Code, { schema, upgrade }: CollectionDefinition): boolean {
  return lacksUpgrade(code) && schema !== undefined && !upgrade;
}

/** Stands for the `upgrade` of the definition itself, in a list of collections' names. */
export const ownUpgrade = '';

/** True if some stored value might need an `upgrade` that this code lacks. */
export function mayLackUpgrade(code: Code): boolean {
  return lacksUpgrade(code) || (Boolean(code.version) && collectionsOf(code).some(([, { upgrade }]) => !upgrade));
}

/** The upgrades that this code lacks, and that a shard with this census needs. */
export function upgradesMissed(
  code: Code,
  { floor, rowFloor, converting }: Record<'floor' | 'rowFloor', number> & { readonly converting: Converting },
): string[] {
  const version = code.version ?? 0;
  const older = rowFloor < version ? collectionsOf(code) : [];
  const missesOwn = (lacksUpgrade(code) && floor < version) || older.some(([, each]) => lacksRowUpgrade(code, each));
  const dropped = older.flatMap(([name, { upgrade }]) => (!upgrade && rowFloor < (converting[name] ?? 0) ? name : []));
  return missesOwn ? [ownUpgrade, ...dropped] : dropped;
}

/** The topics of an offer that concern upgrades. Each names the rarer case, so most offers have none. */
const topics = {
  lacking: (version: number): string => `${version} upgrade lacking`,
  ofRows: (version: number, name: string): string => `${version} upgrade of ${name}`,
};

/** What a holder adds to its offer, so that others know which upgrades it has. */
export function upgradeOfferOf(versions: readonly Code[]): [topic: string, value: string][] {
  return versions.flatMap((code) => {
    const version = code.version ?? 0;
    const ofRows = Object.keys(convertingIn(code)).map((name) => topics.ofRows(version, name));
    return [...(lacksUpgrade(code) ? [topics.lacking(version)] : []), ...ofRows].map((topic) => [topic, 'true']);
  });
}

/** The upgrades that some holder may have in this version: its own, and those of these collections. */
export function upgradesHeld(agreement: Agreement | undefined, version: number, names: readonly string[]): string[] {
  const has = (offer: ReadonlyMap<string, string>, name: string): boolean =>
    name === ownUpgrade ? !offer.has(topics.lacking(version)) : offer.has(topics.ofRows(version, name));
  const isHeld = (name: string): boolean =>
    !agreement || [...agreement.offers.values()].some((each) => has(each, name));
  return [ownUpgrade, ...names].filter(isHeld);
}
