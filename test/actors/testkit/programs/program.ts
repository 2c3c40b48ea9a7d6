/**
 * Random programs over the public API. A few processes start, leave, die and pause, at any moment and at each step of
 * each other's joins. A program is plain data, so that a failing one can be shrunk, printed and played again.
 *
 * Steps name processes by their part. A step that is impossible when it is due, because no process is up, is skipped.
 * So every part of a program is a program too.
 */
import * as fc from 'fast-check';

/** The process that acts: all newcomers, each when it has reached the moment itself, or one of the others by age. */
const parts = ['newcomers', 'oldest', 'second', 'youngest'] as const;
export type Part = (typeof parts)[number];

/** The steps of a join. See `moments.ts`. */
const moments = ['started', 'discovering', 'offered', 'let in', 'in view', 'receiving', 'in'] as const;
export type Moment = (typeof moments)[number];

/** The function that sends a message, or the promise that acknowledges it. */
const sayings = ['dispatch', 'stable', 'uniform', 'barrier', 'ask', 'request'] as const;
export type Saying = (typeof sayings)[number];

/** The directions of a partition, as the process that is cut off sees them. */
const ways = ['out', 'in', 'both'] as const;

/** An action of a process, or something that happens to it. */
export type Deed =
  | { readonly do: 'leave' | 'crash' | 'read' | 'flush' | 'leave group' | 'join group' }
  /** The event loop pauses for this many milliseconds. With `says` it dispatches a message as soon as it continues. */
  | { readonly do: 'stall'; readonly millis: number; readonly says: boolean }
  /** Cuts off what it sends, what it receives, or both, instead of the earlier cut. Only with `voters`. */
  | { readonly do: 'cut'; readonly way: (typeof ways)[number] }
  /** Ends the partition, for good or for so many milliseconds. */
  | { readonly do: 'heal'; readonly millis?: number | undefined }
  | { readonly do: 'say'; readonly how: Saying };

/** New processes start at the same time, or the one that ended last starts again under its name. */
export type Start = { readonly do: 'start'; readonly count: number } | { readonly do: 'start again' };

/** A step is due this many milliseconds after the previous one, or when the newest process has reached a moment. */
export type Step = { readonly when: number | Moment } & (Start | (Deed & { readonly who: Part }));

/** A random program. */
export interface Program {
  /** Seed of the network. */
  readonly seed: number;
  /** Number of processes at the beginning. */
  readonly begin: number;
  readonly quorum: 'majority' | 'verified-deaths';
  /** The stated number of machines. Each runs one process at a time, and any number of them may end at once. */
  readonly voters?: number;
  readonly steps: readonly Step[];
}

/** A number from one of these ranges, each equally likely. */
function within(...ranges: readonly (readonly [number, number])[]): fc.Arbitrary<number> {
  return fc.oneof(...ranges.map(([min, max]) => fc.integer({ min, max })));
}

const when = fc.oneof(within([0, 60], [0, 60], [60, 700], [700, 4000]), fc.constantFrom(...moments));
const start: fc.Arbitrary<Start> = fc.oneof(
  fc.record({ do: fc.constant('start' as const), count: within([1, 1], [1, 1], [2, 8]) }),
  fc.constant({ do: 'start again' } as const),
);
const simple = fc.constantFrom('read' as const, 'flush' as const, 'leave group' as const, 'join group' as const);
const deed: fc.Arbitrary<Deed> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ do: fc.constant('say' as const), how: fc.constantFrom(...sayings) }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constantFrom('leave' as const, 'crash' as const) }) },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constant('stall' as const),
      millis: within([50, 700], [700, 4000]),
      says: fc.boolean(),
    }),
  },
  { weight: 1, arbitrary: fc.record({ do: simple }) },
);
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 1, arbitrary: fc.tuple(start, when).map(([what, at]) => ({ when: at, ...what })) },
  {
    weight: 2,
    arbitrary: fc.tuple(deed, fc.constantFrom(...parts), when).map(([what, who, at]) => ({ when: at, who, ...what })),
  },
);

/** Generates any program. */
export const programs: fc.Arbitrary<Program> = fc.record({
  seed: fc.integer({ min: 1, max: 1_000_000 }),
  begin: fc.integer({ min: 0, max: 3 }),
  quorum: fc.constantFrom('verified-deaths' as const, 'majority' as const),
  steps: fc.array(step, { minLength: 1, maxLength: 14, size: 'max' }),
});

const harm: fc.Arbitrary<Deed> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ do: fc.constant('cut' as const), way: fc.constantFrom(...ways) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant('heal' as const),
      millis: fc.option(within([1, 5], [5, 200]), { nil: undefined, freq: 2 }),
    }),
  },
);
const harmStep: fc.Arbitrary<Step> = fc
  .tuple(harm, fc.constantFrom(...parts), fc.oneof(when, within([1000, 12_000])))
  .map(([what, who, at]) => ({ when: at, who, ...what }));

/** Generates a program for a stated number of machines, with partitions. */
export const deployments: fc.Arbitrary<Program> = fc.constantFrom(3, 3, 5, 2, 4).chain((voters) =>
  fc.record({
    seed: fc.integer({ min: 1, max: 1_000_000 }),
    begin: fc.constantFrom(voters, voters, voters - 1, 0),
    quorum: fc.constant('majority' as const),
    voters: fc.constant(voters),
    steps: fc.array(fc.oneof(step, step, harmStep), { minLength: 1, maxLength: 20, size: 'max' }),
  }),
);
