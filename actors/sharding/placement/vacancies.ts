/**
 * Delays repair during a restart. If the groups have much data on disk, a departed host leaves a *vacancy* in them. For a
 * while only a host with a log may fill that, so nothing moves to a spare host and back.
 *
 * Invariant: a vacancy counts only while the group lacks one replica and has two others.
 */
import type { PlacementState, Slot } from './state.js';

/** Opens a vacancy if one is due. Call it before the node is removed from `staying`. */
export function vacate({ isBulky }: PlacementState, slot: Slot, node: string): void {
  if (isBulky && slot.staying.includes(node) && slot.holders.includes(node)) slot.vacantUntil ??= 0;
}

/** True while a group waits for a departed holder to come back. */
export function isVacant({ vacantUntil, staying, holders }: Slot, replicas: number): boolean {
  if (vacantUntil === undefined || staying.length !== replicas - 1) return false;
  return staying.length >= 2 && staying.every((node) => holders.includes(node));
}

/** Sets the expiry of new vacancies, and ends those that are filled or have expired. */
export function timeVacancies({ slots, terms }: PlacementState, time: number): void {
  for (const slot of slots) {
    if (slot.vacantUntil === undefined || !terms) continue;
    if (slot.vacantUntil === 0) slot.vacantUntil = time + terms.rebalanceAfter;
    if (slot.vacantUntil <= time || slot.staying.length >= terms.replicas) delete slot.vacantUntil;
  }
}

/** When {@link timeVacancies} next has work; infinity if never. */
export function vacanciesDue({ slots }: PlacementState): number {
  return slots.reduce((first, { vacantUntil = Infinity }) => Math.min(first, vacantUntil), Infinity);
}
