/**
 * The result of checking one property: what violated it, and how often its antecedent held. A property whose antecedent
 * never held has not been checked.
 */
import type { Traced } from '../../../lib/trace/format.js';

/** The properties that only groups with `whenCut: 'both'` put to the test. */
export const cutProperties = ['SIDES', 'TRANSITIONAL', 'MERGE-AGREE', 'MERGE-ONCE', 'MERGE-ALL'] as const;

/**
 * The properties, in the order in which a report lists them. Names after Chockler, Keidar, Vitenberg, ACM CSUR 33(4),
 * 2001.
 */
export const properties = [
  'SELF-INCL',
  'VIEW-MONO',
  'VIEW-AGREE',
  'PRIMARY-UNIQ',
  'PRIMARY-CHAIN',
  'PRIMARY-ONLY',
  'NO-DUP',
  'NO-CREATE',
  'SENDING-VIEW',
  'VSYNC',
  'SELF-DEL',
  'FIFO',
  'CAUSAL',
  'LETTERS',
  'TOTAL',
  'TOTAL-POS',
  'UNIFORM',
  'BARRIER',
  'STATE',
  'ONCE',
  'RPC',
  'LIVE-VIEW',
  'LIVE-DEL',
  'DRAIN',
  'BOUND',
  'AFTER-LEAVE',
  'DURABLE',
  'ONE-HISTORY',
  'LEASE',
  'SEND',
  'TIMER',
  'KEY-HISTORY',
  'KEY-KEPT',
  'VERSION',
  ...cutProperties,
] as const;

/**
 * A property's name.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: () => undefined });
 * const property: Property = 'VSYNC'; // virtual synchrony, as docs/reference/guarantees.md has it
 * console.log(`put to the test ${shop.check().antecedents[property]} times`);
 * ```
 */
export type Property = (typeof properties)[number];

/**
 * Something that must not have happened.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: () => undefined });
 * shop.check().violations.forEach(({ property, sentence }: Violation) => console.error(`${property}: ${sentence}`));
 * ```
 */
export interface Violation {
  readonly property: Property;
  readonly sentence: string;
  /** The records that show the violation: at least one, if any record shows it. */
  readonly events: readonly Traced[];
}

/** The result of checking one property. */
export interface Finding {
  readonly property: Property;
  /** How often the antecedent held. */
  held: number;
  /** The first violations only, since one bug can violate a property a million times. */
  readonly violations: Violation[];
  omitted: number;
  /** What would be violations, if docs/reference/guarantees.md did not allow them. */
  excused?: Violation[];
}

/** The finding of each property. */
export type Findings = Readonly<Record<Property, Finding>>;

/** How many violations of one property a finding keeps. It only counts the rest. */
export const violationsMax = 20;

/** A finding with nothing found yet. */
export function finding(property: Property): Finding {
  return { property, held: 0, violations: [], omitted: 0 };
}

/**
 * True if a finding has enough violations; then counts the next one without keeping it. A check calls this before it
 * searches for anything that only a violation's text needs. Otherwise a trace that is wrong everywhere would take a
 * time that is quadratic in its length.
 */
export function omits(found: Finding): boolean {
  if (found.violations.length < violationsMax) return false;
  found.omitted += 1;
  return true;
}

/** Adds a violation. Leaves out missing events, so that a caller need not know which of them the traces have. */
export function violate(found: Finding, sentence: string, ...events: (Traced | null | undefined)[]): void {
  if (omits(found)) return;
  const shown = events.filter((event) => event !== null && event !== undefined);
  found.violations.push({ property: found.property, sentence, events: shown });
}
