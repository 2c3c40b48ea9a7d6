/** A gateway's client numbers its calls. A call's *serial* also says which earlier ones are *closed*: never repeated again. */

/** All calls below `openFrom` are closed, but for the `slow` ones. */
export interface ClosedCalls {
  readonly openFrom: number;
  readonly slow: readonly number[];
}

/** One call of a client, and that client's progress when it made the call. */
export interface Serial extends ClosedCalls {
  readonly client: string;
  readonly number: number;
}

const form = /^serial:([\da-z]{28}):(\d{1,15}):((?:\d{1,15}\.){0,20})(\d{1,15})$/;

/** Reads what `actors/web/client/serials.ts` writes. Undefined for any other text. */
export function serialIn(text: string): Serial | undefined {
  const [, client, digits, distances = '', last] = form.exec(text) ?? [];
  if (client === undefined) return undefined;
  const number = Number(digits);
  const slow = distances
    .split('.')
    .slice(0, -1)
    .map((distance) => number - Number(distance));
  return { client, number, openFrom: number - Number(last), slow };
}

/** True if the client has had this call's answer, or has given it up. */
export function isClosed({ openFrom, slow }: ClosedCalls, number: number): boolean {
  return number < openFrom && !slow.includes(number);
}

/** Closes what either has closed. Calls overtake each other, so neither need be the newer. */
export function merged(one: ClosedCalls, other: ClosedCalls): ClosedCalls {
  if (one.openFrom < other.openFrom) return merged(other, one);
  return { openFrom: one.openFrom, slow: one.slow.filter((number) => !isClosed(other, number)) };
}
