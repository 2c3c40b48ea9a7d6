/** The data of the rows whose objects may be larger than memory. */
import type { DocumentsSetup } from '../app/work.js';
import type { Timing } from '../objects/measure.js';

/** What is measured. */
export interface LargePlan extends Timing {
  readonly rows: readonly string[];
  readonly megabytes: number;
  /** The folder with the package `pg`. */
  readonly modules: string;
  /** The other version, if there is a history. */
  readonly commit: string | undefined;
}

/** The default number of shards. */
export const shards = 64;

/** So many megabytes of durable objects. */
export function documents(megabytes: number, textBytes = 10_000): DocumentsSetup {
  return { system: 'documents', durable: true, keys: Math.ceil((1e6 * megabytes) / textBytes), textBytes };
}

/** The time limit of a step that concerns all objects, in milliseconds. */
export function patienceFor({ keys, textBytes }: DocumentsSetup): number {
  return 180_000 + keys * (1 + textBytes / 1000);
}
