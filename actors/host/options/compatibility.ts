/** The table behind the option `compatibility`. No other code knows its values: each reads only the option that it concerns. */
import { inspect } from 'node:util';
import { InvalidOption } from '../../types/errors.js';
import type { Compatibility, CompatibleDefaults } from '../../types/options.js';

/** The defaults that differ from those of release 0.5. */
const table: Record<Compatibility, CompatibleDefaults> = {
  '0.5': {},
  '0.6': { retries: 'strict', passUser: true, uniqueAt: 'commit' },
};

/** The defaults of a release. Throws {@link InvalidOption}. */
export function defaultsOf(release: unknown = '0.6'): CompatibleDefaults {
  if (typeof release === 'string' && Object.hasOwn(table, release)) return table[release as Compatibility];
  const known = Object.keys(table).map((each) => `'${each}'`);
  throw new InvalidOption(`compatibility must be the text ${known.join(' or ')}, not ${inspect(release)}`);
}
