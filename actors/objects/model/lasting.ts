/**
 * A caller's own idempotency key may be repeated hours later, as a webhook is. So durable objects remember it for long, on
 * disk: it is a *lasting* key. The library's client repeats its keys only for a minute, and says when it has their answers.
 */
import type { Origin } from './origin.js';
import type { ObjectProps } from './types.js';

/** How long lasting keys are remembered, in milliseconds, and the most that those of one type may count in a process. */
export interface LastingLimits {
  readonly millis: number;
  readonly bytesMax: number;
}

/** What matters here of a type of objects. */
interface Remembering {
  readonly isDurable: boolean;
  readonly lasting: LastingLimits;
  readonly limits: { readonly rememberFor: number };
}

const dayMillis = 24 * 3_600_000;

/** The limits that these props set. Without `rememberBytesMax`, only the disk bounds the keys. */
export function lastingLimitsIn({ rememberFor = dayMillis, rememberBytesMax = Infinity }: ObjectProps): LastingLimits {
  return { millis: rememberFor, bytesMax: rememberBytesMax };
}

/** True for a call with a lasting key. */
export function isLasting(type: Remembering, origin: Origin): boolean {
  return origin.kind === 'keyed' && (!origin.serial || origin.isKeyChosen === true) && type.isDurable;
}

/** For how many milliseconds the idempotency key of this call is remembered. */
export function rememberedFor(type: Remembering, origin: Origin): number {
  return isLasting(type, origin) ? type.lasting.millis : type.limits.rememberFor;
}
