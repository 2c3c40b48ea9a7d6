/** The faults that a domain can meet. All cases in the domain share them. */

/** The outer, middle and leaf objects. */
export const levels = ['orders', 'desks', 'cells'] as const;

/** One of them. */
export type Level = (typeof levels)[number];

/** The end of a level's coordinator. `cut` is a crash before which the other holders have heard nothing for a while. */
export interface Strike {
  readonly level: Level;
  readonly how: 'crash' | 'leave' | 'cut';
}

/** A course. A second strike comes soon after the takeover from the first. */
export interface Course {
  readonly name: string;
  readonly strikes: readonly Strike[];
  readonly killsCaller: boolean;
  /** The same nodes hold all levels. Otherwise each level has its own. */
  readonly isShared: boolean;
}

function course(strikes: readonly Strike[], { killsCaller = false, isShared = false } = {}): Course {
  const words = strikes.map(({ level, how }) => `${how}-${isShared ? 'shared' : level}`);
  if (killsCaller) words.push('crash-caller');
  return { name: words.join('+') || 'calm', strikes, killsCaller, isShared };
}

const crash = (level: Level): Strike => ({ level, how: 'crash' });
const leave = (level: Level): Strike => ({ level, how: 'leave' });
const cut = (level: Level): Strike => ({ level, how: 'cut' });

/** All courses. */
export const courses: readonly Course[] = [false, true].flatMap((killsCaller) => [
  course([], { killsCaller }),
  ...levels.flatMap((level) => [crash, leave, cut].map((strike) => course([strike(level)], { killsCaller }))),
  ...levels.map((level) => course([crash('orders'), crash(level)], { killsCaller })),
  course([crash('desks'), crash('desks')], { killsCaller }),
  course([crash('desks'), leave('orders')], { killsCaller }),
  ...[crash, leave].flatMap((strike) => [
    course([strike('orders')], { killsCaller, isShared: true }),
    course([strike('orders'), strike('orders')], { killsCaller, isShared: true }),
  ]),
]);

/** The nodes that hold a level: one more than the course ends. */
export function holdersOf({ strikes, isShared }: Course, level: Level): string[] {
  const length = isShared ? 3 : 1 + strikes.filter((strike) => strike.level === level).length;
  return Array.from({ length }, (_, i) => `${isShared ? 'shared' : level}${i + 1}`);
}
