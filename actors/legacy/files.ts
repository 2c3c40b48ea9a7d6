/** How the files of the formats 1 to 8 differ from today's. Releases 0.2.0 to 0.6.0 have written them. */

/** Those releases refuse this format and all later ones. */
export const firstRefusedFormat = 9;

/** A head had no field that says whether its log is attached to a shared log. It had the format 5 meanwhile. */
export function isAttachedByFormat(format: number): boolean {
  return format === 5;
}

/** A record of a shared log of this format, in today's form. It used to have its log's own format in the bytes 6 and 7. */
export function plainCopy(record: Uint8Array, format: number): Uint8Array {
  return format < firstRefusedFormat ? Buffer.concat([record.subarray(0, 6), record.subarray(8)]) : record;
}
