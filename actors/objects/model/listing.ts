/** A *listing* is the text that names an object's entries in all indexes. Files hold it: see docs/internals/indexes.md. */

/** Parts the *positions* in a listing. Each is an index's encoded name and an encoded key, which never hold this. */
export const separator = '\0;';
/** Stands before the name in a position if the function has failed. No key follows. */
export const failedTag = '!';
/** The same if the code cannot read the state. */
export const unreadableTag = '?';
/** After a position, it comes behind the entries of all objects there. */
export const behindObjects = ';';

/** The positions in a listing. */
export function positionsIn(listing: string): string[] {
  return listing === '' ? [] : listing.split(separator);
}

/** What a listing has for an index: positions or a mark, and for a unique index maybe both. */
export function partsIn({ start }: { readonly start: string }, listing: string): string[] {
  return positionsIn(listing).filter(
    (position) => position.startsWith(start) || (isMark(position) && position.slice(1) === start),
  );
}

/** The positions that a listing has for an index, or else its mark. */
export function placesIn(index: { readonly start: string }, listing: string): string[] {
  return partsIn(index, listing).filter((part, at) => at === 0 || !isMark(part));
}

/** True for what stands in place of a position, since the index cannot take the state. */
export function isMark(position: string | undefined): boolean {
  return position?.[0] === failedTag || position?.[0] === unreadableTag;
}

/** An object's entry at a position. Its row holds the length of the object's key. */
export function entryAt(position: string, key: string): string {
  return `${position}:${key}`;
}

/** The key of the object with this entry, by the value of its row. */
export function objectKeyIn(entry: string, length: unknown): string {
  return entry.slice(entry.length - (length as number));
}
