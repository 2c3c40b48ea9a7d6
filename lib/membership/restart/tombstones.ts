/**
 * How a domain agrees that a group is deleted, and remembers it.
 *
 * A node joins the group's *death mark*: a group whose name no program can give. Each node that sees the mark ends its
 * member of the group. In a state that has the mark and no longer the group, the ledger replaces the group's roll by a
 * *tombstone*, which names that state. A log that ends before the tombstone is dead, whenever its disk turns up.
 *
 * Both have forms that all releases pass on and store: the mark is a group, and the tombstone is a roll.
 */
import { incarnationOf, nameOf, nodeId, type DecreeNumber, type DomainId, type NodeId } from '../../ids.js';
import type { GroupMember } from '../state.js';

const markStart = '~';
const tombstoneStart = '^';

/** What this file needs of a ledger. */
interface Ledger {
  readonly rolls: Map<
    string,
    { former: readonly (GroupMember & { last: number })[]; isWhole: boolean; forcedAt: number }
  >;
}

/** A state of any founding of the domain. */
export interface Moment {
  readonly founder: number;
  readonly number: DecreeNumber;
}

/** The moment of a state or a view. */
export function momentOf(domain: DomainId, number: number): Moment {
  return { founder: incarnationOf(domain as string as NodeId), number };
}

/** True if one moment comes before the other. No moment comes before all. */
export function isBefore(one: Moment | undefined, other: Moment | undefined): boolean {
  return other !== undefined && (one === undefined || (one.founder - other.founder || one.number - other.number) < 0);
}

/** The name of a group's death mark. */
export function deathMarkOf(group: string): string {
  return markStart + group;
}

/** The group that a death mark is for; undefined for the name of any other group. */
export function markedBy(name: string): string | undefined {
  return name.startsWith(markStart) ? name.slice(markStart.length) : undefined;
}

/** The group that a roll is the tombstone of; undefined for any other roll. */
export function buriedBy(name: string): string | undefined {
  return name.startsWith(tombstoneStart) ? name.slice(tombstoneStart.length) : undefined;
}

/** When a group was last deleted; undefined if it never was. An earlier release may have joined several tombstones. */
export function tombstoneOf({ rolls }: Ledger, group: string): Moment | undefined {
  let last: Moment | undefined;
  for (const { node, joined } of rolls.get(tombstoneStart + group)?.former ?? []) {
    const moment = { founder: Number(nameOf(node)), number: joined };
    if (isBefore(last, moment)) last = moment;
  }
  return last;
}

/** Forgets the past of a group, and notes when it was deleted. */
export function bury({ rolls }: Ledger, group: string, { founder, number }: Moment): void {
  // the founder stands as a name, so that nobody looks for a log of that life
  const former = [{ node: nodeId(String(founder), 1), joined: number, last: 0 }];
  rolls.delete(group);
  rolls.set(tombstoneStart + group, { former, isWhole: true, forcedAt: 0 });
}
