/**
 * The phase of one index at one shard. It is not stored: it follows from the shard's catalog, and from what the present term has
 * done. It decides whether the index answers a *query* (list, count or live page), and the *lookup* of a unique value.
 *
 * - `absent`: not in force here.
 *   Next: `building` if it comes into force, or `shifted` if it is unique and another unique index ends then.
 * - `sampling`: built, but this build has yet to compare a few listings with their states (rule IX9). Queries and lookups wait.
 *   Next: `ready` after the sample, or `unbound` if it is unique and has not been bound since it was built.
 * - `building`: its entries may be missing or wrong (rule IX3). Queries and lookups wait.
 *   Next: `ready` when the build completes, or `unbound` if it is unique. Before that, a unique one goes to `shifted` if a value
 *   has changed, or to `overdue` once the build is a second old, has its sample, and waits for no intent.
 * - `overdue`: unique, and still being built. Queries wait. Lookups take the entries that are there, and are incomplete (rule UQ5).
 *   Next: `unbound` when the build completes, or `shifted` if a value has changed.
 * - `shifted`: unique, being built, and its old entries are not its values. Queries and lookups wait.
 *   Next: `unbound` when the build completes.
 * - `unbound`: unique and built, but a claim that has missed its entries may still commit (rule UQ7). Only queries wait.
 *   Next: `binding` when a query comes.
 * - `binding`: as `unbound`, while all groups wait for their present locks of values.
 *   Next: `ready` if those have gone, or `unbound` if one has stayed.
 * - `ready`: it answers all.
 *
 * Besides, a shard begins a *new build* with each term, each change of its indexes or code, and each mismatch in entries that
 * were built. An index then goes
 * - to `absent` if it is out of force;
 * - to `shifted` if it is unique, and was `shifted`, or has such a mismatch, or its values may have changed (rule UQ5);
 * - else to `building` if it has such a mismatch or another stamp, or was not built;
 * - else to `sampling`.
 *
 * Three things go on beside all phases, and are none: the holders' agreement may be unknown for a moment (rule IX10), an object
 * may have the mark of a failure (rule IX4), and the shard may be in doubt about duplicates (rule UQ6).
 */
import { assert } from '../model/assert.js';
import { uniqueTag } from '../model/index-functions.js';
import type { Catalog } from '../replica/index-entries.js';

/** See the top of this file. */
export type Phase = 'absent' | 'sampling' | 'building' | 'overdue' | 'shifted' | 'unbound' | 'binding' | 'ready';

/** What the phases of a shard's indexes follow from, beside the age of its build. */
export interface IndexState {
  /** As last committed. */
  readonly stored: Catalog | undefined;
  /** True once the present build has compared its sample. */
  readonly hasSampled: boolean;
  /** The indexes whose bindings have begun since the start of that build, and still last. */
  readonly bindings: readonly string[];
}

/** What changes that state. Time alone leads from `building` to `overdue`. */
export type Transition =
  | 'new build'
  | 'sample'
  | 'step'
  | 'shift'
  | 'completion'
  | 'binding'
  | 'drain'
  | 'doubt'
  | 'note';

const fromBuilt = ['absent', 'sampling', 'building', 'shifted'] as const;

/** Where each transition may lead an index, unless it leaves the phase as it is. */
const nextPhases: Record<Transition, Partial<Record<Phase, readonly Phase[]>>> = {
  'new build': {
    absent: ['building', 'shifted'],
    sampling: fromBuilt,
    building: ['absent', 'shifted'],
    overdue: ['absent', 'building', 'shifted'],
    shifted: ['absent', 'building'],
    unbound: fromBuilt,
    binding: fromBuilt,
    ready: fromBuilt,
  },
  sample: { sampling: ['unbound', 'ready'], building: ['overdue'] },
  step: {},
  shift: { building: ['shifted'], overdue: ['shifted'] },
  completion: { building: ['unbound', 'ready'], overdue: ['unbound'], shifted: ['unbound'] },
  binding: { unbound: ['binding'] },
  drain: { binding: ['ready', 'unbound'] },
  doubt: {},
  note: {},
};

/** `isLate`: the build has taken longer than lookups wait for it, and waits for no intent. */
export function phaseOf({ stored, hasSampled, bindings }: IndexState, name: string, isLate: boolean): Phase {
  if (!stored?.stamps.some(([each]) => each === name)) return 'absent';
  if (stored.shifted?.includes(name)) return 'shifted';
  const isUnique = isUniqueIn(stored, name);
  if (stored.unbuilt.includes(name)) return isUnique && hasSampled && isLate ? 'overdue' : 'building';
  if (!hasSampled) return 'sampling';
  if (!isUnique || stored.bound?.includes(name)) return 'ready';
  return bindings.includes(name) ? 'binding' : 'unbound';
}

/** True if the index is known to have the entries of all objects. */
export function hasAllEntries(phase: Phase): boolean {
  return phase === 'unbound' || phase === 'binding' || phase === 'ready';
}

/** True if the build has yet to make entries for the index. */
export function isUnbuilt(phase: Phase): boolean {
  return phase === 'building' || phase === 'overdue' || phase === 'shifted';
}

/** Throws unless the new catalog is consistent, and each index goes a way that is listed for this transition. */
export function assertTransition(transition: Transition, before: IndexState, after: IndexState, isLate: boolean): void {
  assertCatalog(after.stored);
  for (const [name] of [before, after].flatMap(({ stored }) => stored?.stamps ?? [])) {
    const from = phaseOf(before, name, isLate);
    const to = phaseOf(after, name, isLate);
    const isListed = from === to || nextPhases[transition][from]?.includes(to) === true;
    assert(isListed, `a ${transition} leads no index from ${from} to ${to}`);
  }
}

/** Throws unless a catalog is consistent. Each one that a release has stored is. */
export function assertCatalog(catalog: Catalog | undefined): void {
  if (!catalog) return;
  const { stamps, unbuilt, shifted = [], bound = [], from } = catalog;
  const isInForce = (name: string): boolean => stamps.some(([each]) => each === name);
  const mayBeShifted = (name: string): boolean => isUniqueIn(catalog, name) && unbuilt.includes(name);
  const mayBeBound = (name: string): boolean => isUniqueIn(catalog, name) && !unbuilt.includes(name);
  assert(unbuilt.every(isInForce), 'an unbuilt index is in force');
  assert(unbuilt.length === 0 || from !== undefined, 'an unbuilt index has a build that goes on');
  assert(shifted.every(mayBeShifted), 'a shifted index is unique and unbuilt');
  assert(bound.every(mayBeBound), 'a bound index is unique and built');
}

function isUniqueIn({ stamps }: Catalog, name: string): boolean {
  return stamps.some(([each, stamp]) => each === name && stamp.endsWith(uniqueTag));
}
