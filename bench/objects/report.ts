/** Holds figures against their goals, and prints them. */
import { median, ratios, summary } from '../statistics.js';
import { formatTable } from '../table.js';

/** What a line of the report says. */
export interface Claim {
  readonly what: string;
  /** The sides of its row's measurement: the one that gives the figure, and the one that divides it. */
  readonly sides: readonly [own: number, other?: number];
  /** For the ratio, if there are two sides. */
  readonly goal?: readonly [sign: '>=' | '<=' | '<', bound: number];
  /** The highest round gives the figure, instead of the median. */
  readonly isWorst?: boolean;
}

/** One line of the report. */
export interface Line extends Claim {
  readonly row: string;
  readonly value: number;
  readonly against?: number;
  readonly ratio?: number;
  /** The ratio in each round, or else the figure. */
  readonly rounds: readonly number[];
  readonly verdict: 'reached' | 'missed' | 'skipped' | undefined;
}

/** Compares the sides round by round. A side without values was skipped. */
export function judge(row: string, claim: Claim, all: readonly (readonly number[])[]): Line {
  const [own = [], other] = claim.sides.map((side) => all[side as number]);
  const value = claim.isWorst ? Math.max(...own) : median(own);
  const line = { row, ...claim, value, rounds: own };
  if (!other) return { ...line, verdict: claim.sides.length > 1 ? 'skipped' : verdictOf(value, claim) };
  const rounds = ratios(own, other);
  return { ...line, against: median(other), ratio: median(rounds), rounds, verdict: verdictOf(median(rounds), claim) };
}

function verdictOf(value: number, { goal }: Claim): Line['verdict'] {
  if (!goal) return undefined;
  const [sign, bound] = goal;
  return { '>=': value >= bound, '<=': value <= bound, '<': value < bound }[sign] ? 'reached' : 'missed';
}

const digits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

/** The lines as a table. */
export function tableOf(lines: readonly Line[]): string {
  const cells = lines.map(({ row, what, value, against, ratio, rounds, goal, verdict }) => {
    const { least, most } = summary(rounds);
    return [
      row,
      what,
      ...[value, against, ratio].map((each) => (each === undefined ? '' : digits.format(each))),
      rounds.length > 1 ? `${digits.format(least)} - ${digits.format(most)}` : '',
      goal?.join(' ') ?? '',
      verdict ?? '',
    ];
  });
  return formatTable(['', '', 'figure', 'against', 'ratio', '(range)', 'goal', ''], cells, 2);
}
