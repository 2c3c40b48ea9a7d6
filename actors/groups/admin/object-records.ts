/** Objects as operators read and write them without their code. Users' values are in the library's codec. */

/** The encoding of `[version, value]`. */
export type Versioned = Uint8Array;

/** One row of a collection. */
export type RowRecord = readonly [collection: string, key: unknown, value: Versioned];

/** A timer, which is due at so many milliseconds since 1970. `call` encodes `[method, ...args]`. */
export interface TimerRecord {
  readonly name?: string | undefined;
  readonly at: number;
  readonly every?: number | undefined;
  readonly call: Uint8Array;
}

/** An object. If it `hasMore`, records follow that have only further rows. */
export interface ObjectRecord {
  readonly key: string;
  /** An object that has only timers or sends lacks it. */
  readonly state?: Versioned | undefined;
  readonly rows: readonly RowRecord[];
  readonly timers: readonly TimerRecord[];
  /** The calls that wait in its inbox. */
  readonly sends: readonly Uint8Array[];
  /** The calls of those timers and sends that have run without success. No record has their journals. */
  readonly unfinished?: readonly Uint8Array[];
  readonly hasMore: boolean;
}

/** Where a page begins: at this key or the next, or within that object's rows. */
interface PageStart {
  readonly from?: string;
  readonly fromRow?: string;
}

/** Asks for some objects of one shard. */
export interface PageQuery extends PageStart {
  readonly prefix?: string;
  readonly limit?: number;
  /** Leaves out rows, timers and sends. */
  readonly only?: 'states';
}

/**
 * Objects in the order of their keys. Each record is a consistent snapshot of its object. A page may be short, or even
 * empty, before the end.
 */
export interface ObjectPage {
  /** `revision` changes with each commit that writes the object's rows. */
  readonly objects: readonly (ObjectRecord & { readonly revision: string })[];
  readonly next: PageStart | null;
  /** The number of the shard's failed sends and timers. */
  readonly failed: number;
  /**
   * In the first shard of a group: the number of the group's outgoing sends that come from a restored backup, and wait
   * for `hold release`.
   */
  readonly held?: number;
}

/**
 * What one commit of an import writes. The parts of an object count from 0, and all but the last have only rows. A version
 * is null where the file has none.
 */
export interface ImportPart extends ObjectRecord {
  readonly number: number;
  /** Stores the fields that the schema does not know, as the exporting domain did. */
  readonly keepsUnknown?: boolean;
  /** If its batch `overwrites`, it replaces only the state of an existing object, since a table cannot hold rows or timers. */
  readonly overwritesState?: boolean;
}

/** Some parts of one run of the command, which `id` names. */
export interface ImportBatch {
  readonly id: string;
  readonly overwrites: boolean;
  /** Writes no part, but ends the pause of the timers and sends at their keys. */
  readonly starts?: boolean;
  readonly parts: readonly ImportPart[];
}

/** What has become of a part. `isPassing`: the failure is transient, and the part may yet commit. */
export type PartOutcome = 'created' | 'replaced' | 'kept' | 'drafted' | 'started' | { why: string; isPassing: boolean };

/** A cell of CSV, or a field of a row in JSON. */
export interface PlainField {
  /** Undefined for a state that has no fields. */
  readonly name: string | undefined;
  /** The possible values of the field, the likeliest first. `undefined` leaves the field out. */
  readonly readings: readonly unknown[];
  /** For a number in another notation than JavaScript's, such as `1.234,5`: `1234.5`. Null if its decimal mark is not clear. */
  readonly numeral?: string | null | undefined;
  /** Its decimal mark is a `comma`, is `guessed` to be the point of `1.234`, or is `other` than the user has said. */
  readonly mark?: 'comma' | 'guessed' | 'other' | undefined;
  readonly isEmpty?: boolean;
  readonly isKey?: boolean;
}

/** A row of a user's table. Only the CSV of an export has a version. */
export interface PlainRow {
  readonly key: string;
  readonly version?: number;
  readonly origin: 'json' | 'csv' | 'export';
  /** The encodings of {@link PlainField}s. */
  readonly fields: readonly Uint8Array[];
}

/** What a node says of the part or the row at an index. */
export interface ImportRemark {
  readonly at: number;
  readonly why: string;
  readonly column?: string | undefined;
}

/**
 * The command prints one warning of each kind. `comma` and `guessed` only tell it which decimal marks the numbers have.
 */
export interface ImportWarning extends ImportRemark {
  readonly kind: 'shape' | 'text' | 'null' | 'blank' | 'missing' | 'zone' | 'comma' | 'guessed';
}

/** The first part or row that the type cannot take, and the most bytes that one commit may have. */
export interface ImportCheck {
  readonly fault: ImportRemark | null;
  readonly bytesMax: number;
  readonly warnings: readonly ImportWarning[];
  /** One for each plain row. */
  readonly states: readonly Versioned[];
}
