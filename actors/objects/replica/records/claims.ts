/** What commits and intents hold of unique values. */

/** Says that the object `key` gains a value. Only coordinators read it: it changes no row. */
export interface ClaimEffect {
  readonly kind: 'claim';
  readonly key: string;
  readonly position: string;
  /** The index's stamp, if all shards had built it when the value was found free. */
  readonly stamp?: string | undefined;
}

/** What the keys begin with whose locks stand for values. */
export const lockTag = '\0unique ';
