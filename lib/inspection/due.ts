/** Words for the time of a timer, for the page and the terminal alike. */

const units = [
  [86_400_000, 'days'],
  [3_600_000, 'h'],
  [60_000, 'min'],
] as const;

/** A timer counts as overdue if it is late by more than this, in milliseconds. */
const lateMillis = 1000;

/** True if a timer that is due in so many milliseconds should have fired. */
export function isOverdue(nextIn: number): boolean {
  return nextIn < -lateMillis;
}

/** Such as `in 15 min`, `now` or `overdue by 3 s`. */
export function spellDue(nextIn: number): string {
  if (nextIn <= 0 && !isOverdue(nextIn)) return 'now';
  const millis = Math.abs(nextIn);
  const [size, unit] = units.find(([size]) => millis >= 2 * size) ?? [1000, 's'];
  return `${nextIn > 0 ? 'in' : 'overdue by'} ${Math.max(1, Math.round(millis / size))} ${unit}`;
}
