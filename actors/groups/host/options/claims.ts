/**
 * Claims: what a node says about itself when it joins, besides its name. They are its metadata, an object of strings, and the list of
 * groups that it may enter. The user's `authorize` judges them.
 *
 * Claims travel as JSON: either the metadata alone, or a list of the metadata and the groups. The domain's configuration contains them,
 * so they stay the same as long as the node is in the domain.
 */
import { inspect } from 'node:util';
import { metadataBytesMax } from '../../../../lib/limits.js';
import { ifPossible } from '../../../storage/disk/failures.js';
import { InvalidOption } from '../../errors/errors.js';

/** The claims of a node. */
export interface Claims {
  readonly metadata: Readonly<Record<string, string>>;
  /** The only groups that the node may enter; undefined if it has not limited them. */
  readonly groups: readonly string[] | undefined;
}

/** Encodes the options `metadata` and `groups`. Throws {@link InvalidOption}. */
export function claimsOption(metadata: unknown, groups: unknown): string {
  if (metadata !== undefined && !isMetadata(metadata))
    throw new InvalidOption(`metadata must be an object of strings, not ${inspect(metadata, { depth: 1 })}`);
  if (groups !== undefined && !isGroups(groups))
    throw new InvalidOption(`groups must be a list of group names, not ${inspect(groups, { depth: 1 })}`);
  if (metadata === undefined && groups === undefined) return '';
  const text = JSON.stringify(groups === undefined ? metadata : [metadata ?? {}, groups]);
  const length = Buffer.byteLength(text);
  if (length <= metadataBytesMax) return text;
  const what = groups === undefined ? 'metadata' : 'metadata and groups together';
  throw new InvalidOption(`${what} must have at most ${metadataBytesMax} bytes as JSON, not ${length}`);
}

/** True for an object of strings. */
export function isMetadata(value: unknown): value is Claims['metadata'] {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    Object.values(value).every((each) => typeof each === 'string')
  );
}

function isGroups(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string' && each !== '');
}

/** Decodes the claims of another node; null if they are malformed. */
export function claimsFrom(text: string): Claims | null {
  if (text === '') return { metadata: {}, groups: undefined };
  const said = ifPossible((): unknown => JSON.parse(text));
  if (isMetadata(said)) return { metadata: said, groups: undefined };
  const [metadata, groups, ...rest] = Array.isArray(said) ? (said as unknown[]) : [];
  return isMetadata(metadata) && isGroups(groups) && rest.length === 0 ? { metadata, groups } : null;
}
